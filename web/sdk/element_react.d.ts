// @chasqui/client/element/react: lets TypeScript accept <chasqui-chat> in React's JSX. It has only types.
import type { DetailedHTMLProps, HTMLAttributes } from 'react';

import type { ChasquiChat } from './element.js';

interface Attributes extends Partial<Pick<ChasquiChat, 'getToken' | 'account'>> {
  server?: string;
  'token-url'?: string;
  conversation?: string;
  theme?: 'light' | 'dark' | 'auto';
}

declare module 'react' {
  namespace JSX {
    interface IntrinsicElements {
      'chasqui-chat': DetailedHTMLProps<HTMLAttributes<ChasquiChat>, ChasquiChat> & Attributes;
    }
  }
}
