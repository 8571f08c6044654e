// The observable timeline and chat list, and searches on the server, with default limits.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { Account, type ChatList, type Conversation, type Timeline } from '@chasqui/client';

import { until } from '../../../tests/harness/node/until.mjs';
import { password, Server } from './server.js';

let server: Server;
let users = 0;
const limits = { timeout: 60_000 };

before(async () => {
  server = await Server.start();
});
after(() => server.stop());

async function pair(): Promise<{ ana: Account; beto: Account; toBeto: Conversation; toAna: Conversation }> {
  const [ana, beto] = [await server.register(`ana${String(++users)}`), await server.register(`beto${String(users)}`)];
  const [toBeto, toAna] = [await ana.conversation(beto.me.handle), await beto.conversation(ana.me.handle)];
  await toBeto.send('0').until('accepted');
  return { ana, beto, toBeto, toAna };
}
async function sendAll(conversation: Conversation, first: number, last: number): Promise<void> {
  for (let i = first; i <= last; i++) await conversation.send(String(i)).until('accepted');
}
const texts = ({ snapshot }: Timeline): string => snapshot.messages.map(({ text }) => text).join(' ');
const names = ({ snapshot }: ChatList): string[] => snapshot.conversations.map(({ name }) => name);
const shows = (timeline: Timeline, expected: string): Promise<unknown> =>
  until(`the timeline shows ${expected}`, () => texts(timeline) === expected && !timeline.snapshot.isLoading);

test('a_timeline_merges_fetched_live_and_unsent_messages_and_never_drops_a_sent_one', limits, async () => {
  const { toBeto, toAna } = await pair();
  const timeline = toBeto.timeline();
  await shows(timeline, '0');
  const first = timeline.snapshot;
  assert(Object.isFrozen(first) && Object.isFrozen(first.messages) && first === timeline.snapshot);
  const seen: string[] = [];
  const sent = toBeto.send('1');
  timeline.subscribe(() => seen.push(texts(timeline)));
  await sent.until('accepted');
  await toAna.send('2').until('accepted');
  await shows(timeline, '0 1 2');
  assert(seen.every((one) => one.startsWith('0 1')));
  assert.equal(first.messages.length, 1);

  const reacted = timeline.once('change', ({ messages }) => messages[1]?.reactions.length === 1);
  await (await toAna.history())[1]?.react('👍');
  await reacted;
  await sent.hide();
  await shows(timeline, '0 2');
  timeline.close();
  await toBeto.send('3').until('accepted');
  assert.equal(texts(timeline), '0 2');
});

test('a_timeline_pages_in_both_directions_within_its_bound', limits, async () => {
  const { toBeto, toAna } = await pair();
  await sendAll(toAna, 1, 11);
  const timeline = toBeto.timeline({ at: 6, pageSize: 2, max: 4 });
  await shows(timeline, '4 5 6');
  await Promise.all([timeline.loadOlder(), timeline.loadOlder()]);
  assert.equal(texts(timeline), '2 3 4 5');
  await toAna.send('12').until('accepted');
  while (timeline.snapshot.hasNewer) await timeline.loadNewer();
  assert.equal(texts(timeline), '9 10 11 12');
  while (timeline.snapshot.hasOlder) await timeline.loadOlder();
  assert.equal(texts(timeline), '0 1 2 3');
  await Promise.all([timeline.goTo(3), timeline.goTo('end')]);
  assert.equal(texts(timeline), '11 12');
  await sendAll(toAna, 13, 19);
  await shows(timeline, '16 17 18 19');
});

test('a_jump_shows_the_reactions_that_came_much_later', limits, async () => {
  const { ana, toAna } = await pair();
  const liked = await toAna.send('1').until('accepted');
  await sendAll(toAna, 2, 40);
  await liked.react('👍');
  const other = { server: server.url, handle: ana.me.handle, password, store: server.store('jump') };
  const first = await Account.login(other);
  first.on('message', () => undefined);
  await first.untilSynced();
  await until('the reaction has arrived', () => first.conversations[0]?.messages.get(2)?.reactions.length);
  await first.close();
  const reopened = await server.open('jump');
  const timeline = (await reopened.conversation(toAna.id)).timeline({ at: 2, pageSize: 2 });
  await shows(timeline, '0 1 2');
  assert.equal(timeline.snapshot.messages[1]?.reactions.length, 1);
});

test('a_failed_message_stays_until_it_is_dismissed_and_a_withdrawn_one_leaves', limits, async () => {
  const { toBeto } = await pair();
  const timeline = toBeto.timeline();
  await shows(timeline, '0');
  const refused = toBeto.send('refused', { replyTo: 99 });
  await assert.rejects(refused.until('accepted'));
  assert.equal(texts(timeline), '0 refused');
  timeline.dismiss(refused);
  await server.kill();
  await until('the client is offline', () => !toBeto.account.isOnline);
  const unsent = await toBeto.send('never').until('stored');
  assert.equal(texts(timeline), '0 never');
  await unsent.withdraw();
  assert.equal(texts(timeline), '0');
  await server.start();
});

test('a_chat_list_is_ordered_also_after_a_restart', limits, async () => {
  const { ana, beto, toBeto, toAna } = await pair();
  const list = ana.chatList({ pageSize: 2 });
  for (const title of ['Choir', 'Team']) await (await ana.createGroup({ title })).send('hi').until('accepted');
  assert.deepEqual([names(list), list.snapshot.hasMore], [['Team', 'Choir'], true]);
  toAna.send('hello');
  await list.once('change', ({ conversations }) => conversations[0] === toBeto && toBeto.unread === 1);
  list.loadMore();
  await list.snapshot.conversations[2]?.pinChat();
  const expected = ['Choir', beto.me.handle, 'Team'];
  await until('the pinned chat is first', () => names(list).join() === expected.join());
  await ana.close();

  const again = await server.open(ana.me.handle);
  const reopened = again.chatList();
  await until('the list has loaded', () => !reopened.snapshot.isLoading);
  assert.deepEqual(names(reopened), expected);
  assert.equal(reopened.snapshot.conversations[1]?.last?.text, 'hello');
});

test('node_searches_the_server_newest_first_and_by_displayed_names', limits, async () => {
  const { ana, beto, toBeto, toAna } = await pair();
  await beto.setProfile({ name: 'Alberto' });
  const choir = await ana.createGroup({ title: 'Choir', members: [beto.me] });
  for (const [i, chat] of [toBeto, choir, toAna, choir].entries())
    await chat.send(`Invoice ${String(i)}`).until('accepted');
  const mention = await choir.send(`@${beto.me.handle} has the budget`).until('accepted');
  await (await toBeto.send('invoice, hidden').until('accepted')).hide();
  await ana.profile(beto.me);

  const page = await ana.searchPage('INVOICE', { limit: 3 });
  const rest = await ana.searchPage('INVOICE', { limit: 3, cursor: page.next });
  assert.deepEqual(
    [...page.messages, ...rest.messages].map(({ text }) => text),
    ['Invoice 3', 'Invoice 2', 'Invoice 1', 'Invoice 0'],
  );
  assert.deepEqual([page.isComplete, rest.isComplete, rest.next], [true, true, undefined]);
  assert.deepEqual(await ana.search('alberto budget'), [mention]);
  assert(mention.matches('alberto budget') && !mention.matches('alberto budget', { from: beto.me }));
  assert.equal((await ana.search('', { from: beto.me, conversation: toBeto })).length, 1);
  assert.equal((await beto.search('', { has: 'mentions' }))[0]?.number, mention.number);
  assert.deepEqual(await ana.search('invoice', { since: mention.time, until: new Date() }), []);
  assert.equal((await ana.searchPage('invoice', { local: true })).isComplete, false);
});

test('a_search_beyond_its_quota_says_that_it_is_incomplete', limits, async () => {
  const { ana } = await pair();
  await server.configure({ 'limits.search_events_user_burst': 64, 'limits.search_events_user_per_s': 1 });
  const laptop = { server: server.url, handle: ana.me.handle, password, store: server.store('laptop') };
  const account = server.use(await Account.login(laptop));
  await account.untilSynced();
  assert.equal((await account.searchPage('0')).isComplete, true);
  assert.deepEqual(await account.searchPage('0'), { messages: [], next: undefined, isComplete: false });
});

test('names_arrive_although_their_lookups_are_rate_limited', limits, async () => {
  await server.configure({ 'limits.page_device_burst': 2, 'limits.page_device_refill_ms': 200 });
  const seller = await server.register('seller');
  await seller.close();
  const buyers = ['a', 'b', 'c', 'd', 'e', 'f'].map((letter) => `buyer_${letter}`);
  for (const handle of buyers)
    await (await (await server.register(handle)).conversation('seller')).send('hi').until('accepted');
  const list = (await server.open('seller')).chatList();
  await until('each buyer has a name', () => names(list).sort().join() === buyers.join());
});
