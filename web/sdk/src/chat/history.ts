// Pages of a conversation: from what is kept here, if that is all there is, else from the server.
import { peopleOf } from '../groups/group_change.js';
import type { ConversationHost } from './conversation_host.js';
import { ChasquiError, lostError } from '../base/error.js';
import type { Event } from '../gen/proto/client_pb.js';
import { peopleInDetails } from '../groups/group_change.js';
import type { Message } from './message.js';
import { isRemark } from './remarks.js';

export interface HistoryOptions {
  /** Returns the last messages before this one. */
  before?: Message | number;
  /** Returns the first messages after this one, and overrides `before`. */
  after?: Message | number;
  /** The page size. The default is 50. */
  limit?: number;
  /** Includes the changes of a group. */
  changes?: boolean;
  /**
   * Whether the messages need their current reactions, votes and call outcomes. For messages that the device has not
   * stored, the server then scans all later events. Pass false if you show only the content, as in a quote. The default
   * is true with `recentFirst`, and otherwise false.
   */
  reactions?: boolean;
}

const pageEvents = 100;

export interface ReadPage {
  messages: Message[];
  isPartial: boolean; // as in Page
}
export interface Page {
  events: Event[];
  next: number; // where the one behind it begins
  isLast: boolean;
  isKept: boolean; // with all that was said about them
  isPartial?: boolean | undefined; // The device is offline, and lacks what lies behind it.
}

// Throws if `message` is lost or belongs to another conversation, because its number would identify another message.
export function numberIn(conversation: string, message: Message | number | undefined): number | undefined {
  if (typeof message === 'number') return message;
  if (message?.isLost) throw lostError(message.number);
  if (!message || message.conversation.id === conversation) return message?.number;
  throw new ChasquiError(
    'INVALID_ARGUMENT',
    `the message belongs to conversation ${message.conversation.id}, not ${conversation}: use message.conversation`,
  );
}
export function peopleIn({ sender, body }: Event): bigint[] {
  return body.case === 'change' ? [sender, ...peopleOf(body.value), ...peopleInDetails(body.value)] : [sender];
}

// Below `at`, or above it if `isUpwards`.
async function readPage(
  account: ConversationHost,
  conversation: string,
  isUpwards: boolean,
  at: number | undefined,
  limit: number,
  reactions?: boolean,
): Promise<Page> {
  const [before, after] = isUpwards ? [undefined, at] : [at, undefined];
  const kept = await account.ask('kept', {
    conversation,
    before,
    after,
    limit,
    omitsReactions: reactions === false,
    needsRemarks: reactions === true,
  });
  if (kept) {
    const { messages, remarks, isPartial } = kept;
    const next = Number(messages.at(isUpwards ? -1 : 0)?.seq ?? 0n);
    return { events: [...remarks, ...messages], next, isLast: messages.length < limit, isKept: true, isPartial };
  }
  return askPage(account, conversation, isUpwards, at);
}
// Like readPage(), but also fetches the names of the people in the page.
export function loadPage(...args: Parameters<typeof readPage>): Promise<Page> {
  const [account] = args;
  return account.restores.read(async () => {
    const page = await readPage(...args);
    await account.learn(page.events.flatMap(peopleIn));
    return page;
  });
}
// Like readPage(), but always from the server.
export async function askPage(
  account: ConversationHost,
  conversation: string,
  isUpwards: boolean,
  at?: number,
): Promise<Page> {
  const asked = { conversation, afterSeq: at ?? 0, limit: pageEvents, newest: !isUpwards };
  const { events, head } = await account.ask('history', asked);
  const next = events.at(isUpwards ? -1 : 0)?.seq ?? (isUpwards ? head : 1n);
  return { events, next: Number(next), isLast: isUpwards ? next >= head : next <= 1n, isKept: false };
}

function unreadMissingError(): ChasquiError {
  return new ChasquiError('UNAVAILABLE', 'the first unread message is not on this device: connect to load it');
}

// Returns the numbers of the last `count` messages from other users, the newest first. Like the unread count, this
// includes deleted and hidden messages.
export async function findUnread(account: ConversationHost, conversation: string, count: number): Promise<number[]> {
  const numbers: number[] = [];
  for (let at: number | undefined; numbers.length < count;) {
    const page = await readPage(account, conversation, false, at, Math.min(2 * count + 6, pageEvents), false);
    for (const event of page.events.reverse()) {
      const isMessage = !event.withheld && event.body.case !== 'change' && !isRemark(event);
      if (isMessage && event.sender !== account.userId) numbers.push(Number(event.seq));
    }
    if (page.isPartial && numbers.length < count) throw unreadMissingError();
    if (page.isLast) break;
    at = page.next;
  }
  return numbers.slice(0, count);
}

// Returns the first visible message from another user above the read watermark. Unlike findUnread(), it costs the same
// for any number of unread messages. Returns undefined if the device does not know the watermark.
export async function findFirstUnread(
  account: ConversationHost,
  conversation: { id: string; readElsewhere: number; readHistory(options: HistoryOptions): Promise<ReadPage> },
): Promise<{ message: Message | undefined } | undefined> {
  const mark = await account.ask('readMark', conversation.id).catch(() => undefined); // An older tab has none.
  if (mark === undefined) return undefined;
  for (
    let after: number | undefined = Math.max(mark, conversation.readElsewhere), limit = 8;
    after !== undefined;
    limit = pageEvents
  ) {
    const { messages: page, isPartial }: ReadPage = await conversation.readHistory({ after, limit, reactions: false });
    const message = page.find(({ isMine }) => !isMine);
    if (message) return { message };
    if (isPartial) throw unreadMissingError();
    after = page[limit - 1]?.number;
  }
  return { message: undefined };
}

// Loads the messages `numbers` into the conversation, with the edits, reactions and votes up to `untilSeq`.
export async function loadWithRemarks(
  account: ConversationHost,
  conversation: { id: string; take(event: Event): unknown },
  numbers: number[],
  untilSeq: number,
): Promise<void> {
  const events = await account.restores.read(async () => {
    const found = await readWithRemarks(account, conversation.id, numbers, untilSeq);
    await account.learn(found.flatMap(peopleIn));
    return found;
  });
  for (const event of events) conversation.take(event);
}
// Without an archive, this scans the server's history, one page at a time.
async function readWithRemarks(
  account: ConversationHost,
  conversation: string,
  numbers: number[],
  untilSeq: number,
): Promise<Event[]> {
  const isRelevant = (event: Event): boolean =>
    numbers.includes(Number(isRemark(event) ? event.about?.seq : event.seq));
  const range = { conversation, after: undefined, limit: 1, isReceived: true };
  const kept = await Promise.all(numbers.map((seq) => account.ask('kept', { ...range, before: seq + 1 })));
  if (kept.every((one) => one !== undefined))
    return kept.flatMap(({ remarks, messages }) => [...remarks, ...messages]).filter(isRelevant);
  const first = Math.min(...numbers);
  const found: Event[] = [];
  for (let at = first - 1; at < untilSeq;) {
    const page = await askPage(account, conversation, true, at);
    found.push(...page.events.filter((event) => isRelevant(event) && event.seq <= untilSeq));
    if (page.isLast || Number(found[0]?.seq) !== first) break;
    at = page.next;
  }
  return found;
}
