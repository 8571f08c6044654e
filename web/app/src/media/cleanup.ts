// Erases cached media whose message is deleted, expired or hidden.
//
// A sweep compares the whole cache with the stored messages, so it also catches deletions that happened while the page
// was closed. It looks a message up again only after an event that may have erased it.
import type { Account, Conversation, Group } from '@chasqui/client';

import { inBackground } from '../in_background.js';
import { findMessage } from '../message_lookup.js';
import { cachedKeys, cacheWriter, eraseCached, keyOf, legacyPrefix, ownerOf, readCached, trimSoon } from './cache.js';
import { walkHistory } from './history.js';
import { attachmentsIn } from './kinds.js';

const delayMs = 200; // combines a burst of events into one sweep
const intervalMs = 60_000;
const confirmedMsMax = 3_600_000;

interface Confirmed {
  fileIds: string[]; // An ID is empty if this device has not learned it.
  untilMs: number; // in server time
}

let active: Cleaner | undefined;

// Keeps the cache clean for `account`. Pass undefined to stop.
export function cleanCacheFor(account: Account | undefined): void {
  active?.stop();
  active = account && new Cleaner(account);
}

export function sweepSoon(): void {
  active?.schedule(delayMs);
}

class Cleaner {
  readonly #account: Account;
  readonly #subscriptions: (() => void)[];
  // The files of the messages that were looked up, by conversation and number.
  readonly #confirmed = new Map<string, Promise<Confirmed>>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #dueMs = Infinity; // by performance.now(), because the device's clock can be wrong or jump
  #isSweeping = false;

  constructor(account: Account) {
    this.#account = account;
    const doubt = ({ conversation, number }: { conversation: Conversation; number: number | undefined }): void => {
      if (this.#confirmed.delete(`${conversation.id}/${String(number)}`)) sweepSoon();
    };
    const doubtAll = (): void => {
      this.#confirmed.clear();
      sweepSoon();
    };
    this.#subscriptions = [
      account.on('erased', doubt),
      account.on('update', doubt),
      account.on('connection', doubtAll),
      ...(['erased', 'group'] as const).map((event) => account.on(event, sweepSoon)),
    ];
    this.schedule(0);
    trimSoon(); // A released version may have stored more.
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#dueMs = -Infinity;
    for (const unsubscribe of this.#subscriptions) unsubscribe();
  }

  // Starts a sweep within `waitMs`.
  schedule(waitMs: number): void {
    const timeMs = performance.now() + waitMs;
    if (timeMs >= this.#dueMs) return;
    this.#dueMs = timeMs;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#dueMs = Infinity;
      this.schedule(this.#isSweeping ? delayMs : intervalMs);
      if (this.#isSweeping) return;
      this.#isSweeping = true;
      inBackground(this.#sweep().finally(() => (this.#isSweeping = false))); // The next sweep tries again.
    }, waitMs);
  }

  // During a sync, history comes from the server. The end of the sync triggers another sweep.
  get #canSweep(): boolean {
    return active === this && (this.#account.isSynced || !this.#account.isOnline);
  }

  async #sweep(): Promise<void> {
    const keys = await cachedKeys();
    if (this.#confirmed.size > 2 * keys.length) this.#confirmed.clear(); // Most of its files were evicted.
    for (const key of keys) {
      if (!this.#canSweep) return;
      if (!(await this.#isNeeded(key)) && active === this) await eraseCached(key);
    }
    const legacyKeys = keys.filter((key) => key.startsWith(legacyPrefix));
    if (legacyKeys.length > 0) await this.#migrate(new Set(legacyKeys));
  }

  async #isNeeded(key: string): Promise<boolean> {
    const groupPicture = /^\/faces\/([0-9a-f]{64})$/.exec(key)?.[1];
    if (groupPicture && this.#account.isSynced)
      return this.#account.conversations.some((one) => one.isGroup && (one as Group).pictureId === groupPicture);
    const owner = ownerOf(key);
    if (!owner) return true;
    const conversation = this.#account.conversations.find((one) => one.id === owner.conversation);
    if (!conversation || conversation.isHidden(owner.number)) return false;
    const { fileIds, untilMs } = await this.#confirm(conversation, owner.number);
    if (!fileIds.some((id) => id === owner.fileId || id === '')) return false;
    this.schedule(Math.max(delayMs, untilMs - this.#account.serverTimeMs));
    return true;
  }

  async #confirm(conversation: Conversation, number: number): Promise<Confirmed> {
    const key = `${conversation.id}/${String(number)}`;
    const known = await this.#confirmed.get(key)?.catch(() => undefined);
    if (known && known.untilMs > this.#account.serverTimeMs) return known;
    const lookup = findMessage(conversation, number).then((message): Confirmed => {
      const files = message ? attachmentsIn(message).flatMap(({ file }) => [file, file.rendition ?? []].flat()) : [];
      const untilMs = Math.min(message?.disappears?.getTime() ?? Infinity, this.#account.serverTimeMs + confirmedMsMax);
      return { fileIds: files.map(({ id }) => id), untilMs };
    });
    this.#confirmed.set(key, lookup);
    return lookup;
  }

  // Assigns files that a released version cached to their messages, and erases those that no recent message contains.
  async #migrate(keys: Set<string>): Promise<void> {
    const write = cacheWriter();
    for (const conversation of this.#account.conversations) {
      for await (const message of walkHistory(conversation, -1)) {
        if (!this.#canSweep || keys.size === 0) return;
        for (const { file } of attachmentsIn(message)) {
          const key = legacyPrefix + file.id;
          const data = keys.delete(key) && (await readCached(key));
          if (!data) continue;
          await write(keyOf({ conversation: conversation.id, number: message.number ?? 0, fileId: file.id }), data);
          await eraseCached(key);
          sweepSoon(); // The message may be about to expire.
        }
      }
    }
    await Promise.all([...keys].map(eraseCached));
  }
}
