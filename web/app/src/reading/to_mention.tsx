// The button that steps through the unread mentions of the user, oldest first.
//
// A jump leaves the messages unread, so the conversation's count still includes the mentions that the user has visited.
import './floating.css';

import type { Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { isErased } from '../message_lookup.js';
import { attempt, tell } from '../results/report.js';
import { listVersion } from '../session.js';
import type { Timeline } from '../timeline.js';
import { IconButton } from '../views/icon.js';
import { readingTexts } from './texts.js';

const pageMessages = 200;

async function findMention(
  { conversation }: Timeline,
  after: number,
  isWanted: () => boolean,
): Promise<Message | undefined> {
  for (let at: number | undefined = after; at !== undefined && isWanted();) {
    const page: Message[] = await conversation.history({ after: at, limit: pageMessages, reactions: false });
    const found = page.find((message) => message.mentionsMe && !isErased(message));
    if (found) return found;
    at = page[pageMessages - 1]?.number;
  }
  return undefined;
}

export function ToMention({
  timeline,
  isFarFromEnd,
}: {
  timeline: Timeline;
  isFarFromEnd: boolean;
}): JSX.Element | null {
  void listVersion.value;
  const { conversation, read } = timeline;
  const count = conversation.isRequest ? 0 : conversation.unreadMentions;
  const [visited, setVisited] = useState<number[]>([]); // message numbers, ascending
  const [exhaustedCount, setExhaustedCount] = useState(0); // the count at which only deleted mentions were left
  const lastSearch = useRef(0);
  useEffect(() => () => void lastSearch.current++, [timeline.target.value]); // Going elsewhere cancels the search.
  useEffect(() => {
    setExhaustedCount(0);
    if (count === 0) setVisited([]);
  }, [count]);

  const pending = visited.filter((number) => number > read.seenUpTo);
  const jump = async (): Promise<void> => {
    const search = ++lastSearch.current;
    const isWanted = (): boolean => search === lastSearch.current;
    const number = (await findMention(timeline, pending.at(-1) ?? read.seenUpTo, isWanted))?.number;
    if (!isWanted()) return;
    if (number === undefined) {
      setExhaustedCount(count);
      return tell(readingTexts().noMoreMentions);
    }
    await timeline.goTo(number);
    setVisited([...pending, number]);
  };
  const hasUnseen = isFarFromEnd || read.bypassed.value !== undefined;
  if (!hasUnseen || count <= pending.length || count === exhaustedCount) return null;
  return <IconButton icon="at" class="to-mention" label={readingTexts().toMention} onClick={() => attempt(jump())} />;
}
