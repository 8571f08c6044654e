// What a device has sent and heard no answer to: messages, in their order, and the files that they wait for.
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';

import { actionOf, actOf, isRefused } from '../chat/actions.js';
import { fromHex, idBytes, toHex } from '../base/bytes.js';
import type { Core } from './core.js';
import { asError, ChasquiError, codeName, lostError } from '../base/error.js';
import {
  About_Kind,
  AttachmentSchema,
  Code,
  ErrorDetails_Reason,
  FilesSchema,
  PayloadSchema,
  type Attachment,
  type Payload,
} from '../gen/proto/client_pb.js';
import type { FileWanted, Sent as SentBytes } from '../gen/web/core/web_pb.js';
import { transferRetryMs } from '../net/retry.js';
import type { Names } from '../people/names.js';
import type { Attached, News, Operations, Original, Place, Sent, StoredRefusal } from './news.js';
import { sourceOf, type FileSource, type Login, type Store } from '../platform.js';
import { detachFromLost, type RestoreLog } from '../restore/restore_log.js';
import type { Transport } from './transport.js';
import { copyReference, parseReference, storedFiles, storedReference, type Reference } from '../files/references.js';
import { Uploads, type Progress } from '../files/uploads.js';
import { within } from '../base/within.js';

const offlineNamesWaitMs = 2_000; // The message is not stored before its `mentions` option is resolved.
const renditionWaitMsMax = 15_000;
const saidMax = 1_000;

type Message = Parameters<Operations['send']>[0];

interface Queued extends Sent {
  references: string[];
}

// Also the ID of the message's refusal.
export function keyOf(place: Place): string {
  return `${place.conversation}/${String(place.outboxSeq)}`;
}

// Its hash is known to the message once the file is there, too.
function copiesOf({ content }: Payload, { conversation, seq }: Original): string[] {
  if (content.case !== 'files') return [];
  return content.value.attachments.map((attachment) => {
    const reference = copyReference(conversation, seq, toHex(attachment.hash));
    attachment.hash = new Uint8Array();
    return reference;
  });
}

export interface Owner {
  core: Core;
  store: Store;
  transport: Transport;
  names: Names;
  restores: RestoreLog;
  login: () => Login;
  isOnline: () => boolean;
  tell: (news: News) => void;
  history: Operations['history'];
  refuse: (refusal: Omit<StoredRefusal, 'timeMs'>) => void;
  verifyLogin: () => Promise<void>; // Resolves once a new connection is accepted, or the device has ended.
}

export class Outgoing {
  readonly #owner: Owner;
  readonly #uploads: Uploads;
  readonly #sending = new Map<string, Queued>();
  readonly #amendments = new Set<Queued>(); // those of #sending that have a target
  readonly #said: Map<string, Place>; // by key, the last ones
  readonly #bringing = new Map<string, { stop: AbortController; done: Promise<void> }>();
  readonly #closing = new AbortController();
  #turn: Promise<unknown> = Promise.resolve(); // one after the other: what is written first is first

  constructor(owner: Owner) {
    this.#owner = owner;
    this.#uploads = new Uploads(owner.core, owner.store);
    this.#said = new Map(owner.store.said.map((said) => [said.key, said]));
  }

  // What earlier lives have left.
  async load(): Promise<void> {
    const { store, transport } = this.#owner;
    const keys = new Map(store.said.map((said) => [keyOf(said), said.key]));
    for (const { conversation, outboxSeq, payload, references, amends } of transport.call({
      case: 'leftOver',
      value: {},
    }).leftOver) {
      const place = { conversation: toHex(conversation), outboxSeq: Number(outboxSeq) };
      const key = keys.get(keyOf(place)) ?? keyOf(place);
      this.#add({ ...place, key, payload, references, amends: Number(amends) });
    }
    const needed = this.#references();
    await store.forgetFiles((reference) => needed.has(reference));
  }
  get all(): Sent[] {
    return [...this.#sending.values()];
  }
  stopUploads(): void {
    this.#closing.abort();
    for (const { stop } of this.#bringing.values()) stop.abort();
  }
  async close(): Promise<void> {
    this.stopUploads();
    await Promise.allSettled([...this.#bringing.values()].map(({ done }) => done));
    await this.#turn.catch(() => undefined);
  }

  // Resolves once it is on disk here. The same key twice is one message.
  // An urgent one does not wait until the files of earlier messages are stored.
  async send(message: Message, isUrgent = message.amends !== undefined): Promise<Place> {
    const sent = Promise.allSettled(isUrgent ? [] : [this.#turn]).then(() => this.#sendNow(message));
    if (!isUrgent) this.#turn = sent;
    const place = await sent;
    await this.#owner.transport.persisted();
    const queued = this.#sending.get(keyOf(place));
    if (queued) queued.isUnstored = false;
    return place;
  }
  async storedPlace(key: string): Promise<Place | undefined> {
    const place = this.#said.get(key);
    await this.#owner.transport.persisted();
    return place;
  }
  async #sendNow(message: Message): Promise<Place> {
    const { conversation, key, payload, handles, files, original, generation, amends = 0 } = message;
    const before = this.#said.get(key);
    if (before) return before;
    const target = this.#sending.get(keyOf({ conversation, outboxSeq: amends }));

    const said = fromBinary(PayloadSchema, payload);
    if (handles.length > 0) said.mentions = await this.#mentioned(handles);
    const references = original ? copiesOf(said, original) : [];
    let number: bigint;
    try {
      if (files.length > 0) await this.#attach(said, files, references);
      const lastValid = this.#owner.restores.lastValid(conversation, generation);
      detachFromLost(said, lastValid);
      if (said.about && said.about.seq > lastValid) throw lostError(said.about.seq);
      const value = { conversation: idBytes(conversation), payload: said, references, amends: BigInt(amends) };
      ({ number } = this.#owner.transport.call({ case: 'send', value }));
    } catch (error) {
      await this.#deleteFiles(references);
      if (!amends || asError(error).code !== 'NOT_FOUND') throw error;
      await this.#owner.transport.persisted(); // An earlier withdrawal is reported then.
      throw new ChasquiError('CANCELLED', 'the message is no longer in the outbox');
    }
    const place = { conversation, outboxSeq: Number(number) };
    const queued = target ? this.#queuedPayload(place) : toBinary(PayloadSchema, said);
    if (!queued) {
      this.#bringing.get(keyOf(place))?.stop.abort(); // It is withdrawn.
      return place;
    }
    if (target?.outboxSeq === place.outboxSeq) {
      target.payload = queued;
      this.#owner.tell({ kind: 'replaced', ...place, payload: queued });
      return place;
    }
    const sent = { ...place, key, payload: queued, amends, isUnstored: true };
    this.#add({ ...sent, references });
    this.#remember(key, place);
    this.#owner.tell({ kind: 'sent', ...sent });
    return place;
  }
  #add(sent: Queued): void {
    this.#sending.set(keyOf(sent), sent);
    if (sent.amends) this.#amendments.add(sent);
  }
  #queuedPayload(place: Place): Uint8Array | undefined {
    const value = { conversation: idBytes(place.conversation), outboxSeq: BigInt(place.outboxSeq) };
    const payload = this.#owner.transport.tell({ case: 'unsentPayload', value })?.unsentPayload;
    return payload?.length ? payload : undefined;
  }
  #remember(key: string, place: Place): void {
    for (const oldest of this.#said.keys()) {
      if (this.#said.size < saidMax) break;
      this.#said.delete(oldest);
    }
    this.#said.set(key, place);
    this.#owner.transport.remember({ key, ...place });
  }
  async #mentioned(handles: string[]): Promise<bigint[]> {
    const { names, isOnline } = this.#owner;
    const users = handles.map(async (handle) => {
      const lookup = Promise.allSettled([names.user(handle)]);
      for (;;) {
        const [result] = (await within(offlineNamesWaitMs, lookup)) ?? [];
        if (result || !isOnline()) return result?.status === 'fulfilled' ? result.value : undefined;
      }
    });
    return [...new Set((await Promise.all(users)).filter((user) => user !== undefined))];
  }
  // Adds each file to `references` as soon as it is stored, so that the caller can delete it after a failure.
  async #attach(payload: Payload, files: Attached[], references: string[]): Promise<void> {
    const { store } = this.#owner;
    const attachments: Attachment[] = [];
    for (const { file, rendition, ...details } of files) {
      const reference = await store.keepFile(file);
      const small = rendition?.size ? await store.keepFile(rendition).catch(() => undefined) : undefined;
      references.push(storedReference(reference, small));
      const source = await store.openFile(reference);
      await source.close();
      const described = rendition &&
        small && { rendition: { sizeBytes: BigInt(rendition.size), type: rendition.type } };
      attachments.push(create(AttachmentSchema, { ...details, ...described, sizeBytes: BigInt(source.sizeBytes) }));
    }
    const caption = payload.content.case === 'text' ? payload.content.value : '';
    payload.content = { case: 'files', value: create(FilesSchema, { attachments, caption }) };
  }
  // A file that cannot be deleted now is deleted by load() in the next run.
  async #deleteFiles(references: string[]): Promise<void> {
    const files = storedFiles(references);
    if (files.length === 0) return;
    await this.#owner.store.forgetFiles((reference) => !files.includes(reference)).catch(() => undefined);
  }

  // Mirrors what the core does to its queued messages after a restore.
  rewind(conversation: string, last: number): void {
    for (const sent of this.all.filter((one) => one.conversation === conversation)) {
      const payload = fromBinary(PayloadSchema, sent.payload);
      if (detachFromLost(payload, last)) sent.payload = toBinary(PayloadSchema, payload);
    }
  }
  // Copies what the core has added to a queued message: its mentions, or the seq of the message that it amends.
  refresh(place: Place): void {
    const sent = this.#sending.get(keyOf(place));
    if (sent) sent.payload = this.#queuedPayload(place) ?? sent.payload;
  }
  giveUp(place: Place): boolean {
    const message = { conversation: idBytes(place.conversation), outboxSeq: BigInt(place.outboxSeq) };
    const { isDone } = this.#owner.transport.call({ case: 'giveUp', value: message });
    if (isDone) this.#bringing.get(keyOf(place))?.stop.abort();
    return isDone;
  }

  // ----------------------------------------------------------------------------------------------------------- answers

  // Returns what it said, if that is known.
  accepted(place: Place, seq: number, timeMs: number, recipientIsSuspended: boolean): Payload | undefined {
    const isAmendment = Boolean(this.#sending.get(keyOf(place))?.amends);
    for (const sent of this.#amendments) {
      if (sent.amends === place.outboxSeq && sent.conversation === place.conversation) this.refresh(sent);
    }
    const payload = this.#forget(place);
    const hasMentions = payload && (payload.mentions.length > 0 || payload.mentionsEveryone);
    const hasAdditions = payload && (isAmendment || payload.content.case === 'files' || hasMentions);
    const completed = hasAdditions ? { payload: toBinary(PayloadSchema, payload) } : {};
    this.#owner.tell({ kind: 'accepted', ...place, seq, timeMs, recipientIsSuspended, ...completed });
    return payload;
  }
  refused({ conversation, outboxSeq, refusal }: SentBytes, status: { code: Code; message: string } | undefined): void {
    const place = { conversation: toHex(conversation), outboxSeq: Number(outboxSeq) };
    const { code, message } = status ?? { code: Code.UNKNOWN, message: '' };
    const payload = this.#forget(place) ?? create(PayloadSchema);
    const { kind, seq } = payload.about ?? { kind: About_Kind.NOTHING, seq: 0n };
    const reason =
      this.#owner.core.ask({ case: 'refusal', value: { code, message, about: { kind, seq } } }) || codeName(code);
    const recipientIsDeleted = refusal === ErrorDetails_Reason.ACCOUNT_DELETED;
    const isConfined = refusal === ErrorDetails_Reason.CONFINED;
    if (isRefused(actOf(payload), codeName(code))) {
      const error = { code: codeName(code), message: reason };
      if (recipientIsDeleted || isConfined) Object.assign(error, { reason: ErrorDetails_Reason[refusal] });
      this.#owner.refuse({ id: keyOf(place), conversation: place.conversation, ...actionOf(payload), error });
    }
    this.#owner.tell({ kind: 'refused', ...place, code: codeName(code), reason, recipientIsDeleted, isConfined });
    this.#owner.transport.compact(); // The journal must not keep a text that the user may now discard.
  }
  #forget(place: Place): Payload | undefined {
    const sent = this.#sending.get(keyOf(place));
    this.#sending.delete(keyOf(place));
    if (sent) this.#amendments.delete(sent);
    if (sent) void this.#deleteFiles(sent.references);
    return sent && fromBinary(PayloadSchema, sent.payload);
  }
  #references(): Set<string> {
    return new Set([...this.#sending.values()].flatMap(({ references }) => storedFiles(references)));
  }

  // ------------------------------------------------------------------------------------------------------------- files

  bring(file: FileWanted): void {
    if (this.#closing.signal.aborted) return;
    const place = { conversation: toHex(file.conversation), outboxSeq: Number(file.outboxSeq) };
    const stop = new AbortController();
    const done = this.#bring(file, place, stop.signal).finally(() => {
      if (this.#bringing.get(keyOf(place))?.stop === stop) this.#bringing.delete(keyOf(place));
    });
    this.#bringing.set(keyOf(place), { stop, done });
  }
  async #bring(file: FileWanted, place: Place, signal: AbortSignal): Promise<void> {
    const { transport, tell } = this.#owner;
    const { secret } = this.#owner.login();
    const end = (answer: { attachment?: Attachment; status?: { code: Code; message: string } }): void => {
      if (answer.attachment) this.#recordUpload(place, file.place, answer.attachment);
      if (!signal.aborted) transport.tell({ case: 'fileBrought', value: { file, ...answer } });
    };
    const progress = (doneBytes: number, ofBytes: number): void => {
      tell({ kind: 'progress', ...place, place: file.place, doneBytes, ofBytes });
    };
    try {
      const attachment = file.attachment ?? create(AttachmentSchema);
      const reference = parseReference(file.reference);
      await (reference.kind === 'copy'
        ? this.#copy(file, reference, attachment, signal)
        : this.#upload(file, reference, attachment, progress, signal));
      end({ attachment });
    } catch (thrown) {
      const error = asError(thrown);
      // If the login has ended, this aborts `signal`, and the upload resumes after the next login.
      if (error.code === 'UNAUTHENTICATED' && !signal.aborted) await this.#owner.verifyLogin();
      end({ status: { code: this.#uploadFailureCode(error, secret), message: error.message } });
    }
  }
  // The core retries UNAUTHENTICATED and RESOURCE_EXHAUSTED without a limit, while all later messages wait. That helps
  // only if the device has a new secret, or if the quota refills soon.
  #uploadFailureCode({ code, retryAfterMs }: ChasquiError, usedSecret: string): Code {
    const { secret, guestMode } = this.#owner.login();
    if (code === 'UNAUTHENTICATED' && secret === usedSecret) return Code.PERMISSION_DENIED;
    const isOverQuota = code === 'RESOURCE_EXHAUSTED' && guestMode === 'confined' && retryAfterMs > transferRetryMs;
    return isOverQuota ? Code.OUT_OF_RANGE : Code[code];
  }
  #recordUpload(place: Place, index: number, attachment: Attachment): void {
    const sent = this.#sending.get(keyOf(place));
    if (!sent) return;
    const payload = fromBinary(PayloadSchema, sent.payload);
    if (payload.content.case === 'files') payload.content.value.attachments[index] = attachment;
    sent.payload = toBinary(PayloadSchema, payload);
  }
  // This and #copy() complete `attachment`.
  async #upload(
    { conversation }: FileWanted,
    { file, rendition }: Extract<Reference, { kind: 'stored' }>,
    attachment: Attachment,
    progress: Progress,
    signal: AbortSignal,
  ): Promise<void> {
    const upload = async (
      reference: string,
      onProgress: Progress,
      stop: AbortSignal,
    ): Promise<Pick<Attachment, 'hash' | 'sizeBytes'>> => {
      const source = await this.#owner.store.openFile(reference);
      try {
        const hash = await this.#bringBytes(conversation, source, onProgress, stop);
        return { hash, sizeBytes: BigInt(source.sizeBytes) };
      } finally {
        await source.close();
      }
    };
    Object.assign(attachment, await upload(file, progress, signal));
    const small = attachment.rendition;
    if (!small || rendition === undefined) return;
    await this.#bringRendition(attachment, signal, async (stop) => {
      Object.assign(small, await upload(rendition, () => undefined, stop));
    });
  }
  // A rendition never fails its message, and delays it only briefly. Without a connection, the message waits anyway.
  async #bringRendition(
    attachment: Attachment,
    signal: AbortSignal,
    transfer: (signal: AbortSignal) => Promise<void>,
  ): Promise<void> {
    const stop = new AbortController();
    signal.addEventListener('abort', () => stop.abort(), { once: true });
    if (signal.aborted) stop.abort();
    const done = transfer(stop.signal).then(
      () => true,
      () => false,
    );
    const isThere = await within(renditionWaitMsMax, done);
    stop.abort();
    if (isThere) return;
    if (!this.#owner.isOnline()) throw new ChasquiError('UNAVAILABLE', 'the connection was lost during the upload');
    attachment.rendition = undefined;
  }
  #bringBytes(
    conversation: Uint8Array,
    source: FileSource,
    progress: Progress,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const { transport, login } = this.#owner;
    return this.#uploads.bring(transport.servers.http, login(), conversation, source, progress, signal);
  }
  // Who has sent the original in this life does not know yet by what its files are found.
  async #copy(
    { conversation, place }: FileWanted,
    { conversation: from, seq, hash: known }: Extract<Reference, { kind: 'copy' }>,
    attachment: Attachment,
    signal: AbortSignal,
  ): Promise<void> {
    const { transport, login } = this.#owner;
    const copy = (hash: Uint8Array, stop: AbortSignal): Promise<void> =>
      this.#uploads.copy(transport.servers.http, login(), conversation, `${from}/${seq}/${toHex(hash)}`, stop);
    const hash = (known && fromHex(known)) || (await this.#hashOf(from, Number(seq), place));
    await copy(hash, signal);
    attachment.hash = hash;
    const { rendition } = attachment;
    if (rendition) await this.#bringRendition(attachment, signal, (stop) => copy(rendition.hash, stop));
  }

  async #hashOf(conversation: string, seq: number, place: number): Promise<Uint8Array> {
    const page = await this.#owner.history({ conversation, afterSeq: seq - 1, limit: 1, newest: false });
    const body = page.events[0]?.body;
    const { content } = body?.case === 'payload' ? fromBinary(PayloadSchema, body.value) : {};
    const hash = content?.case === 'files' ? content.value.attachments[place]?.hash : undefined;
    if (!hash) throw new ChasquiError('NOT_FOUND', 'cannot forward the file: the original message was deleted');
    return hash;
  }

  // For what no message names.
  bringAlone(conversation: string, file: Blob): Promise<Uint8Array> {
    return this.#bringBytes(idBytes(conversation), sourceOf(file), () => undefined, this.#closing.signal);
  }
}
