// A React Native app on SQLite, written for the SDK of version 0.4.0. It must compile and run unchanged with every
// later SDK.
// Usage: node --conditions=react-native app ACTION FOLDER SERVER_URL. It prints one JSON object per line.
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { Account } from '@chasqui/client';
import { blobOf, sqliteStorage, useHost, type SqliteDatabase } from '@chasqui/client/native';
import { WebSocket } from 'ws';

const [action, folder, server] = process.argv.slice(2);
const store = join(folder, '../phone/app.db');
// Without a budget for older history, the store keeps a gap below the newest messages.
const options = { store, recentFirst: true, historyBytesMax: 0 };

function print(value: object): void {
  console.log(JSON.stringify(value));
}

function openDatabase(path: string): SqliteDatabase {
  const child = spawn('python3', [process.env.SQLITE_PROCESS ?? '', path], { stdio: ['pipe', 'pipe', 'inherit'] });
  const responses = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    async query(sql, parameters = []) {
      const values = parameters.map((one) =>
        one instanceof Uint8Array ? { base64: Buffer.from(one).toString('base64') } : one,
      );
      child.stdin.write(`${JSON.stringify([sql, values])}\n`);
      const { rows, error } = JSON.parse((await responses.next()).value, (_, value) =>
        value?.base64 === undefined ? value : new Uint8Array(Buffer.from(value.base64, 'base64')),
      );
      if (error) throw new Error(error);
      return rows;
    },
    async close() {
      child.stdin.end();
      await once(child, 'exit');
    },
  };
}

class AppWebSocket extends WebSocket {
  constructor(url: string, protocol: string) {
    super(url, protocol);
    this.on('error', () => undefined); // A close event follows.
  }
}

const actions: Record<string, (account: Account) => Promise<void>> = {
  async login(account) {
    await account.untilSynced();
    const chat = await account.conversation('ana');
    print({ last: (await chat.history({ limit: 1 })).map(({ text }) => text) });
  },

  // Runs without a server, so the messages stay in the database.
  async queue(account) {
    const chat = await account.conversation('ana');
    const encode = (text: string): Uint8Array => new TextEncoder().encode(text);
    const photo = {
      name: 'a.jpg',
      type: 'image/jpeg',
      data: encode('large'),
      rendition: blobOf(encode('small'), 'image/jpeg'),
    };
    await chat.send('queued text').until('stored');
    await chat.send('queued photo', { files: [photo] }).until('stored');
  },

  // Runs without a server, so everything comes from the database.
  async inspect(account) {
    const chat = await account.conversation('ana');
    print({ me: account.me.handle, sending: account.sending.map(({ text }) => text), hasGap: !!chat.storedSince });
    print({ last: (await chat.history({ limit: 2 })).map(({ text }) => text) });
  },

  async sync(account) {
    await account.useServers([server]); // The server has another port in each run.
    await Promise.all(account.sending.map((message) => message.until('accepted')));
    await account.untilSynced();
    const chat = await account.conversation('ana');
    print({ inGap: (await chat.history({ before: 3 })).map(({ text }) => text) });
    const [file] = (await chat.history({ limit: 1 }))[0].files;
    const contents = [await file.bytes(), await file.rendition?.bytes()];
    print({ photo: contents.map((bytes) => new TextDecoder().decode(bytes)) });
  },
};

Object.assign(globalThis, { WebSocket: AppWebSocket });
useHost({ storage: sqliteStorage((path) => Promise.resolve(openDatabase(path))), random: randomBytes });
const account = await (action === 'login'
  ? Account.login({ server, handle: 'carla', password: 'correct horse battery', ...options })
  : Account.open(options));
const isOffline = action === 'queue' || action === 'inspect';
if (isOffline) account.on('error', () => undefined); // close() reports the unsent messages
await actions[action](account);
await account.close(isOffline ? { timeoutMs: 0 } : {});
