// The guarantees of the API that involve several nodes.
import assert from 'node:assert/strict';
import { type ServerResponse } from 'node:http';
import { test } from 'node:test';

import { programPath, run } from '../harness/node/processes.mjs';
import { until } from '../harness/node/until.mjs';
import { pluck } from './harness/assertions.ts';
import { Client, fails } from './harness/client.ts';
import { acknowledge, Endpoint } from './harness/endpoint.ts';
import { sendFile, signLink } from './harness/files.ts';
import { Server } from './harness/server.ts';
import { connect, newAdmin, newBot, newHandle, newUser, newUsers, register } from './harness/users.ts';

const endpoint = await Endpoint.start();
const nodes = await Server.startCluster({ 'outbound.allow': [endpoint.origin], 'accounts.registration': 'invite' });
const admin = await newAdmin(nodes[0]);

async function invite(max_uses: number): Promise<object> {
  return { invitation: (await admin.call('create_invitation', { max_uses })).link?.token };
}

test('concurrent_retries_at_all_nodes_store_one_message', async () => {
  const [ana, beto] = await newUsers(nodes[0]);
  const texts = ['one', 'two', 'three'];
  for (const [i, text] of texts.entries()) {
    const results = await Promise.all(
      [...nodes, ...nodes, ...nodes].map((node) => ana.at(node).call('send_message', { to: beto.handle, text }, text)),
    );
    assert.deepEqual(pluck(results, 'seq'), Array(9).fill(i + 1));
    assert(results.filter(({ is_replay }) => !is_replay).length <= 1);
  }
  for (const node of nodes) assert.deepEqual(await beto.at(node).texts(ana.handle), texts);
});

test('concurrent_registrations_do_not_exceed_an_invitation', async () => {
  const invitation = await invite(2);
  const attempts = [...nodes, ...nodes].map((node) => register(node, { ...invitation, handle: newHandle('guest') }));
  const outcomes = await Promise.allSettled(attempts);
  const refused = attempts.filter((_, i) => outcomes[i]?.status === 'rejected');
  assert.equal(refused.length, 4);
  for (const attempt of refused) await fails(attempt, 403, 'LINK_INVALID');
  assert.equal((await admin.list('list_users', { q: 'guest' })).length, 2);
});

test('suspension_ends_sessions_tokens_and_file_links_on_every_node', async (t) => {
  const ana = await register(nodes[0], await invite(1));
  const { url } = await sendFile(ana, await ana.createGroup(), 'minutes');
  const link = await signLink(ana, url);
  const probes = nodes.flatMap((node) => [
    () => ana.at(node).attempt('send_message', { to: ana.handle, text: 'hi' }),
    () => ana.at(node).raw('GET', url),
    () => new Client(node).raw('GET', link),
  ]);
  const sessions = await Promise.all(nodes.map((server) => connect(t, { server, handle: ana.handle })));
  const endings = sessions.map((session) => session.once('ended'));
  for (const probe of probes) assert((await probe()).ok);

  const startMs = performance.now();
  await admin.call('suspend_user', { user: ana.handle });
  const deadlineMs = performance.now() + 1000;
  // A slow response is the machine's fault, but a request that starts after the deadline must never succeed.
  const untilRefused = (probe: () => Promise<Response>) =>
    until('the request is refused', async () => {
      const isLate = performance.now() > deadlineMs;
      const { ok, status } = await probe();
      assert(!(ok && isLate), 'a request succeeded more than a second after the suspension');
      return status === 401 || status === 403;
    });
  await Promise.all(probes.map(untilRefused));
  assert.deepEqual(pluck(await Promise.all(endings), 'cause'), Array(3).fill('revoked'));
  const elapsedMs = Math.round(performance.now() - startMs);
  t.diagnostic(`all sessions, tokens and links had ended ${elapsedMs} ms after the request to suspend`);
  assert(performance.now() < deadlineMs + 4000, 'the sessions ended too late, even for an overloaded machine');
});

test('webhooks_and_idempotency_keys_survive_the_crash_of_each_node', async () => {
  const [ana, bot] = [await newUser(nodes[0]), await newBot(admin)];
  const inbox = await endpoint.subscribe(admin, bot.handle);
  const send = (node: Server, text: string) => ana.at(node).call('send_message', { to: bot.handle, text }, text);
  const texts = [];
  let interruptions = 0;
  // Leadership can move between rounds, so further rounds follow until a crash has hit the node that was delivering.
  for (const [round, victim] of [...nodes, ...nodes, ...nodes].entries()) {
    if (round >= nodes.length && interruptions > 0) break;
    const survivor = victim === nodes[0] ? nodes[1] : nodes[0];
    const [before, after] = [`before ${round}`, `after ${round}`];
    texts.push(before, after);
    const held: ServerResponse[] = [];
    inbox.respond = (response) =>
      inbox.requests.at(-1)?.body.includes(before) ? void held.push(response) : acknowledge(response);
    const accepted = await send(victim, before);
    await inbox.untilText(before);
    await victim.kill();

    assert.deepEqual(await send(survivor, before), { ...accepted, is_replay: true });
    await send(survivor, after);
    assert(!inbox.texts().includes(after), 'an event overtook an unacknowledged one');
    const wasInterrupted = held[0]?.destroyed;
    inbox.respond = acknowledge;
    held.forEach(acknowledge);
    await inbox.untilText(after);
    if (wasInterrupted) {
      interruptions++;
      assert(inbox.attempts().filter(({ data }) => data.text === before).length >= 2, 'the delivery was not repeated');
    }
    await victim.restart();
  }
  assert(interruptions > 0);
  assert.deepEqual(inbox.texts(), texts);
  assert.deepEqual(await bot.texts(ana.handle), texts);
});

test('the_replicas_agree_on_the_administrative_state', async () => {
  const log = await admin.list('list_audit');
  for (const node of nodes) assert.deepEqual(await admin.at(node).list('list_audit', { limit: 2 }), log);
  await run(programPath('chasqui'), ['cluster', 'verify', '--data-dir', nodes[0].data]);
});
