// Keeps everything that the user has submitted until the server accepts it.
//
// The SDK stores a message only after its files are prepared, and forgets a message that the server rejects. An entry
// here covers both gaps. The entries of a conversation reach the SDK in the order of submission.
//
// An entry belongs to the page that created it, which holds a Web Lock named after `owner`. When that page closes,
// exactly one other page obtains the lock and continues with its entries.
import type { Account, Conversation, Message, Place, Poll } from '@chasqui/client';
import { signal } from '@preact/signals';

import { confirm } from '../confirm.js';
import { texts } from '../i18n.js';
import { fromStored, type StoredPreview } from '../link_preview/stored.js';
import { outboxPrefix } from '../local_data.js';
import { originalOf, preparedFile, storeSent, type ForwardOf } from '../media/local_files.js';
import { findMessage, isErased, isErasedAt } from '../message_lookup.js';
import { attachmentsOf } from '../prepare_files.js';
import { isRefusal, reasonOf } from '../reason.js';
import { attempt } from '../results/report.js';
import { acknowledge } from '../results/state.js';
import { raiseList } from '../session.js';
import { dropShown, showSent } from '../timeline.js';
import { deleteFiles, type DraftFile } from './files.js';
import { Records } from './records.js';

export interface Submission {
  text: string;
  files: DraftFile[];
  replyTo?: number | undefined;
  editOf?: number | undefined;
  revisionOf?: number | undefined; // the outboxSeq of the message, if it was unsent when this edit began
  preview?: StoredPreview | undefined;
  poll?: Poll;
  place?: Place;
  forwardOf?: ForwardOf; // The entry has no copy of the original, which may be erased.
}
export interface Entry extends Submission {
  id: string;
  conversation: string;
  owner: string;
  timeMs: number; // increases with each entry of an owner
  outboxSeq?: number | undefined; // identifies the message in the SDK
  isStored?: boolean; // the SDK has it on disk
  failure?: string | undefined;
  refusalId?: string | undefined; // The list of refusals shows the failure until the user opens the entry's chat.
}

const entries = new Records<Entry>(outboxPrefix);
entries.all.subscribe(raiseList);
const inTimeline = signal<readonly string[]>([]); // IDs of the entries that this page has passed to the SDK

const tracked = new WeakMap<Message, string>(); // A new message has no outboxSeq yet.

export function allEntries(): Entry[] {
  return [...entries.all.peek().values()].sort((a, b) => a.timeMs - b.timeMs);
}
export function entryOf(message: Message): Entry | undefined {
  const isSame = ({ conversation, outboxSeq }: Entry): boolean =>
    conversation === message.conversation.id && outboxSeq !== undefined && outboxSeq === message.outboxSeq;
  const id = tracked.get(message);
  return id === undefined ? allEntries().find(isSame) : entries.get(id);
}
// Calls `listener` now and whenever an entry changes. Returns a function that unsubscribes.
export function onEntries(listener: () => void): () => void {
  return entries.all.subscribe(listener);
}
// Returns the entries that are not visible as messages, and renders the calling view again when they change.
export function watchPending({ id: wanted }: Conversation): Entry[] {
  void entries.all.value;
  return allEntries().filter(
    ({ id, conversation, failure, outboxSeq }) =>
      conversation === wanted && (failure !== undefined || (outboxSeq === undefined && !inTimeline.value.includes(id))),
  );
}
export function changeEntry(entry: Entry, change: Partial<Entry>): void {
  entries.set(entry.id, { ...entry, ...entries.get(entry.id), ...change });
}
export function removeEntry({ id, files }: Entry, { keepsFiles = false } = {}): void {
  if (!entries.get(id)) return;
  entries.set(id, undefined);
  if (!keepsFiles) deleteFiles(files);
}
export function removeEditsOf(conversation: Conversation, number: number): void {
  for (const entry of allEntries())
    if (entry.conversation === conversation.id && entry.editOf === number) removeEntry(entry);
}

class Outbox {
  readonly #account: Account;
  readonly #owner = crypto.randomUUID();
  readonly #stop = new AbortController();
  readonly #queues = new WeakMap<Conversation, Promise<void>>();
  #lastMs = 0;

  // `recovered` holds the SDK's unsent messages as of opening. The server may have responded to them since.
  constructor(account: Account, recovered: Message[]) {
    this.#account = account;
    const { signal } = this.#stop;
    const stopped = new Promise((resolve) => signal.addEventListener('abort', resolve));
    const owners = new Set<string>();
    const claim = (owner: string): void => {
      if (owners.has(owner)) return;
      owners.add(owner);
      const hold = async (): Promise<void> => {
        if (owner !== this.#owner) await this.#resume(owner, [...recovered, ...account.sending]);
        await stopped;
      };
      navigator.locks.request(outboxPrefix + owner, { signal }, hold).catch(() => owners.delete(owner));
    };
    claim(this.#owner);
    // Another tab's rejected message appears as its entry, and must not also stay in this tab's timeline.
    const dropIfListed = (message: Message): void => {
      if (message.failure?.code === 'CANCELLED' || (message.state === 'failed' && entryOf(message))) dropShown(message);
    };
    void stopped.then(account.on('receipt', dropIfListed));
    void stopped.then(entries.all.subscribe(() => allEntries().forEach(({ owner }) => claim(owner))));
  }
  stop(): void {
    this.#stop.abort();
  }

  // `sent` is the submission's message, if the SDK already has it.
  add(conversation: Conversation, submission: Submission, sent?: Message): Entry {
    if (submission.editOf) removeEditsOf(conversation, submission.editOf);
    this.#lastMs = Math.max(Date.now(), this.#lastMs + 1);
    const entry: Entry = {
      ...submission,
      id: crypto.randomUUID(),
      conversation: conversation.id,
      owner: this.#owner,
      timeMs: this.#lastMs,
      outboxSeq: undefined,
      isStored: false,
      failure: undefined,
      refusalId: undefined,
    };
    entries.set(entry.id, entry);
    if (sent) void this.#track(entry, sent);
    else this.#enqueue(conversation, entry);
    return entry;
  }

  async #resume(owner: string, sending: Message[]): Promise<void> {
    // A takeover can clear a message's number during the awaits below.
    const numbered = new Map(sending.map((one) => [placeOf(one.conversation, one.outboxSeq), one]));
    for (const entry of allEntries()) {
      if (entry.owner !== owner || entry.failure !== undefined) continue;
      const conversation = await this.#account.conversation(entry.conversation);
      const place = placeOf(conversation, entry.outboxSeq);
      const message = entry.outboxSeq === undefined ? undefined : numbered.get(place);
      // A page that closed right after the response has left only the SDK's refusal, whose ID is the message's place.
      const refusal = this.#account.refusals.find(({ id }) => id === place);
      if (message && (await wasStored(message))) void this.#track(entry, message);
      else if (refusal) await this.#fail(entry, refusal.error);
      else if (entry.isStored) removeEntry(entry);
      else this.#enqueue(conversation, entry);
    }
  }

  #isActive({ id }: Entry): boolean {
    return !this.#stop.signal.aborted && entries.get(id) !== undefined;
  }
  #update(entry: Entry, change: Partial<Entry>): void {
    if (this.#isActive(entry)) changeEntry(entry, change);
  }
  async #fail(entry: Entry, error: unknown): Promise<void> {
    // The end of a session rejects every promise, but the SDK keeps its messages. Let that end stop this outbox first.
    await new Promise((resolve) => setTimeout(resolve));
    this.#update(entry, { failure: reasonOf(error), refusalId: isRefusal(error) ? error.refusalId : undefined });
  }

  #enqueue(conversation: Conversation, entry: Entry): void {
    const fail = (error: unknown): Promise<void> => this.#fail(entry, error);
    if (entry.editOf) return void this.#edit(conversation, entry.editOf, entry).catch(fail);
    if (entry.revisionOf) return void this.#revise(conversation, entry).catch(fail);
    if (entry.outboxSeq !== undefined) this.#update(entry, { outboxSeq: undefined });
    const previous = this.#queues.get(conversation) ?? Promise.resolve();
    this.#queues.set(conversation, previous.then(() => this.#send(conversation, entry)).catch(fail));
  }

  // An edit waits here for a connection, because the SDK does not list its unsent edits after a reload.
  async #edit(conversation: Conversation, number: number, entry: Entry): Promise<void> {
    await this.#account.untilSynced();
    const message = await findMessage(conversation, number);
    if (!this.#isActive(entry) || !entries.get(entry.id)?.editOf) return; // a server restore clears editOf
    if (!message) throw new Error(texts.value.messageUnavailable);
    if (!isErased(message)) await message.edit(entry.text, { linkPreview: fromStored(entry.preview) ?? null });
    removeEntry(entry);
  }

  async #revise(conversation: Conversation, entry: Entry): Promise<void> {
    const { text, preview, revisionOf } = entry;
    const message = [...this.#account.sending, ...conversation.messages.values()].find(
      (one) => one.conversation === conversation && one.outboxSeq === revisionOf,
    );
    if (!message) throw new Error(texts.value.messageUnavailable);
    try {
      await message.revise(text, { linkPreview: fromStored(preview) ?? null });
    } catch (error) {
      if (message.state !== 'failed') throw error;
      acknowledge(error); // The message's own entry shows why.
    }
    // If the server refuses the message, the user gets the new text back.
    for (const other of allEntries())
      if (other.conversation === conversation.id && other.outboxSeq === revisionOf)
        changeEntry(other, { text, preview });
    removeEntry(entry);
  }

  async #send(conversation: Conversation, entry: Entry): Promise<void> {
    const { text, replyTo, poll, place, forwardOf } = entry;
    const original = forwardOf && (await originalOf(forwardOf));
    const files = entry.files.length > 0 ? await prepareFiles(entry.files) : [];
    const reply =
      replyTo && !(await isErasedAt(conversation, replyTo)) && entries.get(entry.id)?.replyTo ? { replyTo } : {};
    if (!this.#isActive(entry)) return;
    const attached = files.length > 0 ? { files } : { linkPreview: fromStored(entry.preview) };
    let message: Message;
    if (original) message = conversation.forward(original);
    else if (poll) message = conversation.sendPoll(poll);
    else if (place) message = conversation.sendLocation(place);
    else message = conversation.send(text, { ...reply, ...attached });
    showSent(message);
    void this.#track(entry, message);
  }

  async #track(entry: Entry, message: Message): Promise<void> {
    tracked.set(message, entry.id);
    inTimeline.value = [...inTimeline.peek(), entry.id];
    // The SDK numbers a message before it writes it, so a reload in between can tell whether the write happened.
    const stopWatching = message.on('change', () => this.#update(entry, { outboxSeq: message.outboxSeq }));
    try {
      await message.until('stored');
      this.#update(entry, { outboxSeq: message.outboxSeq, isStored: true });
      await message.until('accepted');
      if (message.files.length > 0) await storeSent(message, entry);
      removeEntry(entry);
    } catch (error) {
      dropShown(message);
      if (message.failure?.code === 'CANCELLED') removeEntry(entry);
      else await this.#fail(entry, error);
    } finally {
      stopWatching();
      inTimeline.value = inTimeline.peek().filter((id) => id !== entry.id);
    }
  }
}

function placeOf(conversation: Conversation, outboxSeq: number | undefined): string {
  return `${conversation.id}/${String(outboxSeq)}`;
}

// The closed page may have numbered a message without writing it.
function wasStored(message: Message): Promise<boolean> {
  return message.until('stored').then(
    () => true,
    () => message.failure?.code !== 'CANCELLED',
  );
}

// Rejects if a file is lost, or if it may reveal a location and the user declines to send it.
async function prepareFiles(files: DraftFile[]): Promise<ReturnType<typeof attachmentsOf>> {
  const t = texts.value;
  const prepared = await Promise.all(files.map(preparedFile));
  const names = files.filter((_, i) => prepared[i]?.mayRevealLocation).map(({ name }) => name);
  const text = t.mayRevealLocation(names.join(', '));
  if (names.length > 0 && !(await confirm({ action: t.sendAnyway, text }))) throw new Error(text);
  return attachmentsOf(prepared);
}

let outbox: Outbox | undefined;

export function startOutbox(account: Account, recovered: Message[]): () => void {
  const started = new Outbox(account, recovered);
  outbox = started;
  return () => started.stop();
}
export function submit(conversation: Conversation, submission: Partial<Submission>): void {
  if (!outbox) throw new Error('cannot send a message before startOutbox() has run');
  outbox.add(conversation, { text: '', files: [], ...submission });
  // Another device may have marked the chat while it was open here.
  if (conversation.settings.isMarkedUnread) attempt(conversation.markUnread(false));
}
// Keeps a forwarded copy that the SDK already has, so that a refusal can be retried like that of any other message.
export function keepForward(sent: Message, { conversation, number = 0, time }: Message): Entry {
  if (!outbox) throw new Error('cannot forward a message before startOutbox() has run');
  const forwardOf = { conversation: conversation.id, number, timeMs: time.getTime() };
  return outbox.add(sent.conversation, { text: '', files: [], forwardOf }, sent);
}
