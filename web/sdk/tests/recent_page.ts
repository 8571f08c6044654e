// Runs in Chromium, for browser_test.ts: a device with `recentFirst`, with a real server and IndexedDB.
import { fromBinary, toBinary } from '@bufbuild/protobuf';
import { Account, type ChasquiError, type Conversation, type Message, type StoreOptions } from '@chasqui/client';

import { JournalRecordSchema } from '../src/gen/proto/client_pb.js';
import { StoreBrowser } from '../src/storage/store_browser.js';

const password = 'a long password';
const sockets = new Set<WebSocket>(); // of the device under test
let isOffline = false;

// The other accounts connect before `watchSockets` is set, and stay connected.
let watchSockets = false;
globalThis.WebSocket = new Proxy(WebSocket, {
  construct(target, args: [string, string]) {
    const socket = new target(...args);
    if (watchSockets) sockets.add(socket);
    if (isOffline) socket.close();
    return socket;
  },
});

function expect(actual: unknown, expected: unknown): void {
  if (JSON.stringify(actual) !== JSON.stringify(expected))
    throw new Error(`expected ${JSON.stringify(expected)}, got ${JSON.stringify(actual)}`);
}
async function eventually(condition: () => unknown): Promise<void> {
  for (const end = Date.now() + 30_000; !(await condition()); await new Promise((resolve) => setTimeout(resolve, 20))) {
    if (Date.now() > end) throw new Error(`timed out waiting for ${String(condition)}`);
  }
}
const texts = (messages: readonly Message[]): string[] => messages.map(({ text }) => text);

const first = await Account.register({ handle: 'ana', password, store: 'first' });
const beto = await Account.register({ handle: 'beto', password, store: 'beto' });
for (const account of [first, beto]) account.on('message', () => undefined);
await (await first.conversation('beto')).send('hello').until('accepted');
const toAna = await beto.conversation('ana');

async function write(name: string, count: number, to: Conversation = toAna): Promise<Message[]> {
  const sent = Array.from({ length: count }, (_, i) => to.send(`${name} ${String(i)}`));
  return Promise.all(sent.map((message) => message.until('accepted')));
}
const old = (await write('old', 400)) as [Message, Message, Message, ...Message[]];
await old[0].edit('an edited walrus');
await old[1].react('👍');
await old[2].delete();
await (await write('later', 300)).at(-1)?.until('delivered');
await Promise.all([first.untilSynced(), beto.untilSynced()]);
await first.close();

watchSockets = true;
const options = { store: 'ana', recentFirst: true, historyBytesMax: 0 };
let ana = await Account.login({ handle: 'ana', password, ...options });
let chat = await ana.conversation('beto');

async function reopen(changes: Partial<StoreOptions> = {}, meanwhile?: () => Promise<unknown>): Promise<void> {
  await ana.close();
  await meanwhile?.();
  ana = await Account.open({ ...options, ...changes });
  chat = await ana.conversation('beto');
}
async function setOffline(offline: boolean): Promise<void> {
  isOffline = offline;
  if (offline) for (const socket of sockets) socket.close();
  await eventually(() => (offline ? !ana.isOnline : ana.isSynced));
}
async function storedCount(): Promise<number> {
  await ana.close();
  const store = await StoreBrowser.open('ana');
  const page = await store.archive?.page({ conversation: chat.id, before: undefined, after: 0, limit: 10_000 });
  await store.close();
  await reopen();
  return page?.messages.length ?? 0;
}

const steps: Record<string, () => Promise<void>> = {
  async a_new_device_stores_only_the_end() {
    const list = ana.chatList();
    await ana.untilSynced();
    await eventually(() => list.snapshot.conversations[0]?.last?.text === 'later 299');
    expect(chat.storedSince !== undefined, true);
    expect((await storedCount()) < 400, true);
  },
  async an_old_page_has_its_edits_reactions_and_deletions() {
    await ana.untilSynced();
    const timeline = chat.timeline({ at: 'none', pageSize: 4 });
    await timeline.goTo(2);
    const [, edited, liked, deleted] = timeline.snapshot.messages;
    expect([edited?.text, liked?.reactions.length, deleted?.content.kind], ['an edited walrus', 1, 'deleted']);
    expect([timeline.snapshot.hasOlder, timeline.snapshot.hasNewer], [false, true]);
  },
  async paging_from_the_end_finds_each_message_once() {
    const timeline = chat.timeline({ pageSize: 70 });
    do await timeline.loadOlder();
    while (timeline.snapshot.hasOlder);
    expect(timeline.snapshot.messages.length, 701);
  },
  async the_first_unread_message_is_found_without_reading_all() {
    await reopen();
    await ana.untilSynced();
    expect([chat.unread, (await chat.firstUnread())?.number, chat.messages.size < 100], [700, 2, true]);
  },
  async search_asks_the_server_for_the_gap() {
    const page = await ana.searchPage('walrus');
    expect([texts(page.messages), page.isComplete], [['an edited walrus'], true]);
    expect((await ana.search('later', { limit: 1_000 })).length, 300);
    expect((await ana.searchPage('walrus', { local: true })).isComplete, false);
  },
  async offline_a_timeline_stops_at_the_gap_and_continues_later() {
    await reopen();
    await setOffline(true);
    const timeline = chat.timeline({ pageSize: 500 });
    await timeline.loadOlder();
    const { offlineAt, hasOlder, messages } = timeline.snapshot;
    expect([offlineAt, hasOlder, messages.at(-1)?.text], ['older', true, 'later 299']);
    expect((await ana.searchPage('walrus')).isComplete, false);
    expect(await chat.firstUnread().catch((error: unknown) => (error as ChasquiError).code), 'UNAVAILABLE');
    const jump = chat.timeline({ at: 'none' });
    expect(await jump.goTo(2).catch((error: unknown) => (error as ChasquiError).code), 'UNAVAILABLE');
    await setOffline(false);
    await eventually(() => timeline.snapshot.messages.length > 500 && !timeline.snapshot.offlineAt);
    await eventually(() => texts(jump.snapshot.messages).includes('an edited walrus'));
  },
  async a_returning_device_shows_the_end_and_then_applies_the_backlog() {
    const [doomed] = (await write('doomed', 1)) as [Message];
    await doomed.until('delivered');
    const [following, reading] = [chat.timeline(), chat.timeline({ mayDrop: () => false })];
    await eventually(() => reading.snapshot.messages.at(-1)?.text === 'doomed 0');
    const shown = reading.snapshot.messages.at(-1);
    await setOffline(true);
    await write('away', 100);
    await doomed.delete();
    const last = (await write('more', 200)).at(-1);
    await setOffline(false);
    expect(await ana.search('doomed'), []);
    await eventually(() => following.snapshot.messages.at(-1)?.text === 'more 199');
    const numbers = following.snapshot.messages.map(({ number = 0 }) => number);
    expect(numbers.length, Number(numbers.at(-1)) - Number(numbers[0]) + 1);
    expect(reading.snapshot.hasNewer, true);
    await last?.until('delivered');
    expect(shown?.content.kind, 'deleted');
    await setOffline(true);
    expect((await chat.history({ after: doomed, limit: 1_000 })).length, 300);
    expect(await ana.search('doomed'), []);
    await setOffline(false);
  },
  async a_group_has_its_current_title_after_a_skip() {
    const group = await beto.createGroup({ title: 'Choir', members: ['ana'] });
    await eventually(() => ana.conversations.some(({ name }) => name === 'Choir'));
    await reopen({}, async () => {
      await write('before', 5, group);
      await group.edit({ title: 'Orchestra' });
      await write('after', 100, group);
    });
    await eventually(() => ana.conversations.some(({ name }) => name === 'Orchestra'));
  },
  async a_chat_that_ends_with_reactions_is_listed_with_its_last_message() {
    await reopen({}, async () => {
      const group = await beto.createGroup({ title: 'Likes', members: ['ana'] });
      const sent = await write('liked', 80, group);
      await Promise.all(sent.slice(0, 70).map((message) => message.react('👍')));
    });
    const list = ana.chatList();
    await eventually(() => list.snapshot.conversations[0]?.last?.text === 'liked 79');
  },
  async a_former_member_knows_the_title() {
    await reopen({}, async () => {
      const group = await beto.createGroup({ title: 'Left behind', members: ['ana'] });
      await write('before', 100, group);
      await group.remove('ana');
    });
    await eventually(() => ana.conversations.some(({ name }) => name === 'Left behind'));
  },
  async the_gaps_survive_a_version_that_drops_them_from_the_journal() {
    await reopen({}, async () => {
      const store = await StoreBrowser.open('ana');
      const records = store.records.map((bytes) => fromBinary(JournalRecordSchema, bytes));
      await store.replace(
        records.filter(({ body }) => body.case !== 'gaps').map((one) => toBinary(JournalRecordSchema, one)),
      );
      await store.close();
    });
    expect(chat.storedSince !== undefined, true);
  },
  async the_budget_limits_the_copy() {
    const before = await storedCount();
    await reopen({ historyBytesMax: 1 });
    await new Promise((resolve) => setTimeout(resolve, 4_000));
    expect(await storedCount(), before);
    // A page that is stored but not yet journaled when the account closes is a gap again afterwards.
    // The SDK does not report when it has journaled a page, so each attempt waits longer for that.
    let pauseMs = 250;
    await eventually(async () => {
      await reopen({ historyBytesMax: 1e6 });
      await eventually(() => chat.storedSince === undefined);
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
      pauseMs *= 2;
      await reopen();
      return chat.storedSince === undefined;
    });
    await setOffline(true);
    const [, edited, liked, deleted] = await chat.history({ after: 0, limit: 4 });
    expect([edited?.text, liked?.reactions.length, deleted?.content.kind], ['an edited walrus', 1, 'deleted']);
    expect(texts(await ana.search('walrus')), ['an edited walrus']);
    expect(await storedCount(), 1_002);
  },
};

const lines: string[] = [];
try {
  for (const [name, step] of Object.entries(steps)) {
    lines.push(name);
    await step();
  }
  lines.push('ok');
} catch (error) {
  lines.push(`failed: ${String(error instanceof Error ? error.stack : error)}`);
}
await fetch('/done', { method: 'POST', body: lines.join('\n') });
