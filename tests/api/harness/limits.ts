// The limits of core/base/bounds.h, and the requests with which limits_test.ts reaches them.
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';

import { create, type MessageInitShape, toBinary } from '@bufbuild/protobuf';

import { Code, PayloadSchema } from '../../../web/sdk/src/gen/proto/client_pb.js';
import { ApiError, Client, Operator } from './client.ts';
import { ask } from './frames.ts';
import { authorize, pkce } from './provider.ts';
import type { Server } from './server.ts';
import { hashOf, newBot, newUser, type User } from './users.ts';

const bounds = readFileSync('../../core/base/bounds.h', 'utf8');
const definitions = [...bounds.matchAll(/^ {2}X\((\w+), (\d+),|^constexpr \S+ (\w+) = ([^;]+);/gm)];
const productOf = (text: string) => text.split('*').reduce((all, one) => all * Number(one.replaceAll("'", '')), 1);

// The default of each configurable limit, and the value of each constant.
export const defaults = new Map(
  definitions.map(([, limit, normal, constant = '', value = '']) => [limit ?? constant, productOf(normal ?? value)]),
);

interface Outcome {
  code: string;
  status?: number; // only over HTTP
  mayRetry?: boolean;
}

// A refusal that has no HTTP status.
export class Refusal extends Error {
  constructor(readonly outcome: Outcome) {
    super(`the server returned ${outcome.code}`);
  }
}

export async function outcomeOf(request: Promise<unknown>): Promise<Outcome> {
  try {
    await request;
    return { code: 'OK' };
  } catch (error) {
    if (error instanceof Refusal) return error.outcome;
    if (!(error instanceof ApiError)) throw error;
    return { code: error.problem.code, status: error.status, mayRetry: Boolean(error.problem.retry_after_ms) };
  }
}

// Sends a frame on a new session. It throws if the frame is refused, like a call of the HTTP API.
export async function frame(user: User, request: Parameters<typeof ask>[1]): ReturnType<typeof ask> {
  const response = await ask(user, request);
  if (response.case !== 'error') return response;
  throw new Refusal({ code: Code[response.value.code], mayRetry: response.value.retryAfterMs > 0 });
}

type Payload = Exclude<MessageInitShape<typeof PayloadSchema>, { $typeName: string }>;
const acceptedSends = new Map<string, bigint>(); // by token and conversation

// After a refusal other than that of a rate limit, the device must send nothing more to the conversation.
export async function sendFrame(user: User, conversation: string, members: Payload): Promise<void> {
  const outboxSeq = (acceptedSends.get(user.token + conversation) ?? 0n) + 1n;
  const payload = toBinary(PayloadSchema, create(PayloadSchema, { nonce: randomBytes(16), ...members }));
  const value = { conversation: Buffer.from(conversation, 'hex'), outboxSeq, payload, knownSeq: 1_000_000n };
  await frame(user, { case: 'send', value });
  acceptedSends.set(user.token + conversation, outboxSeq);
}

export const textOf = (value: string): Payload => ({ content: { case: 'text', value } });
const hex64 = (id: string) => BigInt(id).toString(16).padStart(16, '0');
export const directId = (a: User, b: User): string => [hex64(a.id), hex64(b.id)].sort().join('');

// The second half of a group's ID proves who has created it.
export function createGroupFrame(user: User, title: string, members: string[] = [], description = ''): Promise<void> {
  const first = `8000${randomBytes(6).toString('hex')}`;
  const proof = hashOf(Buffer.concat([Buffer.from('group'), Buffer.from(first + hex64(user.id), 'hex')])).slice(0, 16);
  const what = { case: 'create', value: { title, description, members: members.map(BigInt) } } as const;
  return sendFrame(user, first + proof, { content: { case: 'change', value: { what } } });
}

// Logs in by single sign-on. With `address`, the server must trust loopback as a proxy.
export async function signOnAs(server: Server, claims: object, device_name: string, address?: string) {
  const anonymous = new Client(server);
  const { url } = await anonymous.call('start_sso', pkce);
  const body = { ...authorize(url, claims), device_name, secret_hash: hashOf(randomBytes(32)) };
  const headers = address ? { 'X-Forwarded-For': address } : {};
  const { data, error, response } = await anonymous.generated.POST('/v1/sso/login', { body, headers });
  if (error) throw new ApiError(response.status, error);
  return data;
}

// A person who owns a group, in which they have sent the message `seq`.
export interface Actor {
  user: User;
  conversation: string;
  seq: number;
  bot: User; // a member of the group
  hook: string; // the token of that bot's incoming webhook for the group
}

export async function newActor(server: Server): Promise<Actor> {
  const operator = new Operator(server);
  const scopes = ['messages:read', 'messages:write', 'groups', 'files', 'profiles'];
  const [user, bot] = await Promise.all([newUser(server), newBot(operator, scopes)]);
  const message = await user.send(await user.createGroup(bot), 'hello');
  const { token } = await operator.call('create_hook', { user: bot.handle, to: message.conversation });
  return { user, ...message, bot, hook: token };
}
