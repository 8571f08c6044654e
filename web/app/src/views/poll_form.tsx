// Makes a poll.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';

import { updateDraft, watchDraft } from '../composer/draft.js';
import { submit } from '../composer/outbox.js';
import { texts } from '../i18n.js';
import { closeSheet, Dialog } from './dialog.js';

const optionsMax = 12;

export function PollForm({ conversation }: { conversation: Conversation }): JSX.Element {
  const t = texts.value;
  const poll = watchDraft(conversation).poll ?? { question: '', options: ['', ''], isSingleChoice: true };
  const { question, options, isSingleChoice: isOne } = poll;
  const update = (change: Partial<typeof poll>): void => {
    const next = { ...poll, ...change };
    const isEmpty = next.isSingleChoice && !next.question && !next.options.some(Boolean);
    updateDraft(conversation, { poll: isEmpty ? undefined : next });
  };
  const given = options.map((option) => option.trim()).filter(Boolean);
  const change = (i: number, value: string): void => {
    const all = options.map((option, at) => (at === i ? value : option));
    if (all.at(-1) !== '' && all.length < optionsMax) all.push('');
    update({ options: all });
  };
  return (
    <Dialog title={t.poll}>
      <form
        class="form"
        onSubmit={(event) => {
          event.preventDefault();
          const choicesMax = isOne ? 1 : given.length;
          submit(conversation, { poll: { question: question.trim(), options: given, choicesMax } });
          updateDraft(conversation, { poll: undefined });
          closeSheet();
        }}
      >
        <label>
          {t.question}
          <input
            required
            autofocus
            dir="auto"
            maxLength={120}
            value={question}
            onInput={(event) => {
              update({ question: event.currentTarget.value });
            }}
          />
        </label>
        {options.map((option, i) => (
          <label key={i}>
            {t.option(i + 1)}
            <input
              dir="auto"
              maxLength={50}
              required={i < 2}
              value={option}
              onInput={(event) => {
                change(i, event.currentTarget.value);
              }}
            />
          </label>
        ))}
        <label class="switch">
          <input
            type="checkbox"
            checked={!isOne}
            onChange={() => {
              update({ isSingleChoice: !isOne });
            }}
          />
          {t.severalAnswers}
        </label>
        <button class="button main" disabled={given.length < 2}>
          {t.send}
        </button>
      </form>
    </Dialog>
  );
}
