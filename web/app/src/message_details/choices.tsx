// The lists of who reacted to a message and who voted in a poll. They follow changes while they are open.
import type { Message, Person } from '@chasqui/client';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { may } from '../groups/rights.js';
import { region, texts } from '../i18n.js';
import { attempt } from '../results/report.js';
import { raiseList } from '../session.js';
import { Face, Name } from '../views/avatar.js';
import { closeSheet, Dialog } from '../views/dialog.js';
import { useMessage } from '../watch.js';
import { votesOf } from './queued_choices.js';
import { reactionsByEmoji } from './reactions.js';
import { detailTexts } from './texts.js';

const pageSize = 30; // Each row fetches a profile, and a group can have a thousand members.

interface ChoiceProps {
  message: Message;
  heading: ComponentChildren;
  people: Person[];
  action?: ComponentChildren; // beside the heading
  ownAction?: ComponentChildren; // in the user's own row
}

// One emoji or poll option, and the people who chose it. The user comes first.
function Choice({ message, heading, people, action, ownAction }: ChoiceProps): JSX.Element {
  const { account } = message.conversation;
  const { me } = account;
  const [count, setCount] = useState(pageSize);
  const shown = [...people].sort((a, b) => Number(b === me) - Number(a === me)).slice(0, count);
  const ids = shown.map(({ id }) => id);
  useEffect(() => attempt(account.learn(ids.map(BigInt)).then(raiseList)), [ids.join()]);
  return (
    <section class="choice">
      <div class="choice-head">
        <h3>{heading}</h3>
        {action}
      </div>
      {shown.length > 0 && (
        <ul class="people">
          {shown.map((person) => (
            <li key={person.id}>
              <Face person={person} size="small" />
              <span class="choice-name">
                {person === me ? <span class="name">{texts.value.you}</span> : <Name person={person} />}
              </span>
              {person === me && ownAction}
            </li>
          ))}
        </ul>
      )}
      {people.length > count && (
        <button type="button" class="button plain" onClick={() => setCount(count + pageSize)}>
          {detailTexts().showMore}
        </button>
      )}
    </section>
  );
}

// The people who chose `first` are listed first.
export function ReactionList({ message, first }: { message: Message; first: string }): JSX.Element {
  const t = detailTexts();
  useMessage(message);
  const { conversation } = message;
  const groups = [...reactionsByEmoji(message)].sort(([a], [b]) => Number(b === first) - Number(a === first));
  useEffect(() => {
    if (groups.length === 0) closeSheet();
  }, [groups.length]);
  const button = (label: string, emoji: string): JSX.Element | false =>
    may(conversation, 'send') && (
      <button
        type="button"
        class="button"
        onClick={() => {
          attempt(message.react(emoji));
          closeSheet();
        }}
      >
        {label}
      </button>
    );
  return (
    <Dialog title={t.reactions} kind="choices">
      {groups.map(([emoji, people]) => (
        <Choice
          key={emoji}
          message={message}
          heading={
            <>
              <bdi class="choice-emoji">{emoji}</bdi> <small>{people.length.toLocaleString(region.value)}</small>
            </>
          }
          people={people}
          action={!people.includes(conversation.account.me) && button(t.reactWith(emoji), emoji)}
          ownAction={button(t.removeReaction, '')}
        />
      ))}
    </Dialog>
  );
}

export function VoteList({ message }: { message: Message }): JSX.Element | null {
  useMessage(message);
  const { content } = message;
  const votes = votesOf(message);
  if (content.kind !== 'poll') return null;
  return (
    <Dialog title={detailTexts().pollResults} kind="choices">
      <p>
        <bdi>{content.question}</bdi>
      </p>
      {content.options.map((option, i) => {
        const people = votes.filter(({ options }) => options.includes(i)).map(({ from }) => from);
        const count = <small>{texts.value.votes(people.length)}</small>;
        return <Choice key={i} message={message} heading={<bdi>{option}</bdi>} people={people} action={count} />;
      })}
    </Dialog>
  );
}
