// The unit of the search index: the folded text of the messages in one range of numbers of one conversation.
import { fromBinary } from '@bufbuild/protobuf';

import { searchTextOf } from './search_text.js';
import { folded } from '../base/folded.js';
import { About_Kind, PayloadSchema, type Event, type Payload } from '../gen/proto/client_pb.js';
import { applyEdit, isCallStep, isRemark } from '../chat/remarks.js';

export const kindBits = { media: 1, files: 2, links: 4, calls: 16 };
const longBit = 8; // The block omits the message's text, so a search must read the message.
const lineLengthMax = 8_192; // With this bound, a block has at most 2 million characters.

// A URL scheme, or a dot that may precede a top-level domain.
const addressLike = /:\/\/|[^\s.]\.\p{L}[\p{L}\p{M}]/u;

const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];

// It has only two values, because reading from IndexedDB costs time for each value.
export interface Block {
  text: string; // one line for each message
  entries: string; // the JSON of one Entry for each line
}
// Decides whether a block is worth reading. It is several times smaller, and reading costs time for each byte too.
export interface Summary {
  words: Uint8Array; // the distinct words of the block, in UTF-8
  senders: string[];
  bits: number; // the union of the entries' bits
}
export type Entry = [seq: number, timeMs: number, sender: string, bits: number];

// A message as it reads now.
export interface Searchable {
  events: [message: Event, ...remarks: Event[]]; // with its last edit, or the steps of a call
  line: string;
  bits: number;
}

// A word of a query. A message also has it if it mentions one of `users`, whose names contain the word.
export interface Term {
  text: string; // folded, and without white space
  users: string[];
}

export interface Filter {
  terms: string[][]; // A line must contain one text of each list.
  bits: number;
  from: string | undefined;
}

// A line lists users as capital letters, which folded text never has. M is a mention that the text displays, and N a
// user whom the message has notified, where 0 stands for everyone.
export function tokenOf(kind: 'M' | 'N', user: bigint | string): string {
  return `${kind}${String(user).replace(/\d/g, (digit) => 'ABCDEFGHIJ'.charAt(Number(digit)))}Z`;
}
export function textsOf({ text, users }: Term): string[] {
  return [text, ...users.map((user) => tokenOf('M', user))];
}
export function hasTerms(terms: string[][], text: string): boolean {
  return terms.every((texts) => texts.some((one) => text.includes(one)));
}

function lineOf(event: Event, original: Payload, current: Payload): string {
  const notified = [...original.mentions, ...(event.repliedUser ? [event.repliedUser] : [])];
  if (event.mentionsEveryone) notified.push(0n);
  const tokens = [...current.mentions.map((user) => tokenOf('M', user)), ...notified.map((user) => tokenOf('N', user))];
  return [folded(searchTextOf(current)).replaceAll('\n', ' '), ...tokens].join(' ');
}

function payloadOf(event: Event | undefined): Payload | undefined {
  return event?.body.case === 'payload' ? fromBinary(PayloadSchema, event.body.value) : undefined;
}

export function bitsOf({ content }: Payload): number {
  const files = content.case === 'files' ? content.value : undefined;
  let bits = addressLike.test(content.case === 'text' ? content.value : (files?.caption ?? '')) ? kindBits.links : 0;
  for (const { type } of files?.attachments ?? [])
    bits |= /^(image|video)\//.test(type) ? kindBits.media : kindBits.files;
  return bits;
}

// Takes messages and their remarks. It omits what has no content of its own, such as a deleted message or a timer.
export function searchablesOf(events: Event[]): Searchable[] {
  const edits = new Map<bigint, Event>();
  for (const event of events) {
    if (event.about?.kind === About_Kind.EDIT && (edits.get(event.about.seq)?.seq ?? 0n) < event.seq)
      edits.set(event.about.seq, event);
  }
  return events.flatMap((event): Searchable[] => {
    const payload = isRemark(event) ? undefined : payloadOf(event);
    if (payload?.content.case === 'call') {
      const steps = events.filter(({ about }) => isCallStep(about?.kind) && about?.seq === event.seq);
      return [{ events: [event, ...steps], line: '', bits: kindBits.calls }];
    }
    if (!payload || !['text', 'files', 'poll', 'location', 'contact'].includes(payload.content.case ?? '')) return [];
    const edit = edits.get(event.seq);
    const current = applyEdit(payload, payloadOf(edit));
    const line = lineOf(event, payload, current);
    return [{ events: edit ? [event, edit] : [event], line, bits: bitsOf(current) }];
  });
}

export function blockOf(events: Event[]): Block {
  const lines: string[] = [];
  const entries = searchablesOf(events).map(({ events: [{ seq, timeMs, sender }], line, bits }): Entry => {
    const isLong = line.length > lineLengthMax;
    lines.push(isLong ? '' : line);
    return [Number(seq), Number(timeMs), String(sender), isLong ? bits | longBit : bits];
  });
  return { text: lines.join('\n'), entries: JSON.stringify(entries) };
}

export function summaryOf(block: Block): Summary {
  const entries = JSON.parse(block.entries) as Entry[];
  return {
    words: encoder.encode([...new Set(block.text.split(/\s/))].join(' ')),
    senders: [...new Set(entries.map(([, , sender]) => sender))],
    bits: entries.reduce((all, [, , , bits]) => all | bits, 0),
  };
}

// True if the text may match. For a Searchable, which never has `longBit`, the result is exact.
export function passes(filter: Filter, text: string, bits: number): boolean {
  if ((bits & filter.bits) !== filter.bits) return false;
  return (bits & longBit) !== 0 || hasTerms(filter.terms, text);
}

export function mayMatch({ words, senders, bits }: Summary, filter: Filter): boolean {
  return (filter.from === undefined || senders.includes(filter.from)) && passes(filter, decoder.decode(words), bits);
}

// Returns the messages of the block that may match.
export function candidatesIn({ text, entries }: Block, filter: Filter): Entry[] {
  const { from } = filter;
  const lines = text.split('\n');
  return (JSON.parse(entries) as Entry[]).filter(
    ([, , sender, own], i) => (from ?? sender) === sender && passes(filter, lines[i] ?? '', own),
  );
}
