// Chooses people by name or username, one by one or from a pasted list.
//
// Only `value.people` counts, and the field shows each of them. It keeps its form from being submitted while there is
// typed text or an entry that does not stand for one person.
import type { ChasquiError, Person } from '@chasqui/client';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { isPersonCalled } from '../called.js';
import { asUsernames, contacts, interpret, isChecking, type Chosen, type Entry } from '../find/entries.js';
import { Chip, Identity, PersonRows } from '../find/person_row.js';
import { findTexts } from '../find/texts.js';
import { texts } from '../i18n.js';
import { reasonOf } from '../reason.js';
import { attempt } from '../results/report.js';
import { account, connection } from '../session.js';
import { DirectoryResults, hasDirectory, usePeople } from './directory.js';
import { IconButton } from './icon.js';

const contactsShownMax = 6;
const entriesMax = 1_024; // the members of a group
const separator = /[,;،\n\t]|\S\s+@\S|[(<]@[\w.]+[)>]/;

interface Props {
  value: Chosen;
  change: (value: Chosen) => void;
  isThere?: (person: Person) => boolean; // true for the members whom the group already has
  autofocus?: boolean;
}

export function PeopleField({ value, change, isThere = () => false, autofocus = false }: Props): JSX.Element {
  const t = findTexts();
  const { people, entries, typed } = value;
  const field = useRef<HTMLInputElement>(null);
  const latest = useRef(value);
  latest.current = value;
  const [note, setNote] = useState('');
  const update = (changed: Partial<Chosen>): void => change((latest.current = { ...latest.current, ...changed }));
  const isMember = (person: Person): boolean => person === account().me || isThere(person);

  // Replaces the entry `old`, unless the user has removed it meanwhile.
  const settle = (old: Entry | undefined, results: (Person | Entry)[]): void => {
    const now = latest.current;
    if (old && !now.entries.includes(old)) return;
    const found = results.filter((one) => 'id' in one);
    const open = [...now.entries.filter((one) => one !== old), ...results.filter((one) => 'state' in one)];
    const members = found.filter(isMember).map(({ handle }) => `\u2066@${handle}\u2069`);
    if (members.length > 0) setNote(`${members.join(', ')}: ${t.alreadyThere}`);
    update({
      people: [...new Set([...now.people, ...found.filter((one) => !isMember(one))])],
      entries: [...new Map(open.map((one) => [one.text, one])).values()],
    });
  };
  const check = (text: string, replaced: Entry[] = []): void => {
    const entry: Entry = { text: text.trim().replace(/[^\s,;،]*#@/g, '@'), state: 'checking' };
    const kept = latest.current.entries.filter((one) => !replaced.includes(one));
    if (people.length + kept.length >= entriesMax) return setNote(t.tooManyPeople(entriesMax));
    update({ entries: [...kept, entry], ...(replaced.length === 0 && { typed: '' }) });
    const find = async (): Promise<(Person | Entry)[]> => {
      const found = await account().findPeople(entry.text, { directory: hasDirectory() });
      const known = contacts();
      const results = found.map((one) => interpret(one, known));
      const [first] = results;
      return results.length === 1 && first && 'state' in first ? [await asUsernames(first)] : results;
    };
    const failed = (error: unknown): Entry[] => [{ text: entry.text, state: 'unchecked', error }];
    attempt(
      find()
        .catch(failed)
        .then((results) => settle(entry, results)),
    );
  };
  // The chosen row or chip disappears, so the field takes the focus.
  const settleByHand = (old: Entry | undefined, results: Person[]): void => {
    setNote('');
    settle(old, results);
    field.current?.focus({ preventScroll: true });
  };
  const choose = (person: Person): void => {
    update({ typed: '' });
    settleByHand(undefined, [person]);
  };

  const canAdd = (person: Person): boolean => !people.includes(person) && !isMember(person);
  const known = contacts().filter(canAdd).filter(isPersonCalled(typed));
  const found = usePeople(typed, (person) => canAdd(person) && !known.includes(person));
  const [shownMax, setShownMax] = useState(contactsShownMax);
  const onEnter = (): void => {
    const [first, second] = [...known, ...found.people];
    // Without a directory, the text may be the username of somebody who is not listed.
    if (first && !second && found.isComplete && hasDirectory() && !typed.includes('@')) choose(first);
    else check(typed);
  };

  const problem = typed.trim() !== '' || isChecking(value) ? t.reviewFirst : entries.length > 0 ? t.settleFirst : '';
  useLayoutEffect(() => field.current?.setCustomValidity(problem), [problem]);
  const open = entries.filter(({ state }) => state !== 'checking');
  const unchecked = entries.filter(({ state }) => state === 'unchecked');
  const checkAgain = (): void => check(unchecked.map(({ text }) => text).join('\n'), unchecked);
  return (
    <div class="people-field">
      <label>
        {t.addPeople}
        <input
          ref={field}
          autofocus={autofocus}
          dir={typed ? 'auto' : undefined}
          autocapitalize="none"
          autocomplete="off"
          spellcheck={false}
          placeholder={t.nameOrUsername}
          value={typed}
          onInput={({ currentTarget }) => {
            const text = currentTarget.value;
            setNote('');
            // Somebody who types "@ana @b" has not finished the second username.
            const isTyping = text.length === typed.length + 1 && !/[,;،]/.test(text);
            if (isTyping || !separator.test(text)) return update({ typed: text });
            check(text);
            currentTarget.value = latest.current.typed;
          }}
          onPaste={(event) => {
            const text = event.clipboardData?.getData('text/plain').trim() ?? '';
            if (!text.includes('\n')) return;
            event.preventDefault(); // The field would replace the line breaks with spaces.
            check(`${typed}\n${text}`);
          }}
          onKeyDown={(event) => {
            if (event.key !== 'Enter' || typed.trim() === '') return;
            event.preventDefault();
            onEnter();
          }}
          onInvalid={(event) => {
            event.preventDefault();
            setNote(problem);
            if (typed.trim() !== '') check(typed);
            field.current?.focus();
          }}
        />
      </label>
      <small role="status">
        {isChecking(value) ? t.checking : note || (people.length > 0 ? t.selected(people.length) : t.howToList)}
      </small>
      {open.length > 0 && (
        <div class="entries">
          <p class="trouble" role="alert">
            {t.toSettle(open.length)}
          </p>
          <ul>
            {open.map((entry) => (
              <OpenEntry key={entry.text} entry={entry} settle={(...chosen) => settleByHand(entry, chosen)} />
            ))}
          </ul>
          <p class="buttons">
            {unchecked.length > 0 && (
              <button type="button" class="button" disabled={!connection.value.isOnline} onClick={checkAgain}>
                {t.checkAgain}
              </button>
            )}
            {open.length > 1 && (
              <button type="button" class="button" onClick={() => open.forEach((entry) => settleByHand(entry, []))}>
                {t.removeEntries}
              </button>
            )}
          </p>
        </div>
      )}
      {people.length > 0 && (
        <ul class="chips" aria-label={texts.value.chosenPeople}>
          {people.map((person) => (
            <Chip
              key={person.id}
              removal={`${texts.value.remove}: ${person.handle}`}
              remove={() => update({ people: people.filter((one) => one !== person) })}
            >
              <Identity person={person} />
            </Chip>
          ))}
        </ul>
      )}
      <PersonRows people={known.slice(0, shownMax)} label={t.people} choose={choose} />
      {known.length > shownMax && (
        <button type="button" class="button plain" onClick={() => setShownMax(shownMax * 4)}>
          {t.morePeople}
        </button>
      )}
      <DirectoryResults found={found} choose={choose} />
    </div>
  );
}

function explain(entry: Entry): string {
  const t = findTexts();
  if (entry.state === 'ambiguous') return t.whoIsMeant;
  if (entry.state === 'several') return t.areSeveral;
  if (entry.state !== 'unchecked') return t.unknown;
  const isRationed = (entry.error as Partial<ChasquiError>).code === 'RESOURCE_EXHAUSTED';
  return `${t.unchecked} ${isRationed ? t.tooManyLookups : reasonOf(entry.error)}`;
}

// `settle` replaces the entry with the chosen people, or with nobody.
function OpenEntry({ entry, settle }: { entry: Entry; settle: (...chosen: Person[]) => void }): JSX.Element {
  return (
    <li>
      <div class="row-line">
        <span class="row-text">
          <span class="row-title">
            <bdi>{entry.text}</bdi>
          </span>
          <small>{explain(entry)}</small>
        </span>
        <IconButton icon="close" label={`${texts.value.remove}: ${entry.text}`} onClick={() => settle()} />
      </div>
      {entry.state === 'ambiguous' && <PersonRows people={entry.candidates} label={entry.text} choose={settle} />}
      {entry.state === 'ambiguous' && entry.hasMore && <small>{findTexts().moreMatches}</small>}
      {entry.state === 'several' && (
        <div class="several">
          {entry.people.map((person) => (
            <p key={person.id} class="identity">
              <Identity person={person} />
            </p>
          ))}
          <button type="button" class="button" onClick={() => settle(...entry.people)}>
            {findTexts().selectAll}
          </button>
        </div>
      )}
    </li>
  );
}
