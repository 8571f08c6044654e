// @chasqui/client/element: importing it defines <chasqui-chat>. docs/using/embedded_chat.md describes its attributes.
import type { Account, TokenProvider } from './dist/src/index.js';

export declare class ChasquiChat extends HTMLElement {
  /** Fetches a token, instead of the attribute `token-url`. Replacing the function causes no new login. */
  getToken: TokenProvider | undefined;
  /** The open account. Set it to show an account that your page has opened itself, and will close. */
  account: Account | undefined;
  /** Logs this site's guests out in all tabs, and deletes their data from this browser, even offline. */
  logOut(): Promise<void>;
  /** Fetches a new token and shows that user. Call it when a user has logged in to your application. */
  reconnect(): void;
}

declare global {
  interface HTMLElementTagNameMap {
    'chasqui-chat': ChasquiChat;
  }
  interface HTMLElementEventMap {
    'chasqui-ready': CustomEvent<{ account: Account }>;
    'chasqui-error': CustomEvent<{ error: unknown }>;
  }
}
