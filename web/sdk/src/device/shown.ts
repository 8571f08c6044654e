// Up to where the application has been shown events: from then on the journal need not have them, but the archive must.
//
// Where there is one, what is shown within a moment is told together: each time costs a write to the disk, and a device
// that comes new has thousands.
import type { Archive } from '../storage/archive.js';

const pauseMs = 100;

export class ShownMarks {
  readonly #archive: Archive | undefined;
  readonly #tell: (conversation: string, seq: number) => void;
  readonly #waiting = new Map<string, number>();
  #telling: Promise<void> | undefined;

  constructor(archive: Archive | undefined, tell: (conversation: string, seq: number) => void) {
    this.#archive = archive;
    this.#tell = tell;
  }

  mark(conversation: string, seq: number): void {
    if (!this.#archive) {
      this.#tell(conversation, seq);
      return;
    }
    this.#waiting.set(conversation, Math.max(seq, this.#waiting.get(conversation) ?? 0));
    this.#telling ??= this.#tellSoon(this.#archive);
  }
  rewind(conversation: string, last: number): void {
    if ((this.#waiting.get(conversation) ?? 0) > last) this.#waiting.set(conversation, last);
  }
  async #tellSoon(archive: Archive): Promise<void> {
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
    await archive.settled();
    this.#telling = undefined;
    for (const [conversation, seq] of this.#waiting) this.#tell(conversation, seq);
    this.#waiting.clear();
  }
  async settled(): Promise<void> {
    await this.#telling;
    await this.#archive?.settled();
  }
}
