// Pictures of people and groups: kept by the browser, and fetched once per page load and change, a few at a time.
import type { Fact, Group, Person, Profile } from '@chasqui/client';
import { signal, type Signal } from '@preact/signals';

import { cacheWriter, eraseCached, readCached } from './media/cache.js';
import { avatarOf, decodeImage } from './media/canvas.js';
import { onReconnect, retryDelayMs } from './media/retry.js';
import { account, connection, session } from './session.js';

type Face = Signal<string | undefined>; // an address for <img>

interface Wanted {
  key: string; // under which the browser keeps it
  ask: () => Promise<Uint8Array | Blob>; // without bytes: there is none
  retries?: number;
}

const faces = new Map<string, Face>();
const pictureIds = new Map<Person, string>(); // as of the last render
const wanted: Wanted[] = [];
const wantedMax = 50; // who scrolls fast wants the last ones
const failed = new Set<Wanted>(); // at most one per entry of `faces`
let asking = 0;
const askingMax = 2;

function put(key: string, picture: Uint8Array | Blob): void {
  const face: Face = faces.get(key) ?? signal(undefined);
  faces.set(key, face);
  const blob = picture instanceof Blob ? picture : new Blob([picture as Uint8Array<ArrayBuffer>]);
  if (face.value) URL.revokeObjectURL(face.value);
  face.value = blob.size > 0 ? URL.createObjectURL(blob) : undefined;
}

function find(want: Wanted, mayChange: boolean): Face {
  const known = faces.get(want.key);
  if (known) return known;
  const face: Face = signal(undefined);
  faces.set(want.key, face);
  const look = async (): Promise<void> => {
    const kept = await readCached(want.key);
    if (kept) put(want.key, kept);
    if (kept && !mayChange) return;
    enqueue(want);
  };
  void look();
  return face;
}

function enqueue(want: Wanted): void {
  wanted.push(want);
  if (wanted.length > wantedMax) faces.delete(wanted.shift()?.key ?? '');
  void askNext();
}

function retryLater(want: Wanted): void {
  const { retries = 0 } = want;
  const delayMs = retryDelayMs(retries);
  failed.add(want);
  if (delayMs === undefined) return;
  setTimeout(() => {
    if (failed.delete(want)) enqueue({ ...want, retries: retries + 1 });
  }, delayMs);
}
onReconnect(() => {
  for (const want of failed) enqueue({ ...want, retries: 0 });
  failed.clear();
});

// The next account may not be allowed to see the same pictures.
session.subscribe(({ state }) => {
  if (state === 'in') return;
  for (const face of faces.values()) URL.revokeObjectURL(face.peek() ?? '');
  faces.clear();
  pictureIds.clear();
  failed.clear();
  wanted.length = 0;
});

async function askNext(): Promise<void> {
  const next = connection.value.isOnline && asking < askingMax ? wanted.pop() : undefined;
  if (!next) return;
  asking++;
  await refresh(next).catch(() => {
    if (faces.has(next.key)) retryLater(next);
  });
  asking--;
  void askNext();
}
connection.subscribe(() => void askNext());

async function refresh({ key, ask }: Wanted): Promise<void> {
  const write = cacheWriter();
  const picture = await ask();
  if (session.peek().state !== 'in') return;
  put(key, picture);
  if (faces.get(key)?.value) await write(key, new Blob([picture as BlobPart]));
  else await eraseCached(key);
}

const ofPerson = (person: Person): Wanted => ({
  key: `/faces/${person.id}`,
  async ask() {
    try {
      return (await account().profile(person)).picture;
    } catch (error) {
      if (person.status === 'deleted') return new Uint8Array();
      throw error;
    }
  },
});

export function profileOf(person: Person): Fact<Profile> | undefined {
  const current = session.peek();
  return current.state === 'in' ? current.account.facts.profile(person) : undefined;
}
export function faceOf(person: Person): Face {
  const id = profileOf(person)?.value?.pictureId;
  if (id !== undefined) {
    if ((pictureIds.get(person) ?? id) !== id) enqueue(ofPerson(person));
    pictureIds.set(person, id);
  }
  return find(ofPerson(person), true);
}
export function refreshFace(person: Person): Promise<void> {
  return refresh(ofPerson(person));
}
export function showFace(person: Person, picture: Blob): void {
  put(ofPerson(person).key, picture);
}

// What members have set may be large: a small one is kept.
export function faceOfGroup(group: Group): string | undefined {
  if (!group.pictureId) return undefined;
  const ask = async (): Promise<Blob> => {
    const original = new Blob([(await group.picture()) as Uint8Array<ArrayBuffer>]);
    const frame = await decodeImage(original);
    return frame ? (avatarOf(frame) ?? original) : new Blob();
  };
  return find({ key: `/faces/${group.pictureId}`, ask }, false).value;
}
