// Limits the profile lookups in flight. The client core refuses requests beyond its own limit, so the members of a
// large group would otherwise stay nameless, and other requests would fail meanwhile.
import type { Profile } from './person.js';

const runningMax = 16;
const waitingMax = 8_192; // Beyond this, the oldest is dropped, and is requested again when it is next needed.

type Result = Profile | undefined;

interface Waiting {
  done: Promise<Result>;
  resolve: (result: Result) => void;
}

export class LookupQueue {
  readonly #lookUp: (user: bigint) => Promise<Result>;
  readonly #waiting = new Map<bigint, Waiting>();
  readonly #running = new Map<bigint, Promise<Result>>();

  constructor(lookUp: (user: bigint) => Promise<Result>) {
    this.#lookUp = lookUp;
  }

  // Resolves with undefined if the lookup fails or is dropped. The latest goes first, so that the sender of a new
  // message does not wait for a whole group.
  run(user: bigint): Promise<Result> {
    const running = this.#running.get(user);
    if (running) return running;
    let resolve: Waiting['resolve'] = () => undefined;
    const waiting = this.#waiting.get(user) ?? { done: new Promise<Result>((done) => (resolve = done)), resolve };
    this.#waiting.delete(user);
    this.#waiting.set(user, waiting);
    for (const [oldest, dropped] of this.#waiting) {
      if (this.#waiting.size <= waitingMax) break;
      this.#waiting.delete(oldest);
      dropped.resolve(undefined);
    }
    this.#startNext();
    return waiting.done;
  }

  #startNext(): void {
    const next = this.#running.size < runningMax ? [...this.#waiting].pop() : undefined;
    if (!next) return;
    const [user, { done, resolve }] = next;
    this.#waiting.delete(user);
    this.#running.set(user, done);
    const finish = (result: Result): void => {
      this.#running.delete(user);
      resolve(result);
      this.#startNext();
    };
    this.#lookUp(user).then(finish, () => finish(undefined));
  }
}
