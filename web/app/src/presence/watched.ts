// Chooses whose presence and typing the page subscribes to. The server reports typing, also in a group, only for the
// at most 64 users that a device watches.
import type { Conversation, Group, Person } from '@chasqui/client';

const watchedMax = 64;
const listShare = 16; // Each subscription costs the server memory and reads, so the chat list gets about one screen.

// The members of a group who wrote last come first.
function likelyWriters(conversation: Conversation): Person[] {
  if (conversation.other) return [conversation.other];
  const members = new Set((conversation as Group).knownInfo?.members.map(({ person }) => person));
  const newestFirst = [...conversation.messages].sort(([a], [b]) => b - a).map(([, { from }]) => from);
  return [...new Set([...newestFirst.filter((person) => members.has(person)), ...members])];
}

// `listed` is the chat list, from the top. The most important person comes first.
export function chooseWatched(me: Person, opened: Conversation | undefined, listed: Conversation[]): Person[] {
  const chosen = new Set<Person>();
  const add = (people: (Person | undefined)[], sizeMax: number): void => {
    // A bot's typing arrives without a subscription.
    for (const person of people)
      if (person && person !== me && !person.isBot && chosen.size < sizeMax) chosen.add(person);
  };
  if (opened?.other && opened.other !== me) chosen.add(opened.other);
  if (opened) add(likelyWriters(opened), watchedMax - listShare);
  const sizeMax = chosen.size + listShare;
  const top = listed.slice(0, listShare);
  const latest = top.map(({ other, last }) => other ?? last?.from);
  add(latest, sizeMax);
  for (const chat of top) if (chosen.size < sizeMax) add(likelyWriters(chat), sizeMax);
  return [...chosen];
}
