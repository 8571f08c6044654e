// Bare Hermes has no I/O. Requests are printed, and hermes_phone.ts types the responses into its REPL.
/* global print */
import { fromByteArray, toByteArray } from 'base64-js';

const handlers = new Map();
let lastId = 0;
let microtasks = [];

// `handler` gets each response, until forget().
export function request(what, data, handler) {
  if (handler) handlers.set(lastId + 1, handler);
  const replacer = (_, value) => (ArrayBuffer.isView(value) ? { base64: fromByteArray(value) } : value);
  print(`@@${JSON.stringify({ what, id: ++lastId, ...data }, replacer)}`);
  return lastId;
}
export function forget(id) {
  handlers.delete(id);
}
export function call(what, data) {
  return new Promise((resolve, reject) => {
    const id = request(what, data, (response) => {
      forget(id);
      if (response.error === undefined) resolve(response);
      else reject(new Error(response.error));
    });
  });
}

function drain() {
  while (microtasks.length > 0) {
    const due = microtasks;
    microtasks = [];
    for (const task of due) task();
  }
}
globalThis.setImmediate = globalThis.queueMicrotask = (task) => void microtasks.push(task);
globalThis.respond = (id, json) => {
  handlers.get(id)?.(JSON.parse(json, (_, value) => (value?.base64 === undefined ? value : toByteArray(value.base64))));
  drain();
};
