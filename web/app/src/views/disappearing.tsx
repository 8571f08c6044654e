// A chat's timer for disappearing messages, as the server has it. A change is marked as pending until it is accepted.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';

import { useFact } from '../facts.js';
import { may } from '../groups/rights.js';
import { texts } from '../i18n.js';
import { useAction } from '../results/action.js';
import { StoredSetting } from '../results/change.js';
import { pending } from '../results/state.js';
import { resultTexts } from '../results/texts.js';
import { raiseList, unsent } from '../session.js';
import { dropShown, showSent } from '../timeline.js';

const day = 86_400;
const timers = [0, 3_600, day, 7 * day, 90 * day];

// The SDK's queue has the changes of all tabs, also after a reload.
function watchWantedSeconds(conversation: Conversation): number | undefined {
  void pending.value;
  return unsent(conversation)
    .flatMap(({ content }) => (content.kind === 'timer' ? [content.seconds] : []))
    .at(-1);
}

async function setTimer(conversation: Conversation, seconds: number): Promise<void> {
  const message = conversation.setTimer(seconds);
  showSent(message);
  raiseList();
  try {
    await message.until('accepted');
  } catch (error) {
    dropShown(message);
    throw error;
  }
}

export function Disappearing({ conversation }: { conversation: Conversation }): JSX.Element {
  const t = texts.value;
  const action = useAction();
  const stored = useFact(conversation.account.facts.chat(conversation))?.timerSeconds;
  const wanted = watchWantedSeconds(conversation);
  const seconds = wanted ?? stored;
  const all = seconds === undefined || timers.includes(seconds) ? timers : [...timers, seconds].sort((a, b) => a - b);
  const { unknown } = resultTexts();
  return (
    <StoredSetting label={t.disappearing} action={{ ...action, isPending: wanted !== undefined }}>
      {may(conversation, 'setTimer') ? (
        <select
          value={seconds ?? ''}
          onChange={({ currentTarget }) => action.run(setTimer(conversation, Number(currentTarget.value)))}
        >
          {seconds === undefined && (
            <option value="" disabled>
              {unknown}
            </option>
          )}
          {all.map((one) => (
            <option key={one} value={one}>
              {t.after(one)}
            </option>
          ))}
        </select>
      ) : (
        <span class="value">{seconds === undefined ? unknown : t.after(seconds)}</span>
      )}
    </StoredSetting>
  );
}
