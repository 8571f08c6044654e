// Records where conversations were rewound after the server was restored from a backup.
//
// A restored server reuses message numbers. Code that holds a number across an `await`, or passes it to another tab,
// therefore also holds the log's generation, and checks the number with lastValid().
import { About_Kind, type Payload } from '../gen/proto/client_pb.js';
import type { Position, Restore } from '../device/news.js';

const restoresMax = 10_000; // Beyond this, the oldest entry is dropped.

export class RestoreLog {
  readonly entries: Restore[] = []; // oldest first

  get generation(): number {
    return this.entries.at(-1)?.generation ?? 0;
  }
  add(restore: Restore): void {
    if (this.entries.push({ ...restore }) > restoresMax) this.entries.shift();
  }
  // Returns the highest number that still identifies the same event as it did in `generation`.
  lastValid(conversation: string, generation = this.generation): number {
    if (generation >= this.generation) return Infinity;
    const later = this.entries.filter((one) => one.generation > generation && one.conversation === conversation);
    return Math.min(...later.map(({ lastNumber }) => lastNumber));
  }
  clamp({ conversation, seq, generation }: Position): number {
    return Math.min(seq, this.lastValid(conversation, generation));
  }
  // Repeats `read` if a restore happened meanwhile, because its result may then contain lost events.
  async read<Value>(read: () => Promise<Value>): Promise<Value> {
    for (;;) {
      const { generation } = this;
      const value = await read();
      if (generation === this.generation) return value;
    }
  }
}

// Turns a reply to or an edit of a lost message into a plain message, as the core does. Returns true if it did.
export function detachFromLost(payload: Payload, lastNumber: number): boolean {
  const { about } = payload;
  if (!about || about.seq <= lastNumber || ![About_Kind.REPLY, About_Kind.EDIT].includes(about.kind)) return false;
  delete payload.about;
  return true;
}
