// Creates users, administrators, bots and SDK devices, and calls the routes that take a password.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { createConnection } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { TestContext } from 'node:test';

import { Account } from '@chasqui/client';
import { blake2b } from '@noble/hashes/blake2b';

import { temporaryFolder } from '../../harness/node/processes.mjs';
import { until } from '../../harness/node/until.mjs';
import { bodyOf, Client, Operator, type Schemas } from './client.ts';
import type { Server } from './server.ts';

export const password = 'a long password';
export const allScopes = ['messages:read', 'messages:write', 'groups', 'files', 'profiles', 'embed', 'guests', 'admin'];

let handleCount = 0;
export const newHandle = (prefix = 'user'): string => `${prefix}_${++handleCount}`;
export const hashOf = (bytes: Uint8Array): string => Buffer.from(blake2b(bytes, { dkLen: 32 })).toString('hex');

export class User extends Client {
  readonly id: string;
  readonly device: number;

  constructor(
    server: Server,
    override readonly token: string,
    readonly handle: string,
  ) {
    super(server, token);
    const [id = '', device] = token.split('.');
    this.id = id;
    this.device = Number(device);
  }

  // Returns the new message's address.
  async send(to: string, text: string): Promise<{ conversation: string; seq: number }> {
    const { conversation, seq } = await this.call('send_message', { to, text }, randomUUID());
    return { conversation, seq };
  }

  async createGroup(...members: User[]): Promise<string> {
    const input = { title: 'Team', members: members.map(({ handle }) => handle) };
    return (await this.call('create_group', input, randomUUID())).conversation;
  }

  // Returns the role of each member by user ID.
  async roles(conversation: string): Promise<Record<string, string>> {
    const { members } = await this.call('get_group', { conversation });
    return Object.fromEntries(members.map(({ user, role }) => [user.id, role]));
  }
}

// Creates a user without a password, which is much faster than `register`.
export async function newUser(server: Server, prefix?: string): Promise<User> {
  const line = await until('a user is provisioned', async () => {
    const response = await server.command(`provision 1 ${newHandle(prefix)}_`);
    return !response.startsWith('error') && response;
  });
  const [handle = '', ...token] = line.split(' ');
  return new User(server, token.join('.'), handle);
}

// Creates many users at once, for requests that only name them.
export async function newUserIds(server: Server, count: number): Promise<string[]> {
  const socket = createConnection(join(server.data, 'admin.sock'));
  socket.write(`provision ${count} ${newHandle('m')}_\n`);
  const ids: string[] = [];
  for await (const line of createInterface(socket)) {
    assert(!line.startsWith('error'), line);
    if (ids.push(line.split(' ')[1] ?? '') === count) break;
  }
  socket.destroy();
  return ids;
}

export function newUsers(server: Server): Promise<[User, User, User]> {
  return Promise.all([newUser(server, 'ana'), newUser(server, 'beto'), newUser(server, 'carla')]);
}

export async function newAdmin(server: Server): Promise<User> {
  const admin = await newUser(server, 'admin');
  await new Operator(server).call('set_admin', { user: admin.handle, is_admin: true });
  return admin;
}

export async function newToken(admin: Client, handle: string, scopes: string[]): Promise<User> {
  return new User(admin.server, (await admin.call('create_token', { user: handle, scopes })).token, handle);
}

export async function newBot(admin: Client, scopes = ['messages:read', 'messages:write']): Promise<User> {
  return newToken(admin, (await admin.call('create_bot', { handle: newHandle('bot') })).handle, scopes);
}

// Logs in a user of an application, whose token has the embed scope.
export async function logInEmbedded(
  application: Client,
  id: string = randomUUID(),
  members: object = {},
): Promise<User> {
  const { token, handle } = await application.call('log_in_embedded', { external_id: id, ...members });
  return new User(application.server, token, handle);
}

// Posts to one of the four account routes, with the usual password unless `members` has another.
export async function postAccount(server: Server, path: string, members: object): Promise<Schemas['Login']> {
  const body = JSON.stringify({ password, ...members });
  return await bodyOf(await new Client(server).raw('POST', path, body, { 'Content-Type': 'application/json' }));
}

async function addDevice(server: Server, path: string, members: object, secret = randomBytes(32)): Promise<User> {
  const login = await postAccount(server, path, { device_name: 'laptop', secret_hash: hashOf(secret), ...members });
  return new User(server, `${login.user}.${login.device}.${secret.toString('hex')}`, login.handle);
}

export function register(server: Server, members: object = {}, secret?: Buffer<ArrayBuffer>): Promise<User> {
  return addDevice(server, '/v1/accounts', { handle: newHandle(), ...members }, secret);
}

export function logIn({ server, handle }: Pick<User, 'server' | 'handle'>, members: object = {}): Promise<User> {
  return addDevice(server, '/v1/login', { handle, ...members });
}

// The three routes that check the password of an existing account. The account and its password stay valid.
export const passwordChecks: ((user: User, members?: object) => Promise<unknown>)[] = [
  logIn,
  ({ server, handle }, members) => postAccount(server, '/v1/password', { handle, new_password: password, ...members }),
  ({ server, handle }, members) => postAccount(server, '/v1/deletion', { handle, is_trial: true, ...members }),
];

// Logs in a registered user with the SDK, which stays connected by WebSocket until the test ends.
export async function connect(t: TestContext, { server, handle }: Pick<User, 'server' | 'handle'>): Promise<Account> {
  const account = await Account.login({ server: server.url, handle, password, store: temporaryFolder() });
  t.after(() => account.close({ timeoutMs: 0 }));
  await account.untilSynced();
  return account;
}
