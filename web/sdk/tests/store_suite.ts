// What every store must do. stores_test.ts runs it in Node.js, and stores_page.ts on IndexedDB.
import { create, fromBinary, toBinary, type MessageInitShape } from '@bufbuild/protobuf';

import type { Erasure } from '../src/device/news.js';
import { About_Kind, EventSchema, PayloadSchema, type Event } from '../src/gen/proto/client_pb.js';
import type { Login, Store } from '../src/platform.js';
import type { Archive } from '../src/storage/archive.js';

export interface Stores {
  open(name: string): Promise<Store>;
  forget(name: string): Promise<void>;
}

function expect(actual: unknown, expected: unknown): void {
  const show = (value: unknown): string =>
    JSON.stringify(value, (_, part: unknown) => {
      if (ArrayBuffer.isView(part)) return [...(part as Uint8Array)].join();
      return typeof part === 'bigint' || part === Infinity ? `<${String(part)}>` : part;
    });
  if (show(actual) !== show(expected)) throw new Error(`expected ${show(expected)}, got ${show(actual)}`.slice(0, 999));
}

const range = (first: number, last: number): number[] => Array.from({ length: last - first + 1 }, (_, i) => first + i);
const recordsOf = ({ records }: Store): string[] => records.map((record) => new TextDecoder().decode(record));
const encode = (...texts: string[]): Uint8Array[] => texts.map((text) => new TextEncoder().encode(text));
const codeOf = (call: Promise<unknown>): Promise<unknown> => call.catch((error: { code: string }) => error.code);
const login: Login = { servers: ['http://a'], handle: 'ana', user: '18446744073709551615', device: 2, secret: '00ff' };

// One store of a case, which `reopen()` replaces.
class Subject {
  store!: Store;
  constructor(
    readonly stores: Stores,
    readonly name: string,
  ) {}

  get archive(): Archive {
    return this.store.archive as Archive;
  }
  async reopen(): Promise<Store> {
    await this.store.archive?.settled();
    await this.store.close();
    return (this.store = await this.store.reopen());
  }
  // Each message as "SEQ TEXT", and each remark as "SEQ on SEQ".
  async page(bounds: { before?: number; after?: number; limit?: number } = {}, conversation = 'a'): Promise<string[]> {
    const { before, after, limit = 10_000 } = bounds;
    const { messages, remarks } = await this.archive.page({ conversation, before, after, limit });
    return [...messages.map(describe), ...remarks.map(({ seq, about }) => `${String(seq)} on ${String(about?.seq)}`)];
  }
  add(...events: Event[]): void {
    for (const event of events) this.archive.add('a', event);
  }
}

function describe({ seq, body, expired, erasedBy, byModerator }: Event): string {
  const { content } = body.case === 'payload' ? fromBinary(PayloadSchema, body.value) : {};
  const gone = expired ? 'expired' : byModerator ? 'moderated' : erasedBy ? 'deleted' : 'hidden';
  return `${String(seq)} ${content ? (content.case === 'text' ? content.value : 'file') : gone}`;
}

type Fields = MessageInitShape<typeof EventSchema>;
function event(seq: number, payload?: MessageInitShape<typeof PayloadSchema>, fields: Fields = {}): Event {
  const body =
    payload && ({ case: 'payload', value: toBinary(PayloadSchema, create(PayloadSchema, payload)) } as const);
  return { ...create(EventSchema, fields), seq: BigInt(seq), timeMs: BigInt(seq), body: body ?? { case: undefined } };
}
export const text = (seq: number, value = 'text', fields?: Fields): Event =>
  event(seq, { content: { case: 'text', value } }, fields);
export const remark = (seq: number, about: number, kind: About_Kind, byModerator = false): Event =>
  event(seq, {}, { about: { kind, seq: BigInt(about) }, byModerator });

type Cases = Record<string, (subject: Subject) => Promise<void>>;

export const storeCases: Cases = {
  async a_new_store_is_empty({ store }) {
    expect([store.records, await store.login(), await store.note('facts')], [[], undefined, undefined]);
  },
  async the_journal_keeps_its_order_through_appends_and_a_replacement(subject) {
    const many = range(1, 3_000).map(String);
    await subject.store.append(encode('one', 'x'.repeat(100_000)), []);
    await (await subject.reopen()).append(encode(...many), []);
    expect(recordsOf(await subject.reopen()), ['one', 'x'.repeat(100_000), ...many]);
    const longBytes = subject.store.sizeBytes;
    await subject.store.replace(encode('all'));
    await subject.store.append([new TextEncoder().encode('[view]').subarray(1, 5)], []);
    expect([longBytes > 100_000, subject.store.sizeBytes < 100], [true, true]);
    expect(recordsOf(await subject.reopen()), ['all', 'view']);
  },
  async the_login_and_the_notes_are_replaced_whole(subject) {
    const odd = JSON.stringify("'); DROP TABLE notes; -- \0 \ud800 👍");
    await subject.store.saveLogin({ ...login, skipsHistory: true });
    await subject.store.saveLogin(login);
    await subject.store.saveNote('facts', 'old and long');
    await subject.store.saveNote('facts', odd);
    await subject.store.saveNote('groups', '');
    const store = await subject.reopen();
    expect([await store.login(), await store.note('facts'), await store.note('groups')], [login, odd, '']);
  },
  async a_file_is_read_in_any_range_until_it_is_forgotten(subject) {
    const bytes = Uint8Array.from({ length: 5_000_001 }, (_, i) => (i * 7 + (i >> 10)) % 251);
    const [large, small, empty] = [
      await subject.store.keepFile(new Blob([bytes])),
      await subject.store.keepFile(new Blob(['small'])),
      await subject.store.keepFile(new Blob([])),
    ];
    const store = await subject.reopen();
    await store.forgetFiles((reference) => reference !== small);
    expect(await codeOf(store.openFile(small)), 'NOT_FOUND');
    const [file, nothing] = [await store.openFile(large), await store.openFile(empty)];
    expect([file.sizeBytes, nothing.sizeBytes], [bytes.length, 0]);
    for (const [from, to] of [
      [0, 1],
      [262_143, 262_145],
      [262_144, 524_288],
      [4_000_000, 4_300_000],
      [5_000_000, 5_000_100],
      [5_000_001, 5_000_001],
    ] as const)
      expect(await file.read(from, to), bytes.subarray(from, to));
    await Promise.all([file.close(), nothing.close()]);
  },
  async forgetting_a_store_leaves_nothing_and_spares_the_others(subject) {
    const { stores, name } = subject;
    const other = await stores.open(`${name}_other`);
    for (const store of [subject.store, other]) await store.saveLogin(login);
    await subject.store.append(encode('one'), []);
    await subject.store.saveNote('facts', '{}');
    const file = await subject.store.keepFile(new Blob(['file']));
    subject.store.archive?.add('a', text(1));
    await (await subject.reopen()).close();
    await stores.forget(name);
    await stores.forget(`${name}_unused`);
    const store = (subject.store = await stores.open(name));
    expect([store.records, await store.login(), await store.note('facts')], [[], undefined, undefined]);
    expect([await codeOf(store.openFile(file)), store.archive?.conversations() ?? []], ['NOT_FOUND', []]);
    expect(await other.login(), login);
    await other.close();
  },
};

export const archiveCases: Cases = {
  async a_page_has_its_messages_and_their_remarks(subject) {
    subject.add(text(4), text(1), text(2), text(2), remark(5, 2, About_Kind.REACTION), text(3));
    subject.archive.add('b', text(2, 'other'));
    expect(await subject.page({ limit: 2 }), ['3 text', '4 text']);
    await subject.reopen();
    expect(await subject.page({ before: 4, limit: 2 }), ['2 text', '3 text', '5 on 2']);
    expect(await subject.page({ after: 2, limit: 1 }), ['3 text']);
    expect([await subject.page({ after: 4 }), await subject.page({ before: 1 })], [[], []]);
    expect(await subject.page({}, 'b'), ['2 other']);
    expect((await subject.archive.remarks('a', 2, 2)).length, 1);
  },
  async the_record_of_a_conversation_keeps_its_types(subject) {
    const marks = [{ user: 2n ** 63n, deliveredSeq: 2, readSeq: 1 }];
    const kept = { title: '{"$bigint": "1"}', marks, last: [Uint8Array.of(0, 255)], lastExpires: Infinity };
    subject.archive.keep('a', kept);
    await subject.reopen();
    expect(subject.archive.conversations(), [{ ...kept, conversation: 'a' }]);
  },
  async a_deletion_erases_the_message_and_reports_its_files_until_they_are_confirmed(subject) {
    const erased: Erasure[] = [];
    subject.archive.onErased = (erasures) => erased.push(...erasures);
    const attachments = [{ hash: Uint8Array.of(171) }];
    subject.add(event(1, { content: { case: 'files', value: { attachments } } }), remark(2, 1, About_Kind.EDIT));
    subject.add(remark(3, 1, About_Kind.DELETION));
    await subject.reopen();
    const erasure = { conversation: 'a', seq: 1, fileIds: ['ab'] };
    expect([await subject.page(), erased], [['1 deleted', '3 on 1'], [erasure]]);
    expect(await subject.archive.pendingErasures(), [erasure]);
    subject.archive.confirmErasure(erasure);
    expect(await (await subject.reopen()).archive?.pendingErasures(), []);
  },
  async a_tombstone_replaces_content_and_remembers_a_moderator(subject) {
    const tombstone = event(1, undefined, { erasedBy: 9n });
    subject.add(remark(9, 1, About_Kind.DELETION, true), tombstone, tombstone);
    subject.add(text(2), remark(4, 2, About_Kind.REACTION), event(2, undefined, { expired: true }));
    subject.add(remark(5, 3, About_Kind.REACTION), event(3, undefined, { expired: true }));
    expect(await subject.page(), ['1 moderated', '2 expired', '3 expired']);
  },
  async hiding_erases_and_clearing_drops_any_number_of_messages(subject) {
    let erased = 0;
    subject.archive.onErased = ({ length }) => (erased += length);
    subject.add(...range(1, 4_600).map((seq) => text(seq)), remark(4_601, 4_000, About_Kind.EDIT));
    subject.archive.hide('a', [1, 2_100, 2_400, 4_599, 4_700, 4_700]);
    subject.add(text(4_700));
    await subject.reopen();
    const shown = (seq: number): string => `${String(seq)} ${seq < 2_400 || seq === 4_600 ? 'text' : 'hidden'}`;
    expect([await subject.page(), erased], [[...range(2_101, 4_600), 4_700].map(shown), 4_300]);
  },
  async only_due_messages_expire(subject) {
    subject.archive.serverTimeMs = () => 1_000;
    subject.add(...range(1, 30).map((seq) => text(seq, 'text', { expiresMs: seq === 7 ? 1_001n : 1_000n })), text(31));
    subject.add(remark(32, 1, About_Kind.EDIT));
    subject.archive.expire();
    const remaining = (await subject.page()).filter((one) => !one.endsWith('expired'));
    expect(remaining, ['7 text', '31 text']);
  },
  async retention_erases_up_to_its_cutoff(subject) {
    subject.add(...range(1, 1_200).map((seq) => text(seq)));
    subject.archive.add('b', text(2_000));
    subject.archive.eraseBefore(1_199);
    await subject.reopen();
    expect(await subject.page({ limit: 3 }), ['1198 expired', '1199 text', '1200 text']);
    expect((await subject.page()).filter((one) => one.endsWith('expired')).length, 1_198);
    expect([subject.archive.conversation('a')?.erasedUpTo, await subject.page({}, 'b')], [1_198, ['2000 text']]);
  },
  async retention_erases_an_old_message_that_arrives_later(subject) {
    subject.add(text(10));
    subject.archive.eraseBefore(8);
    subject.add(text(5));
    subject.archive.eraseBefore(8);
    await subject.archive.settled();
    subject.add(text(7));
    subject.archive.eraseBefore(8);
    await subject.archive.settled();
    expect(await subject.page(), ['5 expired', '7 expired', '10 text']);
    subject.archive.eraseBefore(11);
    await subject.archive.settled();
    expect(await subject.page(), ['5 expired', '7 expired', '10 expired']);
  },
  async a_rewind_frees_its_numbers_for_new_events(subject) {
    subject.add(text(1), remark(2, 1, About_Kind.REACTION), text(3, 'lost'), remark(4, 1, About_Kind.EDIT));
    subject.add(remark(5, 3, About_Kind.DELETION));
    subject.archive.rewind('a', 2);
    subject.add(text(3, 'new'), remark(4, 3, About_Kind.REACTION));
    await subject.reopen();
    expect(await subject.page(), ['1 text', '3 new', '2 on 1', '4 on 3']);
  },
};

export async function runCase(stores: Stores, name: string, play: Cases[string]): Promise<void> {
  const subject = new Subject(stores, name);
  subject.store = await stores.open(name);
  try {
    await play(subject);
  } finally {
    await subject.store.close();
  }
}
