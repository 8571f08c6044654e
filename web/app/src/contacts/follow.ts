// Keeps people's labels current, in the page and for the service worker.
import type { Account, Person } from '@chasqui/client';
import { effect } from '@preact/signals';

import { inBackground } from '../in_background.js';
import { nameOf } from '../people.js';
import { notifies, reloadPreferences, showsPreviews } from '../push/preferences.js';
import { load, save, withNotificationLock } from '../push/store.js';
import { connection, listVersion, raiseList } from '../session.js';
import { circle, groupsOf, invalidateMembers, lacksName, membersOf, nicknamed } from './circle.js';
import type { KnownSender } from './push_sender.js';

const lookupsMax = 100; // per page load; opening a group fetches the rest of its names
const sendersMax = 5_000;

// The members of a group have their usernames shown until all names are known, so small groups are fetched in advance.
function learnNames(account: Account): () => void {
  const requested = new Set<Person>();
  return effect(() => {
    void circle.value;
    if (!connection.value.isSynced) return;
    for (const people of [nicknamed(account), ...groupsOf(account).map(membersOf)]) {
      const unknown = people.filter((person) => lacksName(person) && !requested.has(person));
      if (unknown.length === 0 || requested.size + unknown.length > lookupsMax) continue;
      for (const person of unknown) requested.add(person);
      inBackground(account.learn(unknown.map(({ id }) => BigInt(id))));
    }
  });
}

// A guest is left to the server's text, which marks guests.
function knownSenders(): KnownSender[] {
  return [...circle.value.familiar]
    .filter(({ isGuest, nickname }) => !isGuest || nickname)
    .slice(0, sendersMax)
    .map((person) => ({
      handle: person.handle,
      label: nameOf(person),
      ...(!person.nickname && { name: person.name }),
    }));
}

function informWorker(): () => void {
  return effect(() => {
    const senders = notifies.value && showsPreviews.value ? knownSenders() : [];
    let isCurrent = true;
    const store = async (): Promise<void> => {
      if (isCurrent) reloadPreferences(); // Another tab may have logged out, which runs this effect again.
      if (isCurrent && (senders.length > 0 || (await load('senders'))?.length)) await save('senders', senders);
    };
    inBackground(withNotificationLock(store));
    return () => void (isCurrent = false);
  });
}

// Returns the function that stops following.
export function followNames(account: Account): () => void {
  const stops = [
    account.on('setting', raiseList),
    account.on('groupInfo', invalidateMembers),
    account.on('connection', invalidateMembers), // A tab that takes over the device reads the groups without an event.
    account.on('fact', ({ value }) => {
      if (value instanceof Object && 'handle' in value) invalidateMembers(); // The fact is a profile.
    }),
    // The alert of a chat's first message needs the label sooner than raiseList() would provide it.
    account.on('message', ({ conversation: { other, isRequest, isBlocked } }) => {
      if (other && !isRequest && !isBlocked && !circle.peek().familiar.has(other)) listVersion.value++;
    }),
    learnNames(account),
    informWorker(),
  ];
  return () => stops.forEach((stop) => stop());
}
