// The Web Worker that highlights code for highlighting.ts. bundle.js makes it a file of its own.
//
// Its first message reports that it has loaded. It then responds to each request with the tokens.
import { tokenize } from './grammars.js';

addEventListener('message', ({ data: { code, language } }: MessageEvent<{ code: string; language: string }>) =>
  postMessage(tokenize(code, language)),
);
postMessage([]);
