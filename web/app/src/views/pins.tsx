// The bar with a chat's pinned messages. Each click goes to the shown message, and then shows the next one.
import type { Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { useFact, watchFact } from '../facts.js';
import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { findMessage, isErased } from '../message_lookup.js';
import { plainText } from '../plain_text.js';
import { attempt } from '../results/report.js';
import { connection } from '../session.js';
import type { Timeline } from '../timeline.js';
import { useMessage, watch } from '../watch.js';
import { Icon } from './icon.js';

const checkSeconds = 600; // The chat's events keep the fact current in between.

export function isPinned({ conversation, number = 0 }: Message): boolean {
  return watchFact(conversation.account.facts.chat(conversation))?.pins.includes(number) ?? false;
}

export function Pins({ timeline }: { timeline: Timeline }): JSX.Element | null {
  const t = texts.value;
  const { conversation } = timeline;
  const numbers = useFact(conversation.account.facts.chat(conversation), checkSeconds)?.pins ?? [];
  const [loaded, setLoaded] = useState<Message[]>([]);
  const [clicks, setClicks] = useState(0);
  useEffect(() => setClicks(0), [numbers.join()]);
  useEffect(() => {
    const add = (message: Message | undefined): void =>
      setLoaded((all) => [...all.filter((one) => one !== message && isPinned(one)), ...(message ? [message] : [])]);
    for (const number of numbers) inBackground(findMessage(conversation, number).then(add));
  }, [numbers.join(), connection.value.isSynced]);
  loaded.forEach(watch);
  const messages = numbers.flatMap((number) => loaded.find((one) => one.number === number && !isErased(one)) ?? []);
  const shown = messages.at(-1 - (clicks % messages.length));
  useMessage(shown);
  if (!shown) return null;
  return (
    <button
      type="button"
      class="pins"
      aria-label={`${t.pinned}: ${plainText(shown, t)}`}
      onClick={() => {
        attempt(timeline.goTo(shown.number ?? 'end'));
        setClicks(clicks + 1);
      }}
    >
      <Icon name="pin" />
      <span dir="auto">{plainText(shown, t)}</span>
    </button>
  );
}
