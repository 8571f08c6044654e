// Loads data for a view, and shows the loading state, errors and the pages of a list.
import { signal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { get } from '../api.js';
import { errorText } from '../format.js';
import { route, updateRoute } from '../route.js';
import type { Page } from '../types.js';
import { focusHeading } from './elements.js';

const pageSize = 25;

const revision = signal(0);

// Loads everything on the screen again.
export function refresh(): void {
  revision.value++;
}

interface Resource<Value> {
  value?: Value;
  error?: string;
}

type Load<Value> = (key: string, signal: AbortSignal) => Promise<Value>;

// Calls `load` when `key` changes and after refresh(). The previous value stays visible during a refresh.
export function useResource<Value>(key: string, load: Load<Value> = (path) => get(path)): Resource<Value> {
  const [state, setState] = useState<Resource<Value> & { key: string }>({ key });
  useEffect(() => {
    const outdated = new AbortController();
    if (state.error) setState({ key });
    load(key, outdated.signal).then(
      (value) => outdated.signal.aborted || setState({ key, value }),
      (error: unknown) => outdated.signal.aborted || setState({ key, error: errorText(error) }),
    );
    return () => outdated.abort();
  }, [key, revision.value]);
  return state.key === key ? state : {};
}

// Stands in for a resource that has no value.
export function Placeholder({ error }: { error: string | undefined }): JSX.Element {
  if (!error)
    return (
      <p class="empty" role="status">
        Loading…
      </p>
    );
  return (
    <div class="empty">
      <p class="trouble" role="alert">
        {error}
      </p>
      <button type="button" class="button" onClick={refresh}>
        Try again
      </button>
    </div>
  );
}

export type Query = Record<string, string | undefined>;

// The server may return a short or empty page although more items follow.
export async function loadPage<Item>(
  path: string,
  query: Query,
  cursor: string | undefined,
  outdated: AbortSignal,
): Promise<Page<Item>> {
  const items: Item[] = [];
  while (items.length < pageSize && !outdated.aborted) {
    const page = await get<Page<Item>>(path, { ...query, cursor, limit: pageSize - items.length });
    items.push(...page.items);
    cursor = page.next_cursor;
    if (!cursor) break;
  }
  return { items, next_cursor: cursor };
}

interface PagedProps<Item> {
  path: string;
  query?: Query;
  empty: string;
  children: (items: Item[]) => ComponentChildren;
}

export function Paged<Item>({ path, query = {}, empty, children }: PagedProps<Item>): JSX.Element {
  const { cursors } = route.value;
  const cursor = cursors.at(-1);
  const { value, error } = useResource(JSON.stringify([path, query, cursor]), (_key, outdated) =>
    loadPage<Item>(path, query, cursor, outdated),
  );
  const next = value?.next_cursor;
  const hasPages = Boolean(cursor ?? next);
  const turnTo = (target: string[]): void => {
    updateRoute({}, target);
    focusHeading();
  };
  return (
    <>
      {!value && <Placeholder error={error} />}
      {value?.items.length === 0 && (
        <p class="empty" role="status">
          {hasPages ? 'This page has no entries.' : empty}
        </p>
      )}
      {value && value.items.length > 0 && children(value.items)}
      {hasPages && (
        <nav class="pager" aria-label="Pages">
          <button class="button" disabled={!cursor} onClick={() => turnTo(cursors.slice(0, -1))}>
            Previous
          </button>
          <span>Page {cursors.length + 1}</span>
          <button class="button" disabled={!next} onClick={() => next && turnTo([...cursors, next])}>
            Next
          </button>
        </nav>
      )}
    </>
  );
}
