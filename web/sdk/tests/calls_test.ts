// The state and signals of calls, without media.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { Account, type Call, type CallState } from '../src/index.js';
import { options } from './bot_fixture.js';
import { password, Server } from './server.js';

const secret = 'a secret that is longer than one block of SHA-1, which has sixty-four bytes';
const server = await Server.create({ 'limits.profile': 'bench' });
writeFileSync(server.store('secret'), `${secret}\r\n`);
await server.restart({
  'calls.turn_urls': [' TURN://Relay.example.org '],
  'calls.turn_secret_file': server.store('secret'),
});
after(() => server.stop());

const [ana, beto, carla] = [
  await server.register('ana'),
  await server.register('beto'),
  await server.register('carla'),
];
const betosPhone = server.use(
  await Account.login({ server: server.url, handle: 'beto', password, store: server.store('phone') }),
);
const [withBeto, withAna] = [await ana.conversation('beto'), await beto.conversation('ana')];
await withAna.send('hello').until('accepted');
await withBeto.send('hello').until('accepted');
await betosPhone.untilSynced();

async function reaches(call: Call, state: CallState): Promise<Call> {
  if (call.state !== state) await call.once('change', () => call.state === state);
  return call;
}
async function connect(): Promise<[Call, Call]> {
  const ringing = beto.once('call');
  const outgoing = await withBeto.call();
  await (await ringing).answer();
  return Promise.all([reaches(outgoing, 'active'), reaches(await ringing, 'active')]);
}
// The calls of Beto's that ring while `run` does.
async function ringsDuring(run: () => Promise<Call>): Promise<Call[]> {
  const rung: Call[] = [];
  const stop = beto.on('call', (call) => rung.push(call));
  const call = await run();
  await sleep(700);
  await call.hangUp();
  await call.conversation.send('did it ring?').until('accepted');
  await sleep(300);
  stop();
  return rung;
}

test('the_first_answer_wins_and_signals_reach_only_that_device', options, async () => {
  const ringing = Promise.all([beto.once('call'), betosPhone.once('call')]);
  const outgoing = await withBeto.call({ video: true });
  await outgoing.sendSignal(Buffer.from('replaced'));
  await outgoing.sendSignal(Buffer.from('offer'));
  const incoming = await ringing;
  await assert.rejects(incoming[0].sendSignal(Buffer.from('early')), /answer the call/);
  await Promise.allSettled(incoming.map((call) => call.answer()));
  const winner = await Promise.race(incoming.map((call) => reaches(call, 'active')));
  const loser = await reaches(incoming[1 - incoming.indexOf(winner)] as Call, 'ended');
  assert.equal(Buffer.from(winner.signal ?? (await winner.once('signal'))).toString(), 'offer');
  assert.deepEqual([loser.outcome, loser.signal, winner.hasVideo], ['answered-elsewhere', undefined, true]);
  await assert.rejects(winner.sendSignal(new Uint8Array(16_385)), /at most 16384 bytes/);
  await winner.sendSignal(new Uint8Array(16_384));
  assert.equal((await outgoing.once('signal')).length, 16_384);
  await winner.hangUp();
  assert.equal((await reaches(outgoing, 'ended')).outcome, 'completed');
  const [message] = await withBeto.history({ limit: 1 });
  assert.deepEqual(message?.content, { ...message?.content, kind: 'call', isAnswered: true, outcome: 'completed' });

  const { items } = await ana.api.call<{ items: { type: string; outcome?: string }[] }>(
    'GET',
    '/v1/conversations/beto/messages',
  );
  assert.deepEqual([items[0]?.type, items[0]?.outcome], ['call_end', 'completed']);
  assert.deepEqual(items.filter(({ type }) => type === 'call').length, 1);
});

test('simultaneous_calls_become_one', options, async () => {
  const calls = await Promise.all([withBeto.call(), withAna.call()]);
  await Promise.all(calls.map((call) => reaches(call, 'active')));
  assert.equal(calls[0].number, calls[1].number);
  assert.notEqual(calls[0].isOutgoing, calls[1].isOutgoing);
  await calls[0].hangUp();
  await reaches(calls[1], 'ended');
});

test('a_stranger_never_rings_and_a_contact_hears_that_the_line_is_busy', options, async () => {
  const fromCarla = await carla.conversation('beto');
  assert.deepEqual(await ringsDuring(() => fromCarla.call()), []);
  await (await beto.conversation('carla')).accept();
  const [outgoing, incoming] = await connect();
  await assert.rejects(withBeto.call(), /already in a call/);
  assert.equal((await reaches(await fromCarla.call(), 'ended')).outcome, 'busy');
  assert.equal(incoming.state, 'active');
  await outgoing.hangUp();
  await reaches(incoming, 'ended');
});

test('do_not_disturb_and_a_block_silence_calls_and_a_block_ends_one', options, async () => {
  await beto.setDoNotDisturb();
  assert.deepEqual(await ringsDuring(() => withBeto.call()), []);
  await beto.endDoNotDisturb();
  const [outgoing, incoming] = await connect();
  await withAna.block();
  await Promise.all([reaches(outgoing, 'ended'), reaches(incoming, 'ended')]);
  assert.equal(outgoing.outcome, 'completed');
  assert.deepEqual(await ringsDuring(() => withBeto.call()), []);
  await withAna.unblock();
  assert.equal((await ringsDuring(() => withBeto.call())).length, 1);
});

test('a_call_that_ended_while_the_device_was_away_does_not_ring', options, async () => {
  await betosPhone.close();
  const ringing = beto.once('call');
  const outgoing = await withBeto.call();
  await (await ringing).hangUp();
  assert.equal((await reaches(outgoing, 'ended')).outcome, 'declined');
  const phone = await server.open('phone');
  const rung: Call[] = [];
  phone.on('call', (call) => rung.push(call));
  await phone.untilSynced();
  const next = Promise.all([phone.once('call'), beto.once('call')]);
  const later = await withBeto.call();
  const incoming = await next;
  assert.equal(rung.length, 1);
  assert.equal(rung[0]?.state, 'ringing');
  await later.hangUp();
  await Promise.all(incoming.map((call) => reaches(call, 'ended')));
});

test('a_call_that_is_cancelled_and_dialled_again_at_once_connects', options, async () => {
  for (const pauseMs of [0, 1, 2, 4, 8, 16]) {
    const stop = beto.on('call', (call) => call.hasVideo && call.answer());
    const cancelled = await withBeto.call();
    await sleep(pauseMs);
    await cancelled.hangUp();
    const ringing = beto.once('call', ({ hasVideo }) => hasVideo);
    const outgoing = await reaches(await withBeto.call({ video: true }), 'active');
    stop();
    await outgoing.hangUp();
    assert.equal((await reaches(await ringing, 'ended')).outcome, 'completed');
  }
});

test('a_call_ends_after_its_message_was_deleted_and_needs_two_people', options, async () => {
  const [outgoing, incoming] = await connect();
  await (await withBeto.history({ limit: 1 }))[0]?.delete();
  await outgoing.hangUp();
  assert.equal((await reaches(incoming, 'ended')).outcome, 'completed');
  await assert.rejects((await ana.conversation('ana')).call(), { code: 'INVALID_ARGUMENT' });
  await assert.rejects((await ana.createGroup({ title: 'Team' })).call(), { code: 'INVALID_ARGUMENT' });
});

test('logging_out_hangs_up', options, async () => {
  const laptop = await Account.login({ server: server.url, handle: 'ana', password, store: server.store('laptop') });
  const ringing = beto.once('call');
  await (await laptop.conversation('beto')).call();
  await (await ringing).answer();
  await reaches(await ringing, 'active');
  await laptop.logOut();
  assert.equal((await reaches(await ringing, 'ended')).outcome, 'completed');
});

test('the_command_line_shows_calls', options, async () => {
  server.chasqui('dora', 'register', 'dora');
  server.chasqui('dora', 'send', 'ana', 'call me');
  const withDora = await ana.conversation('dora');
  await withDora.send('now').until('accepted');
  const call = await withDora.call({ video: true });
  await call.once('change', () => call.number !== undefined);
  await call.hangUp();
  await withDora.send('too late').until('accepted');
  assert.match(server.chasqui('dora', 'history', 'ana'), /\[video call\]\n.*\(ends call 3\) \[missed\]/);
});

test('relay_credentials_are_signed_with_the_secret_and_hide_the_user', options, async () => {
  const { urls, username, credential } = await ana.api.relay();
  assert.deepEqual(urls, ['turn:relay.example.org:3478?transport=udp']);
  assert.equal(credential, createHmac('sha1', secret).update(username).digest('base64'));
  const [expiresS, id] = username.split(':');
  assert.ok(Math.abs(Number(expiresS) - Date.now() / 1_000 - 3_600) < 60 && !username.includes(ana.me.id));
  assert.notEqual((await beto.api.relay()).username.split(':')[1], id);
  assert.equal((await Account.serverSettings({ server: server.url })).calls, true);
  await server.configure({});
  await assert.rejects(ana.api.relay(), /calls are off/);
  assert.equal((await Account.serverSettings({ server: server.url })).calls, undefined);
});
