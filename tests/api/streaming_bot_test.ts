// Runs web/sdk/examples/streaming_bot.js unchanged, with the default limits.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { text as readText } from 'node:stream/consumers';
import { test } from 'node:test';

import { end, start, startPiped } from '../harness/node/processes.mjs';
import { until } from '../harness/node/until.mjs';
import { Operator } from './harness/client.ts';
import { Server } from './harness/server.ts';
import { connect, newBot, register } from './harness/users.ts';

const example = '../../web/sdk/examples/streaming_bot.js';
const server = await Server.start({ 'limits.profile': 'default' });

test('the_example_has_fewer_than_100_lines', () => {
  assert(readFileSync(example, 'utf8').split('\n').length < 100);
});

test('the_example_streams_its_answer_and_sends_it_once_even_if_it_is_killed', async (t) => {
  const [ana, bot] = [await register(server), await newBot(new Operator(server))];
  const account = await connect(t, ana);
  const partials = new Set<string>();
  account.on('stream', ({ text }) => partials.add(text));
  const finished = account.once('stream', ({ message }) => message !== undefined);
  const run = () => {
    const child = start('streaming_bot', process.execPath, [example], { SERVER: server.url, TOKEN: bot.token });
    t.after(() => end(child, 'SIGKILL'));
    return child;
  };

  const first = run();
  const question = 'How do I return an order?';
  await ana.send(bot.handle, question);
  await until('the answer grows', () => partials.size > 2);
  await end(first, 'SIGKILL');
  run();

  const answer = `You asked: "${question}" Here is my answer, one word at a time.`;
  assert.equal((await finished).message?.text, answer);
  assert([...partials].every((text) => answer.startsWith(text)));
  assert.deepEqual(await ana.texts(bot.handle), [question, answer]);
});

test('the_example_reports_no_failure_if_it_answered_differently_before_a_crash', async (t) => {
  const [ana, bot] = [await register(server), await newBot(new Operator(server))];
  await ana.send(bot.handle, 'first');
  const id = await until('the event is queued', async () => (await bot.call('poll_events', {})).items[0]?.id);
  await bot.call('send_message', { to: ana.handle, text: 'An earlier answer' }, id);
  await ana.send(bot.handle, 'second');
  const child = startPiped('env', [`SERVER=${server.url}`, `TOKEN=${bot.token}`, process.execPath, example]);
  t.after(() => end(child, 'SIGKILL'));
  const errors = readText(child.stderr);
  assert.match(await until('the bot answers', async () => (await ana.texts(bot.handle))[3]), /"second"/);
  await end(child, 'SIGKILL');
  assert.doesNotMatch(await errors, /not answered/);
});

test('the_example_answers_a_question_that_it_shortens_at_an_emoji', async (t) => {
  const [ana, bot] = [await register(server), await newBot(new Operator(server))];
  const child = start('streaming_bot', process.execPath, [example], { SERVER: server.url, TOKEN: bot.token });
  t.after(() => end(child, 'SIGKILL'));
  await ana.send(bot.handle, `${'x'.repeat(199)}😀 thanks`);
  await until('the bot answers', async () => (await ana.texts(bot.handle)).length === 2);
});
