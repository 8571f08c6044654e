// Passes chat settings and hidden messages to the core. Each call resolves once its change is in the journal.
import { idBytes } from './bytes.js';
import type { Call } from './core.js';
import { asError, lostError } from './error.js';
import type { Incoming } from './incoming.js';
import type { News, Operations, Position } from './news.js';
import type { Transport } from './transport.js';

const retryMsMax = 2_000;

export class ChatWriter {
  readonly #transport: Transport;
  readonly #incoming: Incoming;
  readonly #tell: (news: News) => void;

  constructor(transport: Transport, incoming: Incoming, tell: (news: News) => void) {
    this.#transport = transport;
    this.#incoming = incoming;
    this.#tell = tell;
  }

  change({ change, ...chat }: Parameters<Operations['changeChat']>[0]): Promise<void> {
    const seq = Math.max(0, ...(change.star ?? []).map(Number));
    const value = { ...change, conversation: idBytes(chat.conversation) };
    return this.#write({ ...chat, seq }, [{ case: 'changeChat', value }]);
  }

  hide({ first, last, ...chat }: Parameters<Operations['hide']>[0]): Promise<void> {
    const value = { conversation: idBytes(chat.conversation), first: BigInt(first), last: BigInt(last) };
    return this.#write({ ...chat, seq: last }, [{ case: 'hide', value }]);
  }

  async clear({ deletes, ...upTo }: Parameters<Operations['clearChat']>[0]): Promise<void> {
    const state = this.#incoming.coreStates().find(({ conversation }) => conversation === upTo.conversation);
    const last = BigInt(Math.max(upTo.seq, state?.taken ?? 0));
    if (last === 0n) return;
    const conversation = idBytes(upTo.conversation);
    const calls: Call[] = [
      { case: 'hide', value: { conversation, first: 1n, last } },
      { case: 'markRead', value: { conversation, seq: last } },
    ];
    // An older server can clear a chat, but refuses every change of settings.
    if (deletes || state?.settings?.isMarkedUnread) {
      const deletion = deletes && { deletedSeq: last, isArchived: false, isPinned: false };
      calls.push({ case: 'changeChat', value: { conversation, isMarkedUnread: false, ...deletion } });
    }
    await this.#write(upTo, calls);
  }

  // Makes the calls together, so that they share one journal write. `seq` is the highest message that they refer to. A
  // message from a history page may not have reached the core yet, so OUT_OF_RANGE is retried.
  async #write({ conversation, seq, generation }: Position, calls: Call[]): Promise<void> {
    for (let waitMs = 25; ; waitMs *= 2) {
      if (seq > this.#incoming.restores.lastValid(conversation, generation)) throw lostError(seq);
      try {
        for (const call of calls) this.#transport.call(call);
        break;
      } catch (error) {
        if (asError(error).code !== 'OUT_OF_RANGE' || waitMs > retryMsMax) throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, waitMs));
    }
    if (calls.some((call) => call.case === 'hide')) {
      this.#incoming.eraseHidden(conversation);
      this.#tell({ kind: 'hidden', conversation });
    }
    await this.#transport.persisted();
  }
}
