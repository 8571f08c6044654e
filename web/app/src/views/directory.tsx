// Finds people in the server's user directory, if the server has turned it on.
import type { Person } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { accountTexts } from '../account/texts.js';
import { serverSettings } from '../login/server_settings.js';
import { account, connection } from '../session.js';
import { Initials, Name } from './avatar.js';

const debounceMs = 250;
const queryLengthMax = 64;

// Returns the other users that match `words`, or undefined while the search runs.
export function useDirectory(words: string): Person[] | undefined {
  const [found, setFound] = useState<{ query: string; people: Person[] }>();
  const isAvailable = serverSettings.value?.directory && connection.value.isOnline;
  // A pasted link can contain a secret, which must not appear in a proxy's access log.
  const query = isAvailable && words.length <= queryLengthMax && !words.includes('#') ? words.trim() : '';
  const { api, me } = account();
  useEffect(() => {
    if (!query) return undefined;
    let isWanted = true;
    const search = async (): Promise<void> => {
      const people = await api.searchDirectory(query).catch(() => []); // Contacts and exact usernames still work.
      if (isWanted) setFound({ query, people: people.filter(({ id }) => id !== me.id) });
    };
    const timer = setTimeout(() => void search(), debounceMs);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [query]);
  if (!query) return [];
  return found?.query === query ? found.people : undefined;
}

interface Props {
  people: Person[] | undefined;
  choose: (person: Person) => void;
}

// The rows have no pictures, because each picture would cost a rate-limited profile lookup.
export function DirectoryResults({ people, choose }: Props): JSX.Element | null {
  if (!people?.length) return null;
  const { directory } = accountTexts();
  return (
    <div class="directory">
      <h2>{directory}</h2>
      <ul class="people" aria-label={directory}>
        {people.map((person) => (
          <li key={person.id}>
            <button type="button" class="row" onClick={() => choose(person)}>
              <Initials person={person} />
              <span>
                <Name person={person} />
              </span>
            </button>
          </li>
        ))}
      </ul>
    </div>
  );
}
