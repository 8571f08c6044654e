// Finds people while the user types: among the users whom this device knows, and in the server's directory, if it has
// one. This never spends a lookup by username, which the server rations.
import type { Person } from '@chasqui/client';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { accountTexts } from '../account/texts.js';
import { PersonRows } from '../find/person_row.js';
import { findTexts } from '../find/texts.js';
import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { serverSettings } from '../login/server_settings.js';
import { parseAddress } from '../place.js';
import { account, connection } from '../session.js';

const debounceMs = 250;
const pagePeople = 50;
const peopleMax = 500; // The next page then replaces them.

interface Page {
  people: Person[];
  next?: string | undefined;
  hasFailed?: boolean;
}

export interface PeopleFound extends Page {
  isLoading: boolean;
  isComplete: boolean; // Nobody else matches.
  isFull: boolean;
  loadMore: () => void; // After a failure, it tries again.
}

export function hasDirectory(): boolean {
  return serverSettings.value?.directory ?? false;
}

// Returns one entry for findPeople(). An invite link is a secret, which must not appear in a proxy's access log.
function queryOf(words: string): string | undefined {
  const address = parseAddress(words);
  if (address) return 'handle' in address ? address.handle : undefined;
  return words.replace(/[\s,;،@]+/g, ' ').trim();
}

async function readPage(query: string, cursor: string | undefined): Promise<Page> {
  const me = account();
  if (query === '' || cursor !== undefined) {
    const { people, next } = await me.api.directoryPage(query, { cursor, limit: pagePeople });
    return { people: people.map(({ id }) => me.person(BigInt(id))), next };
  }
  const [found] = await me.findPeople(query, { lookUp: false, directory: hasDirectory() });
  const people = [...(found?.exact ? [found.exact] : []), ...(found?.others ?? [])];
  return {
    people,
    next: found?.next,
    hasFailed: found?.error !== undefined && found.error.code !== 'INVALID_ARGUMENT',
  };
}

// Returns the matches that pass `isWanted`. With `listsAll`, empty words match everybody in the directory.
export function usePeople(words: string, isWanted: (person: Person) => boolean, listsAll = false): PeopleFound {
  const query = queryOf(words);
  const isActive = query !== undefined && (query !== '' || (listsAll && hasDirectory()));
  const key = [query, hasDirectory(), connection.value.isOnline].join();
  const [state, setState] = useState<Page & { key: string; isLoading?: boolean }>();
  const wantedKey = useRef('');
  // A failure becomes part of the state.
  const load = async (before: Page): Promise<void> => {
    const kept = before.people.length < peopleMax ? before.people : [];
    const page = await readPage(query ?? '', before.next).then(
      (read): Page => ({ ...read, people: [...new Set([...kept, ...read.people])] }),
      (): Page => ({ people: before.people, next: before.next, hasFailed: true }),
    );
    if (wantedKey.current === key) setState({ ...page, key });
  };
  useLayoutEffect(() => {
    wantedKey.current = key;
    if (!isActive) return undefined;
    const timer = setTimeout(() => inBackground(load({ people: [] })), query && hasDirectory() ? debounceMs : 0);
    return () => clearTimeout(timer);
  }, [key, isActive]);

  const page = isActive && state?.key === key ? state : { people: [], isLoading: isActive };
  const { people, next, hasFailed = false, isLoading = false }: Page & { isLoading?: boolean } = page;
  return {
    people: people.filter((person) => person.status !== 'deleted' && isWanted(person)),
    next,
    hasFailed,
    isLoading,
    isComplete: !isLoading && !hasFailed && next === undefined,
    isFull: people.length >= peopleMax,
    loadMore: () => {
      if (isLoading) return;
      setState({ people, next, hasFailed, key, isLoading: true });
      inBackground(load({ people, next }));
    },
  };
}

interface Props {
  found: PeopleFound;
  choose: (person: Person) => void;
}

export function DirectoryResults({ found, choose }: Props): JSX.Element | null {
  const t = findTexts();
  const { people, next, hasFailed, isLoading, isFull, loadMore } = found;
  if (people.length === 0 && next === undefined && !hasFailed) return null;
  const title = hasDirectory() ? accountTexts().directory : t.people;
  const { isOnline } = connection.value;
  return (
    <div class="directory">
      <h2>{title}</h2>
      <PersonRows people={people} label={title} choose={choose} />
      {hasFailed && <p class="search-hint">{isOnline ? t.directoryFailed : t.directoryOffline}</p>}
      {(hasFailed || next !== undefined) && isOnline && (
        <button type="button" class="button plain more" aria-busy={isLoading} onClick={loadMore}>
          {hasFailed ? texts.value.sendAgain : isFull ? t.nextPeople : t.morePeople}
        </button>
      )}
    </div>
  );
}
