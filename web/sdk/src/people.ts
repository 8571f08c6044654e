// The Person objects of one Account. Each user has one, which is updated in place when the names are fetched.
import type { Operations } from './news.js';
import type { Person } from './person.js';
import { within } from './within.js';

const fetchWaitMs = 2_000;

export class People {
  readonly #all = new Map<bigint, Person>();
  readonly #fetch: Operations['person'];

  constructor(fetch: Operations['person']) {
    this.#fetch = fetch;
  }

  get(user: bigint): Person {
    let person = this.#all.get(user);
    if (!person) this.#all.set(user, (person = { id: String(user), handle: `#${String(user)}`, name: '' }));
    return person;
  }
  // Returns whether it has changed.
  setStatus(user: bigint, status: Person['status']): boolean {
    const person: { status?: Person['status'] } = this.get(user);
    if (person.status === status) return false;
    if (status) person.status = status;
    else delete person.status;
    return true;
  }
  // Fetches the unknown names. Without a connection, it resolves after a short wait and they follow later.
  async learn(users: bigint[]): Promise<void> {
    const unknown = [...new Set(users)].filter((user) => user !== 0n && this.get(user).handle.startsWith('#'));
    if (unknown.length === 0) return;
    const all = unknown.map(async (user) => Object.assign(this.get(user), await this.#fetch(user)));
    await within(fetchWaitMs, Promise.allSettled(all));
  }
}
