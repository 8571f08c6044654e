// Collects the people whom the user knows. Names are compared across all chats, so a person has one label everywhere.
import type { Account, Group, Person } from '@chasqui/client';
import { computed } from '@preact/signals';

import { texts } from '../i18n.js';
import { appName } from '../push/display.js';
import { listVersion, raiseList, session } from '../session.js';
import { fingerprintOf, isNamed, labelsAmong, type Circle } from './label.js';
import { labelRule } from './labels.js';

export function groupsOf({ conversations }: Account): Group[] {
  return conversations.filter((one): one is Group => one.isGroup && (one as Group).isMember);
}

export function membersOf({ knownInfo }: Group): Person[] {
  return knownInfo?.members.map(({ person }) => person) ?? [];
}

export function lacksName(person: Person): boolean {
  return !isNamed(person) && person.status !== 'deleted';
}

export function nicknamed(account: Account): Person[] {
  return account.settings.filter(({ name }) => name === 'nickname').map(({ key }) => account.person(BigInt(key)));
}

// Message requests and invitations are left out, so that a stranger cannot change anybody else's label.
function contactsOf(account: Account): Person[] {
  const chats = account.conversations.filter((chat) => !chat.isRequest && !chat.isBlocked && chat.lastActivity);
  return [account.me, ...nicknamed(account), ...chats.flatMap(({ other }) => other ?? [])];
}

// This visits every member of every group, which is too slow to do for each message.
function collect(contacts: Person[], groups: Group[], titles: string[]): Circle {
  const familiar = new Set(contacts);
  const others = new Set<Person>();
  for (const group of groups) {
    const members = membersOf(group);
    // While one name is unknown, any member could have copied it.
    const target = members.some(lacksName) ? others : familiar;
    for (const member of members) target.add(member);
    for (const { from } of group.messages.values()) others.add(from); // includes former members
  }
  for (const person of familiar) others.delete(person);
  return { familiar, others, titles };
}

function hasAllSenders({ familiar, others }: Circle, groups: Group[]): boolean {
  for (const { messages } of groups)
    for (const { from } of messages.values()) if (!familiar.has(from) && !others.has(from)) return false;
  return true;
}

let membersVersion = 0;
let last: { account: Account; inputs: string; fingerprint: string; circle: Circle } | undefined;

// Call this when a group's members or their names may have changed.
export function invalidateMembers(): void {
  membersVersion++;
  raiseList();
}

// The value stays the same object until a person or a name changes, so an ordinary message renders no label again.
export const circle = computed((): Circle => {
  const current = session.value;
  if (current.state !== 'in') {
    last = undefined;
    return { familiar: new Set(), others: new Set(), titles: [] };
  }
  void listVersion.value;
  const { account } = current;
  const t = texts.value;
  const [contacts, groups] = [contactsOf(account), groupsOf(account)];
  const titles = [appName, t.you, t.notesToSelf, t.serverAdministration, ...groups.map(({ name }) => name)];
  const inputs = JSON.stringify([membersVersion, contacts.map(fingerprintOf), groups.map(({ id }) => id), titles]);
  if (last?.account !== account) last = undefined;
  if (last?.inputs === inputs && hasAllSenders(last.circle, groups)) return last.circle;
  const next = collect(contacts, groups, titles);
  const parts = [[...next.familiar].map(fingerprintOf), [...next.others].map(fingerprintOf), next.titles];
  const fingerprint = JSON.stringify(parts);
  last = { account, inputs, fingerprint, circle: last?.fingerprint === fingerprint ? last.circle : next };
  return last.circle;
});

labelRule.value = computed(() => labelsAmong(circle.value));
