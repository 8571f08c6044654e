// Chooses whose presence and typing the page subscribes to. The server reports typing, also in a group, only for the
// at most 64 users that a device watches.
import type { Conversation, Group, Person } from '@chasqui/client';

const watchedMax = 64;
const openGroupShare = 40; // A large open group leaves the other places to the chat list.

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
  const add = (people: (Person | undefined)[]): void => {
    // A bot's typing arrives without a subscription.
    for (const person of people)
      if (person && person !== me && !person.isBot && chosen.size < watchedMax) chosen.add(person);
  };
  if (opened?.other && opened.other !== me) chosen.add(opened.other);
  const inOpened = opened ? likelyWriters(opened) : [];
  const top = listed.slice(0, watchedMax);
  add(inOpened.slice(0, openGroupShare));
  add(top.map(({ other, last }) => other ?? last?.from));
  add(inOpened);
  for (const chat of top) if (chosen.size < watchedMax) add(likelyWriters(chat));
  return [...chosen];
}
