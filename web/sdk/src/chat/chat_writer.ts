// Passes chat settings and hidden messages to the core. Each call resolves once its change is in the journal.
import { idBytes, isGroup } from '../base/bytes.js';
import type { Call } from '../device/core.js';
import { asError, lostError } from '../base/error.js';
import { Gate } from '../gen/proto/client_pb.js';
import type { Incoming } from '../device/incoming.js';
import type { ConversationState, News, Operations, Position } from '../device/news.js';
import type { Transport } from '../device/transport.js';

const retryMsMax = 2_000;
const pageEvents = 100;

interface Owner {
  transport: Transport;
  incoming: Incoming;
  tell: (news: News) => void;
  history: Operations['history'];
  isOnline: () => boolean;
}

export class ChatWriter {
  readonly #owner: Owner;

  constructor(owner: Owner) {
    this.#owner = owner;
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
    const state = this.#owner.incoming.coreStates().find(({ conversation }) => conversation === upTo.conversation);
    const found = state ? this.#lastEvent(state) : 0;
    // Not waiting keeps this change ahead of later calls.
    const last = BigInt(Math.max(upTo.seq, typeof found === 'number' ? found : await found));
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
    await this.#write({ ...upTo, seq: Number(last) }, calls);
  }
  // The server refuses to hide a range that ends in the withheld events of a blocked user.
  #lastEvent({ conversation, taken, gate }: ConversationState): number | Promise<number> {
    const received = this.#owner.incoming.lastReceived(conversation);
    const asks = received === undefined && !isGroup(conversation) && (this.#owner.isOnline() || gate === Gate.BLOCKED);
    return asks ? this.#fetchLastEvent(conversation, taken) : Math.min(received ?? taken, taken);
  }
  async #fetchLastEvent(conversation: string, taken: number): Promise<number> {
    for (let before = taken + 1; before > 1;) {
      const { events } = await this.#owner.history({ conversation, afterSeq: before, limit: pageEvents, newest: true });
      const last = events.findLast(({ withheld }) => !withheld);
      if (last) return Number(last.seq);
      before = Math.min(before - 1, Number(events[0]?.seq ?? 0n));
    }
    return 0;
  }

  // Makes the calls together, so that they share one journal write. `seq` is the highest message that they refer to. A
  // message that was just sent or fetched may not have reached the core yet, so such a refusal is retried.
  async #write({ conversation, seq, generation }: Position, calls: Call[]): Promise<void> {
    for (let waitMs = 25; ; waitMs *= 2) {
      if (seq > this.#owner.incoming.restores.lastValid(conversation, generation)) throw lostError(seq);
      try {
        for (const call of calls) this.#owner.transport.call(call);
        break;
      } catch (error) {
        if (!['OUT_OF_RANGE', 'NOT_FOUND'].includes(asError(error).code) || waitMs > retryMsMax) throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, waitMs));
    }
    if (calls.some((call) => call.case === 'hide')) {
      this.#owner.incoming.eraseHidden(conversation);
      this.#owner.tell({ kind: 'hidden', conversation });
    }
    await this.#owner.transport.persisted();
  }
}
