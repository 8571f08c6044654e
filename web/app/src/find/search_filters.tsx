// The controls that limit a search to a kind of message and to a range of days.
import type { SearchOptions } from '@chasqui/client';
import type { JSX } from 'preact';

import { findTexts } from './texts.js';

const kinds = ['media', 'files', 'links', 'mentions'] as const;

export interface Filters {
  has?: (typeof kinds)[number] | undefined;
  firstDay?: string; // as in a date field
  lastDay?: string;
}

export function hasFilter({ has, firstDay, lastDay }: Filters): boolean {
  return [has, firstDay, lastDay].some(Boolean);
}

// Without a time of day, the date would be parsed as UTC. While the user types the year, it may be before 1970.
function midnight(day: string | undefined, daysLater: number): Date | undefined {
  if (!day) return undefined;
  const date = new Date(`${day}T00:00`);
  date.setDate(date.getDate() + daysLater);
  return new Date(Math.max(date.getTime() || 0, 1));
}

export function optionsOf({ has, firstDay, lastDay }: Filters): Pick<SearchOptions, 'has' | 'since' | 'until'> {
  return { has, since: midnight(firstDay, 0), until: midnight(lastDay, 1) };
}

export function SearchFilters({ value, change }: { value: Filters; change: (filters: Filters) => void }): JSX.Element {
  const t = findTexts();
  const day = (name: 'firstDay' | 'lastDay'): JSX.Element => (
    <label>
      {t[name]}
      <input
        type="date"
        min={(name === 'lastDay' && value.firstDay) || undefined}
        max={(name === 'firstDay' && value.lastDay) || '9999-12-31'}
        value={value[name] ?? ''}
        onChange={(event) => change({ ...value, [name]: event.currentTarget.value })}
      />
    </label>
  );
  return (
    <div class="search-filters" role="group" aria-label={t.filters}>
      <div class="filters">
        {kinds.map((kind) => (
          <button
            key={kind}
            type="button"
            class="filter"
            aria-pressed={kind === value.has}
            onClick={() => change({ ...value, has: kind === value.has ? undefined : kind })}
          >
            {t.kinds[kind]}
          </button>
        ))}
      </div>
      <div class="search-days">
        {day('firstDay')}
        {day('lastDay')}
      </div>
    </div>
  );
}
