// A question with answers to choose from, and how many have chosen each.
import type { Message, Poll as PollContent } from '@chasqui/client';
import type { JSX } from 'preact';

import { maySendHere } from '../groups/rights.js';
import { texts } from '../i18n.js';
import { queuedChoice, votesOf } from '../message_details/queued_choices.js';
import { detailTexts } from '../message_details/texts.js';
import { sheet } from '../place.js';
import { attempt } from '../results/report.js';
import { PendingMark } from '../results/change.js';
import { watch } from '../watch.js';

export function Poll({ message, poll }: { message: Message; poll: PollContent }): JSX.Element {
  const t = texts.value;
  watch(message);
  const { me } = message.conversation.account;
  const votes = votesOf(message);
  const own = votes.find(({ from }) => from === me)?.options ?? [];
  const isOne = (poll.choicesMax ?? 1) === 1;
  const choose = (option: number): void => {
    const others = isOne ? [] : own.filter((one) => one !== option);
    attempt(message.vote(...(own.includes(option) ? others : [...others, option])));
  };
  return (
    <>
      <fieldset class="poll" disabled={message.number === undefined || !maySendHere.value}>
        <legend dir="auto">{poll.question}</legend>
        {poll.options.map((option, i) => {
          const count = votes.filter(({ options }) => options.includes(i)).length;
          return (
            <label key={i}>
              <input
                type="checkbox"
                checked={own.includes(i)}
                onChange={() => {
                  choose(i);
                }}
              />
              <span dir="auto">{option}</span>
              <span class="count">{count}</span>
              <span class="share" style={{ '--share': String(count / Math.max(1, votes.length)) }} />
            </label>
          );
        })}
        <small>
          {isOne ? t.votes(votes.length) : `${t.chooseUpTo(poll.choicesMax ?? 1)} · ${t.votes(votes.length)}`}{' '}
          {queuedChoice(message, 'vote') && <PendingMark />}
        </small>
      </fieldset>
      <button
        type="button"
        class="card-action view-votes"
        disabled={votes.length === 0}
        onClick={() => (sheet.value = { kind: 'votes', message })}
      >
        {detailTexts().viewVotes}
      </button>
    </>
  );
}
