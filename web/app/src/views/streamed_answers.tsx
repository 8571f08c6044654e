// The answers that bots are streaming into the open chat. Each looks like the message that will replace it.
import type { Message, Person } from '@chasqui/client';
import type { JSX } from 'preact';

import { texts } from '../i18n.js';
import type { Timeline } from '../timeline.js';
import { Face, Name, senderClass } from './avatar.js';
import { RichText } from './rich_text.js';

interface Props {
  timeline: Timeline;
  continues: (last: Message | undefined, from: Person) => boolean; // whether both belong to one run of bubbles
}

export function StreamedAnswers({ timeline, continues }: Props): JSX.Element | null {
  const { isWriting } = texts.value;
  const { isGroup } = timeline.conversation;
  if (timeline.hasNewer.value || timeline.isLoading.value) return null;
  return (
    <>
      {[...timeline.streams.value].map(([person, text], i) => {
        const isFirst = i > 0 || !continues(timeline.messages.value.at(-1), person);
        return (
          <li key={person.id} class="streamed">
            <div class={`line ${isFirst ? 'is-first' : ''}`}>
              {isGroup && <span class="line-face">{isFirst && <Face person={person} size="small" />}</span>}
              {/* It is inert because a link in it may be incomplete. */}
              <div
                class="bubble is-text has-inline-time"
                style={{ '--foot-text': JSON.stringify(isWriting), '--foot-icons': '0' }}
                inert
              >
                {isGroup && isFirst && (
                  <header class={`bubble-from ${senderClass(person)}`}>
                    <Name person={person} />
                  </header>
                )}
                {text && <RichText text={text} />}
                <footer class="bubble-foot">{isWriting}</footer>
              </div>
            </div>
          </li>
        );
      })}
    </>
  );
}
