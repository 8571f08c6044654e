// The Person objects of one Account. Each user has one, which is updated in place from the stored profile.
import type { Operations } from '../device/news.js';
import { unknownProfile, type Person, type Profile } from './person.js';
import { within } from '../base/within.js';

const fetchWaitMs = 2_000;

export class People {
  readonly #all = new Map<bigint, Person>();
  readonly #stored: (user: bigint) => Profile | undefined;
  readonly #fetch: Operations['person'];
  readonly #nickname: (user: bigint) => string | undefined;

  constructor(
    stored: (user: bigint) => Profile | undefined,
    fetch: Operations['person'],
    nickname: (user: bigint) => string | undefined,
  ) {
    this.#stored = stored;
    this.#fetch = fetch;
    this.#nickname = nickname;
  }

  get(user: bigint): Person {
    let person = this.#all.get(user);
    if (!person) {
      this.#all.set(user, (person = { id: String(user), ...unknownProfile(user) }));
      this.update(user);
      this.updateNickname(user);
    }
    return person;
  }
  // Copies the stored profile to the user's Person, if there is one. Returns true if that changes its status.
  update(user: bigint): boolean {
    const person: { status?: Person['status'] } | undefined = this.#all.get(user);
    const profile = this.#stored(user);
    if (!person || !profile) return false;
    const { handle, name, isBot, isGuest, status } = profile;
    const hasChanged = person.status !== status;
    if (!status) delete person.status;
    Object.assign(person, { handle, name }, isBot && { isBot }, isGuest && { isGuest }, status && { status });
    return hasChanged;
  }
  updateNickname(user: bigint): void {
    const person: { nickname?: string } = this.#all.get(user) ?? {};
    const nickname = this.#nickname(user);
    if (nickname === undefined) delete person.nickname;
    else person.nickname = nickname;
  }
  // Fetches the unknown names. Without a connection, it resolves after a short wait and they follow later.
  async learn(users: bigint[]): Promise<void> {
    const isUnknown = (user: bigint): boolean => user !== 0n && this.get(user).handle.startsWith('#');
    const unknown = [...new Set(users)].filter(isUnknown);
    if (unknown.length === 0) return;
    const all = unknown.map(async (user) => {
      const person = await this.#fetch(user);
      if (isUnknown(user)) Object.assign(this.get(user), person); // A tab of an older version reports no facts.
    });
    await within(fetchWaitMs, Promise.allSettled(all));
  }
}
