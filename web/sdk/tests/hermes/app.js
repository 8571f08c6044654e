// The app that hermes_phone.ts runs. The test calls these commands by name.
import './globals.js';

import { Account } from '@chasqui/client';
import { sqliteStorage, useHost } from '@chasqui/client/native';

import { call, request } from './relay.js';

const options = { store: 'main' };
let account;
let chat;

const commands = {
  async start({ entropy, signUp }) {
    useHost({
      storage: sqliteStorage(async () => ({
        query: async (sql, parameters) => (await call('sql', { statement: [sql, parameters] })).rows,
        close: async () => undefined,
      })),
      random: (count) => Uint8Array.from(entropy.splice(0, count)),
      files: {
        size: async (path) => (await call('size', { path })).size,
        read: async (path, offset, length) => (await call('read', { path, offset, length })).bytes,
      },
    });
    account = await (signUp ? Account.register({ ...options, ...signUp }) : Account.open(options));
    account.on('message', ({ text }) => void request('event', { name: 'received', text }));
    chat = await account.conversation('beto');
    return { hasWebAssembly: 'WebAssembly' in globalThis };
  },
  async send({ texts }) {
    for (const text of texts) {
      await chat.send(text).until('stored');
      request('event', { name: 'stored', text });
    }
  },
  async attach({ text, path, stripMetadata }) {
    await chat.send(text, { files: [path], stripMetadata }).until('stored');
  },
  async download() {
    const [{ files }] = await chat.history({ limit: 1 });
    return files[0].bytes();
  },
  async history() {
    const pages = [await chat.history({ limit: 200 })];
    while (pages[0].length > 0) pages.unshift(await chat.history({ limit: 200, before: pages[0][0].number }));
    return pages.flat().map(({ number, text }) => `${number} ${text}`);
  },
  async search({ words }) {
    await account.untilSynced();
    const people = await account.api.searchDirectory('bet');
    return [...people.map(({ handle }) => handle), ...(await account.search(words)).map(({ text }) => text)];
  },
  devices: async () => (await account.devices()).map(({ name }) => name),
  suspend: () => account.suspend(),
  resume: () => account.resume(),
  state: () => ({ isOnline: account.isOnline, trouble: account.trouble }),
};

request('ready', {}, ({ name, args, number }) => {
  Promise.resolve(commands[name](args)).then(
    (result) => request('result', { number, result }),
    (error) => request('result', { number, error: `${error.message}\n${error.stack}` }),
  );
});
