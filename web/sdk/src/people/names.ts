// Resolves usernames and user IDs. The results are the facts "profile/ID", because lookups by username are rationed,
// and names are also needed offline.
import { pictureId } from '../chat/contents.js';
import type { Core } from '../device/core.js';
import { asError, ChasquiError } from '../base/error.js';
import type { FactStore } from '../accounts/fact_store.js';
import type { Profile as ProfileFrame } from '../gen/proto/client_pb.js';
import { LookupQueue } from './lookup_queue.js';
import { unknownProfile, type Person, type Profile } from './person.js';
import type { Login, Store } from '../platform.js';

const prefix = 'profile/';

// Texts are full of what looks like a name: 30 of them are looked up at once, then one in ten minutes.
const lookUpCostsMs = 600_000;
const lookUpsSpanMs = 30 * lookUpCostsMs;
const nobodyFreshMs = 600_000;
const guestNameMsMax = 10_000;

// Waits for a connection, and retries temporary failures.
type LookUp = (who: { handle?: string; user?: bigint; picture?: boolean }) => Promise<ProfileFrame>;

function keyOf(user: bigint | string): string {
  return prefix + String(user);
}
function profileOf({ handle, name, isBot, isGuest, isSuspended, pictureHash }: ProfileFrame): Profile {
  const optional = {
    ...(isBot && { isBot }),
    ...(isGuest && { isGuest }),
    ...(isSuspended && { status: 'suspended' as const }),
  };
  return { handle, name, pictureId: pictureId(pictureHash), ...optional };
}

export class Names {
  readonly #core: Core;
  readonly #facts: FactStore;
  readonly #me: Pick<Login, 'user' | 'handle' | 'guestMode'>;
  readonly #lookUp: LookUp;
  readonly #nobodies = new Map<string, number>(); // since when
  readonly #asked = new Map<string, Promise<bigint>>();
  // A profile may arrive by another route while its lookup waits. After a failure, the fact has the error.
  readonly #unnamed = new LookupQueue(async (user) =>
    this.#isUnnamed(user) ? this.#facts.read<Profile>(keyOf(user)) : undefined,
  );
  #spentUntilMs = 0;

  constructor(core: Core, facts: FactStore, me: Pick<Login, 'user' | 'handle' | 'guestMode'>, lookUp: LookUp) {
    this.#core = core;
    this.#facts = facts;
    this.#me = me;
    this.#lookUp = lookUp;
  }

  // Moves the names that older versions have stored into the facts.
  async migrate(store: Store): Promise<void> {
    const text = await store.note('names');
    if (text === undefined || text === '{}') return;
    try {
      for (const [id, known] of Object.entries(JSON.parse(text) as Record<string, string | string[]>)) {
        const [handle = '', name = '', kind] = typeof known === 'string' ? [known] : known;
        this.meet({ id, handle, name, ...(kind === 'bot' && { isBot: true }) });
      }
      await this.#facts.save();
      await store.saveNote('names', '{}');
    } catch {
      // The next run tries again, and a missing name is fetched.
    }
  }

  // Stores a user of the directory, which reports no pictures.
  meet({ id, ...person }: Person): void {
    this.#facts.set(keyOf(id), { ...this.#facts.get<Profile>(keyOf(id)), ...person });
  }
  // Stores what the response to a message or to a change has revealed.
  update(user: bigint, change: Partial<Profile>): void {
    const profile = { ...this.stored(user), ...change };
    this.#facts.set(keyOf(user), profile);
    if (profile.handle.startsWith('#')) this.#facts.renew(keyOf(user));
  }
  // A restored server may have lost this account, in which case its username can be registered again.
  forget(user: bigint): void {
    this.#facts.invalidate(keyOf(user));
    this.#facts.set(keyOf(user), undefined);
  }
  // The response to a deletion or a retry omits the status, so only the profile can clear one.
  onAccepted(recipient: bigint, isSuspended: boolean): void {
    if (isSuspended) this.update(recipient, { status: 'suspended' });
    else if (this.stored(recipient).status) this.#facts.renew(keyOf(recipient));
  }
  // A confined guest cannot distinguish a deleted user from an outsider, who may join a conversation later.
  // An application renames its guests when they visit, so a message is the likely sign of a new name.
  onReceived(sender: bigint): void {
    const { status, isGuest } = this.stored(sender);
    if (this.#me.guestMode && status === 'deleted') this.#facts.renew(keyOf(sender));
    else if (isGuest && String(sender) !== this.#me.user) this.#facts.revalidateOnce(keyOf(sender), guestNameMsMax);
  }

  // Returns the stored profile, or a stand-in.
  stored(user: bigint): Profile {
    const own = String(user) === this.#me.user && { handle: this.#me.handle };
    return this.#facts.get<Profile>(keyOf(user)) ?? { ...unknownProfile(user), ...own };
  }
  all(): { id: string; name: string }[] {
    const profiles = this.#facts.all.filter(({ key, value }) => key.startsWith(prefix) && value !== undefined);
    return profiles.map(({ key, value }) => ({ id: key.slice(prefix.length), name: (value as Profile).name }));
  }
  // After a restore, two stored profiles may have the same username. The newer one counts.
  known(handle: string): bigint | undefined {
    if (handle === this.#me.handle) return BigInt(this.#me.user);
    const found = this.#facts.all.findLast(({ value }) => (value as Profile | undefined)?.handle === handle);
    return found?.key.startsWith(prefix) ? BigInt(found.key.slice(prefix.length)) : undefined;
  }

  // Of a handle as typed. NOT_FOUND: nobody is called so. Waits for the server if it is not known here.
  user(typed: string): Promise<bigint> {
    const handle = this.#core.foldHandle(typed);
    if (handle === undefined) return Promise.reject(new ChasquiError('NOT_FOUND', `invalid username "${typed}"`));
    const known = this.known(handle);
    if (known !== undefined) return Promise.resolve(known);
    let asked = this.#asked.get(handle);
    if (!asked) {
      asked = this.#lookUpHandle(handle).finally(() => this.#asked.delete(handle));
      this.#asked.set(handle, asked);
    }
    return asked;
  }
  async #lookUpHandle(handle: string): Promise<bigint> {
    const frame = await this.#lookUp({ handle }).catch((error: unknown) => {
      if (asError(error).code === 'NOT_FOUND') this.#rememberNobody(handle);
      throw error;
    });
    await this.#facts.read(keyOf(frame.user), Promise.resolve(profileOf(frame)));
    return frame.user;
  }

  // Fetches the profile if the username is unknown. The handle is "#ID" if the server does not report it.
  async person(user: bigint): Promise<Omit<Person, 'id'>> {
    const fetched = this.#isUnnamed(user) ? await this.#unnamed.run(user) : undefined;
    const { handle, name, isBot, isGuest } = fetched ?? this.stored(user);
    return { handle, name, ...(isBot && { isBot }), ...(isGuest && { isGuest }) };
  }
  #isUnnamed(user: bigint): boolean {
    return this.stored(user).handle.startsWith('#');
  }
  // Reads and stores the profile, with the bytes of its picture.
  async withPicture(user: bigint): Promise<Profile & { picture: Uint8Array }> {
    const frame = this.#lookUp({ user, picture: true });
    await this.#facts.read(keyOf(user), this.fetch(user, frame));
    return { ...profileOf(await frame), picture: (await frame).picture };
  }
  // A deleted user keeps the last known names, so that old messages still have a sender.
  async fetch(user: bigint, frame = this.#lookUp({ user })): Promise<Profile> {
    try {
      return profileOf(await frame);
    } catch (error) {
      if (asError(error).code !== 'NOT_FOUND') throw error;
      if (this.#me.guestMode === 'confined' && this.#isUnnamed(user)) throw error;
      return { ...this.stored(user), pictureId: '', status: 'deleted' };
    }
  }

  #rememberNobody(handle: string): void {
    if (this.#nobodies.size >= 1_000) this.#nobodies.clear();
    this.#nobodies.set(handle, Date.now());
  }

  // Whom a text names. Each place has all the handles that it may mean, the longest first; `members`: who may be meant,
  // undefined: anybody.
  async named(
    places: { handles: string[] }[],
    members: ReadonlySet<bigint> | undefined,
    most: number,
  ): Promise<bigint[]> {
    const found = new Set<bigint>();
    const isThere = (user: bigint | undefined): user is bigint => user !== undefined && (members?.has(user) ?? true);
    for (const { handles } of places) {
      if (found.size >= most) break;
      let user = members && handles.map((handle) => this.known(handle)).find(isThere);
      for (const handle of user === undefined ? handles : []) {
        user =
          this.known(handle) ?? (this.#mayLookUp(handle) ? await this.user(handle).catch(() => undefined) : undefined);
        if (isThere(user)) break;
        user = undefined;
      }
      if (user !== undefined) found.add(user);
    }
    return [...found];
  }
  // True if the text has "@everyone", but only as the handle of one of `users`.
  isEveryoneAmong(places: { handles: string[] }[], users: bigint[]): boolean {
    const isNamed = (handle: string): boolean => users.includes(this.known(handle) ?? 0n);
    const candidates = places.filter(({ handles }) => handles.includes('everyone'));
    return candidates.length > 0 && candidates.every(({ handles }) => handles.some(isNamed));
  }
  #mayLookUp(handle: string): boolean {
    const now = Date.now();
    if (now - (this.#nobodies.get(handle) ?? 0) < nobodyFreshMs) return false;
    const from = Math.max(this.#spentUntilMs, now);
    if (from + lookUpCostsMs > now + lookUpsSpanMs) return false;
    this.#spentUntilMs = from + lookUpCostsMs;
    return true;
  }
}
