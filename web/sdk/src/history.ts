// Pages of a conversation: from what is kept here, if that is all there is, else from the server.
import { peopleOf } from './contents.js';
import type { ConversationHost } from './conversation_host.js';
import { ChasquiError } from './error.js';
import type { Event } from './gen/proto/client_pb.js';
import type { Message } from './message.js';
import { isRemark } from './remarks.js';

export interface HistoryOptions {
  before?: Message | number;
  after?: Message | number;
  limit?: number;
  changes?: boolean;
}

const pageEvents = 100;

export interface Page {
  events: Event[];
  next: number; // where the one behind it begins
  isLast: boolean;
  isKept: boolean; // with all that was said about them
}

// Throws if `message` belongs to another conversation, where its number would identify an unrelated message.
export function numberIn(conversation: string, message: Message | number | undefined): number | undefined {
  if (typeof message === 'number') return message;
  if (!message || message.conversation.id === conversation) return message?.number;
  throw new ChasquiError(
    'INVALID_ARGUMENT',
    `the message belongs to conversation ${message.conversation.id}, not ${conversation}: use message.conversation`,
  );
}
export function peopleIn({ sender, body }: Event): bigint[] {
  return body.case === 'change' ? [sender, ...peopleOf(body.value)] : [sender];
}

// Below `at`, or above it if `isUpwards`.
export async function readPage(
  account: ConversationHost,
  conversation: string,
  isUpwards: boolean,
  at: number | undefined,
  limit: number,
): Promise<Page> {
  const [before, after] = isUpwards ? [undefined, at] : [at, undefined];
  const kept = await account.ask('kept', { conversation, before, after, limit });
  if (kept) {
    const { messages, remarks } = kept;
    const next = Number(messages.at(isUpwards ? -1 : 0)?.seq ?? 0n);
    return { events: [...remarks, ...messages], next, isLast: messages.length < limit, isKept: true };
  }
  return askPage(account, conversation, isUpwards, at);
}
// Likewise, from the server.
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

// Returns the numbers of the last `count` messages from other users, the newest first. Like the unread count, this
// includes deleted and hidden messages.
export async function findUnread(account: ConversationHost, conversation: string, count: number): Promise<number[]> {
  const numbers: number[] = [];
  for (let at: number | undefined; numbers.length < count;) {
    const page = await readPage(account, conversation, false, at, pageEvents);
    for (const event of page.events.reverse()) {
      const isMessage = !event.withheld && event.body.case !== 'change' && !isRemark(event);
      if (isMessage && event.sender !== account.userId) numbers.push(Number(event.seq));
    }
    if (page.isLast) break;
    at = page.next;
  }
  return numbers.slice(0, count);
}

// Returns the event of message `seq`, and the edits, reactions and votes that it received up to `untilSeq`. Without an
// archive, this scans the server's history, one page at a time.
export async function readWithRemarks(
  account: ConversationHost,
  conversation: string,
  seq: number,
  untilSeq: number,
): Promise<Event[]> {
  const isRelevant = (event: Event): boolean => Number(isRemark(event) ? event.about?.seq : event.seq) === seq;
  const kept = await account.ask('kept', {
    conversation,
    before: seq + 1,
    after: undefined,
    limit: 1,
    isReceived: true,
  });
  if (kept) return [...kept.remarks, ...kept.messages].filter(isRelevant);
  const found: Event[] = [];
  for (let at = seq - 1; at < untilSeq;) {
    const page = await askPage(account, conversation, true, at);
    found.push(...page.events.filter((event) => isRelevant(event) && event.seq <= untilSeq));
    if (page.isLast || Number(found[0]?.seq) !== seq) break;
    at = page.next;
  }
  return found;
}
