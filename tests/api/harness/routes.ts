// Does the same thing over the WebSocket, the HTTP API and the file routes, and reports refusals in one form.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';

import { create, type MessageInitShape, toBinary } from '@bufbuild/protobuf';

import { Code, type Gate, PayloadSchema, type ServerFrame } from '../../../web/sdk/src/gen/proto/client_pb.js';
import { until } from '../../harness/node/until.mjs';
import { ApiError, bodyOf, Client, Operator } from './client.ts';
import { download, signLink, tusHeaders } from './files.ts';
import { ask } from './frames.ts';
import type { Server } from './server.ts';
import { newBot, type User } from './users.ts';

export { About_Kind as About, Gate, GroupRole } from '../../../web/sdk/src/gen/proto/client_pb.js';

export type CodeName = keyof typeof Code;
export type Payload = MessageInitShape<typeof PayloadSchema>;
type Response = ServerFrame['body'];
type ValueOf<Case> = Extract<Response, { case: Case }>['value'];

export class Refusal extends Error {
  constructor(
    readonly code: string,
    detail: string,
  ) {
    super(`the server returned ${code}: ${detail}`);
  }
}

// Returns the code with which the server has refused a request over any route, or "OK".
export async function codeOf(request: Promise<unknown>): Promise<string> {
  try {
    await request;
    return 'OK';
  } catch (error) {
    if (error instanceof ApiError) return error.problem.code;
    if (error instanceof Refusal) return error.code;
    throw error;
  }
}

// Tries every route before it fails, so that a failure names all routes that deviate.
export async function assertEachRoute<Route, Result>(
  routes: Record<string, Route>,
  attempt: (route: Route) => Promise<Result>,
  expected: Result,
): Promise<void> {
  const results: Record<string, Result> = {};
  for (const [name, route] of Object.entries(routes)) results[name] = await attempt(route);
  assert.deepEqual(results, Object.fromEntries(Object.keys(routes).map((name) => [name, expected])));
}

export const idBytes = (conversation: string): Uint8Array => Buffer.from(conversation, 'hex');

// Sends a frame, and returns the response, which must be of the kind `expected`. An error is thrown as a Refusal.
export async function frame<Case extends Response['case']>(
  user: User,
  request: Parameters<typeof ask>[1],
  expected: Case,
): Promise<ValueOf<Case>> {
  const response = await ask(user, request);
  if (response.case === 'error') throw new Refusal(Code[response.value.code], response.value.message);
  assert.equal(response.case, expected);
  return response.value as ValueOf<Case>;
}

// This must be the first Send frame of the device in the conversation.
export function sendFrame(user: User, conversation: string, payload: Payload): Promise<unknown> {
  const bytes = toBinary(PayloadSchema, Object.assign(create(PayloadSchema, payload), { nonce: randomBytes(16) }));
  const send = { conversation: idBytes(conversation), outboxSeq: 1n, payload: bytes, knownSeq: 1_000_000n };
  return frame(user, { case: 'send', value: send }, 'accepted');
}

export async function setGate(user: User, towards: User, gate: Gate): Promise<void> {
  const request = { case: 'setGate', value: { user: BigInt(towards.id), gate } } as const;
  await until('the gate is in force', async () => (await frame(user, request, 'gateSet')).inForce);
}

export function newChatBot(server: Server): Promise<User> {
  return newBot(new Operator(server), ['messages:read', 'messages:write', 'groups', 'files', 'profiles']);
}

// Every way to get at the file with the path `url`.
export const fileRoutes: Record<string, (user: User, url: string) => Promise<unknown>> = {
  download,
  signed_link: async (user, url) => download(new Client(user.server), await signLink(user, url)),
  copy: async (user, url) => {
    const metadata = `conversation ${btoa(await user.createGroup())},copy ${btoa(url.replace('/v1/files/', ''))}`;
    await bodyOf(await user.raw('POST', '/v1/uploads', undefined, { ...tusHeaders, 'Upload-Metadata': metadata }));
  },
};
