// The globals of React Native, with their limits. URL and fetch() are its own implementations. Their native parts are
// relayed.
/* global require */
import { forget, request } from './relay.js';

const define = (members) => Object.assign(globalThis, members);
define({ window: globalThis, self: globalThis });

// Hermes 0.12 lacks these, but the versions in current React Native have them.
require('core-js/stable/symbol/async-iterator');
require('core-js/stable/array/at');
require('core-js/stable/btoa');
require('core-js/stable/atob');
require('fast-text-encoding');
const settle = (promise) =>
  Promise.resolve(promise).then(
    (value) => ({ status: 'fulfilled', value }),
    (reason) => ({ status: 'rejected', reason }),
  );
Promise.allSettled = (promises) => Promise.all(Array.from(promises, settle));
const Decoder = globalThis.TextDecoder;
define({
  TextDecoder: class {
    decode = (bytes) => new Decoder().decode(bytes); // The polyfill refuses the option `fatal`.
  },
});

const log = (...parts) => request('log', { text: parts.map((part) => part?.stack ?? part).join(' ') });
define({
  console: { log, warn: log, error: log, assert: () => undefined },
  performance: { now: () => Date.now() },
  clearTimeout: forget,
  setTimeout(task, ms) {
    const id = request('timer', { ms }, () => {
      forget(id);
      task();
    });
    return id;
  },
});

class Blob {
  constructor(parts = []) {
    if (parts.length > 0) throw new Error("Creating blobs from 'ArrayBuffer' and 'ArrayBufferView' are not supported");
  }
}
class FileReader {
  readAsText({ bytes }) {
    this.#finish(new Decoder().decode(bytes));
  }
  readAsArrayBuffer({ bytes }) {
    this.#finish(bytes.buffer);
  }
  #finish(result) {
    this.result = result;
    this.onload();
  }
}
class XMLHttpRequest {
  responseType = '';
  #init = { headers: {} };
  #headers = '';
  #id;

  open(method, url) {
    Object.assign(this.#init, { method, url });
  }
  setRequestHeader(name, value) {
    this.#init.headers[name] = value;
  }
  getAllResponseHeaders() {
    return this.#headers;
  }
  send(body) {
    const bytes = body?.byteLength === undefined || ArrayBuffer.isView(body) ? body : new Uint8Array(body);
    this.#id = request('http', { ...this.#init, body: bytes }, ({ error, status, headers, body: received }) => {
      forget(this.#id);
      if (error) return this.onerror();
      this.#headers = headers;
      Object.assign(this, { status, response: Object.assign(new Blob(), { bytes: received }) }).onload();
    });
  }
  abort() {
    forget(this.#id);
    this.onabort();
  }
}
class WebSocket {
  #id;

  constructor(url, protocol) {
    this.#id = request('connect', { url, protocol }, ({ isOpen, bytes, code, reason }) => {
      if (isOpen) this.onopen();
      else if (bytes) this.onmessage({ data: bytes.buffer });
      else this.onclose({ code, reason });
    });
  }
  send(bytes) {
    request('send', { socket: this.#id, bytes });
  }
  close() {
    forget(this.#id);
    request('close', { socket: this.#id });
  }
}
define({ Blob, FileReader, XMLHttpRequest, WebSocket });
define(require('abort-controller/dist/abort-controller'));
define(require('react-native/Libraries/Blob/URL'));
require('whatwg-fetch');
