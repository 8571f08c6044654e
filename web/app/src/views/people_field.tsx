// Chooses people: by their handles as typed, or from those one writes with.
import { folded, type Person } from '@chasqui/client';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { conversations } from '../chat_list.js';
import { texts } from '../i18n.js';
import { isOwnNotes, nameOf } from '../people.js';
import { parseAddress } from '../place.js';
import { reasonOf } from '../reason.js';
import { account } from '../session.js';
import { Face, Name } from './avatar.js';
import { DirectoryResults, useDirectory } from './directory.js';
import { IconButton } from './icon.js';

const shownMax = 6;

export interface Chosen {
  handles: string[];
  typed: string; // and not confirmed
}
export const nobody: Chosen = { handles: [], typed: '' };

// With those that are still in the field, which may be a pasted list. It rejects if one of these is nobody's.
export async function allHandles({ handles, typed }: Chosen): Promise<string[]> {
  const all = new Set(handles);
  for (const word of typed.split(/[\s,;،]+/).filter(Boolean)) {
    const address = parseAddress(word);
    if (!address || !('handle' in address)) throw new Error(texts.value.handleRule);
    await account().conversation(address.handle); // is there somebody of that name?
    all.add(address.handle);
  }
  return [...all];
}

interface Props {
  value: Chosen;
  change: (value: Chosen) => void;
  isThere?: (handle: string) => boolean;
}

export function PeopleField({ value, change, isThere = () => false }: Props): JSX.Element {
  const t = texts.value;
  const { handles: chosen, typed } = value;
  const [trouble, setTrouble] = useState('');
  const words = folded(typed.trim().replace(/^@/, ''));
  const canAdd = ({ handle }: Person): boolean => !chosen.includes(handle) && !isThere(handle);
  const choose = ({ handle }: Person): void => change({ handles: [...chosen, handle], typed: '' });
  const known = conversations('known')
    .filter((one) => one.other && !isOwnNotes(one))
    .flatMap(({ other }) => (other ? [other] : []))
    .filter(canAdd)
    .filter((person) => folded(nameOf(person)).includes(words) || person.handle.includes(words));
  const others = useDirectory(typed)?.filter((person) => canAdd(person) && !known.some(({ id }) => id === person.id));
  const add = async (): Promise<void> => {
    setTrouble('');
    try {
      change({ handles: await allHandles(value), typed: '' });
    } catch (error) {
      setTrouble(reasonOf(error));
    }
  };
  return (
    <div class="people-field">
      <label>
        {t.addPeople}
        <input
          dir="ltr"
          autocapitalize="none"
          autocomplete="off"
          spellcheck={false}
          placeholder="@"
          value={typed}
          onInput={(event) => {
            change({ ...value, typed: event.currentTarget.value });
          }}
          onKeyDown={(event) => {
            if (event.key !== 'Enter' || typed.trim() === '') return;
            event.preventDefault();
            void add();
          }}
        />
      </label>
      <p class="trouble" role="alert">
        {trouble}
      </p>
      {chosen.length > 0 && (
        <ul class="chips" aria-label={t.chosenPeople}>
          {chosen.map((handle) => (
            <li key={handle}>
              <bdi>@{handle}</bdi>
              <IconButton
                icon="close"
                label={`${t.remove}: ${handle}`}
                onClick={() => {
                  change({ handles: chosen.filter((one) => one !== handle), typed });
                }}
              />
            </li>
          ))}
        </ul>
      )}
      <ul class="people">
        {known.slice(0, shownMax).map((person) => (
          <li key={person.id}>
            <button type="button" class="row" onClick={() => choose(person)}>
              <Face person={person} size="small" />
              <span>
                <Name person={person} />
              </span>
            </button>
          </li>
        ))}
      </ul>
      <DirectoryResults people={others?.slice(0, shownMax)} choose={choose} />
    </div>
  );
}
