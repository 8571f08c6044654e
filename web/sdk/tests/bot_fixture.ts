// Creates bots for tests, waits for conditions, and inspects stores.
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { Account, Conversation, Message } from '@chasqui/client';

import { until } from '../../../tests/harness/node/until.mjs';
import type { Server } from './server.js';

export const options = { timeout: 90_000 };
const patienceMs = 30_000;
let pairs = 0;

export async function eventually(condition: () => boolean | Promise<boolean>): Promise<void> {
  await until(String(condition), condition, patienceMs);
}

export async function folderContains(folder: string, text: string): Promise<boolean> {
  const names = await readdir(folder, { recursive: true });
  const contents = await Promise.all(names.map((name) => readFile(join(folder, name), 'utf8').catch(() => '')));
  return contents.some((content) => content.includes(text));
}

export interface Pair {
  bot: Account;
  name: string; // the bot's username and store
  toBot: Conversation;
  toUser: Conversation;
}

// Registers a new bot for `user` to chat with.
export async function newBot(server: Server, user: Account): Promise<Pair> {
  const name = `bot${String(++pairs)}`;
  const bot = await server.register(name);
  return { bot, name, toBot: await user.conversation(name), toUser: await bot.conversation(user.me.handle) };
}

export function sendAll(conversation: Conversation, ...texts: string[]): Promise<Message[]> {
  return Promise.all(texts.map((text) => conversation.send(text).until('accepted')));
}
