// Pages of a conversation: from what is kept here, if that is all there is, else from the server.
import { peopleOf } from './contents.js';
import type { ConversationHost } from './conversation_host.js';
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

export function numberOf(message: Message | number | undefined): number | undefined {
  return typeof message === 'number' ? message : message?.number;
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
