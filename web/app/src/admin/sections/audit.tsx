// The audit log, newest entry first, with its filters and exports.
import type { JSX, RefObject } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { get } from '../api.js';
import { type ExportFormat, exportFormats } from '../audit_export.js';
import { actorName, count, errorText, exactTime } from '../format.js';
import { route, updateRoute } from '../route.js';
import type { AuditEntry, Page } from '../types.js';
import { Filter, Heading, Table } from '../ui/elements.js';
import { Paged, type Query, refresh } from '../ui/resource.js';

const path = '/v1/admin/audit';
const fields = { actor: 'Actor', target: 'Target', action: 'Action', since: 'First day', until: 'Last day' };

// The beginning of a day in the browser's time zone. The server refuses a malformed day from the URL as "NaN".
function dayMs(day: string | undefined, daysLater: number): string | undefined {
  if (!day) return undefined;
  const date = new Date(`${day}T00:00`);
  return String(Math.max(0, date.setDate(date.getDate() + daysLater)));
}

function currentQuery(): Query {
  const { actor, target, action, filter, since, until } = route.value.params;
  return { actor, target, action, category: filter, since_ms: dayMs(since, 0), until_ms: dayMs(until, 1) };
}

function isPeriodReversed(): boolean {
  const { since, until } = route.value.params;
  return Number(dayMs(since, 0)) >= Number(dayMs(until, 1));
}

function applyFilters(form: HTMLFormElement | null): void {
  if (!form) return;
  const data = new FormData(form);
  updateRoute(Object.fromEntries(Object.keys(fields).map((name) => [name, (data.get(name) as string).trim()])));
}

function FilterForm({ form }: { form: RefObject<HTMLFormElement | null> }): JSX.Element {
  const { params } = route.value;
  const apply = (event: SubmitEvent): void => {
    event.preventDefault();
    applyFilters(form.current);
    refresh();
  };
  return (
    <form ref={form} class="audit-filters" onSubmit={apply}>
      {Object.entries(fields).map(([name, label]) => (
        <label key={name}>
          {label}
          <input
            key={params[name]}
            name={name}
            {...(name === 'since' || name === 'until' ? { type: 'date' } : { type: 'text' })}
            autocomplete="off"
            autocapitalize="none"
            defaultValue={params[name]}
          />
        </label>
      ))}
      <button class="button">Apply filters</button>
    </form>
  );
}

function save(parts: string[], { extension, type }: ExportFormat): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob(parts, { type }));
  link.download = `chasqui-audit.${extension}`;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000); // The browser may still be reading it.
}

// Applies the typed filters, and saves a file only when it has all matching entries. Leaving the view or changing the
// filters cancels the export.
function Export({ form }: { form: RefObject<HTMLFormElement | null> }): JSX.Element {
  const [{ status, error, isBusy }, setState] = useState<{ status?: string; error?: string; isBusy?: boolean }>({});
  const latest = useRef<{ filters: string } | undefined>(undefined); // The export that may continue.
  const filters = JSON.stringify(currentQuery());
  useEffect(() => () => (latest.current = undefined), []);
  useLayoutEffect(() => {
    if (latest.current?.filters === filters) return;
    latest.current = undefined;
    setState({});
  }, [filters]);

  const run = async (format: ExportFormat): Promise<void> => {
    if (!form.current?.reportValidity()) return;
    applyFilters(form.current);
    if (isPeriodReversed()) return;
    const query = currentQuery();
    const started = { filters: JSON.stringify(query) };
    latest.current = started;
    const parts = [format.header];
    let entries = 0;
    let cursor: string | undefined;
    try {
      do {
        setState({ status: `Exporting… ${count(entries, 'row')} so far.`, isBusy: true });
        const page = await get<Page<AuditEntry>>(path, { ...query, cursor, limit: 200 });
        if (latest.current !== started) return;
        parts.push(page.items.map(format.line).join(''));
        entries += page.items.length;
        cursor = page.next_cursor;
      } while (cursor);
      save(parts, format);
      setState({ status: `Exported ${count(entries, 'row')}.` });
    } catch (thrown) {
      if (latest.current === started) setState({ error: errorText(thrown) });
    }
  };
  return (
    <>
      {exportFormats.map((format) => (
        <button key={format.label} class="button" disabled={isBusy} onClick={() => void run(format)}>
          Export {format.label}
        </button>
      ))}
      {status && <span role="status">{status}</span>}
      {error && (
        <p class="trouble" role="alert">
          {error}
        </p>
      )}
    </>
  );
}

function Entries({ entries }: { entries: AuditEntry[] }): JSX.Element {
  return (
    <Table
      label="Audit log"
      rows={entries}
      columns={{
        Time: ({ time_ms }) => exactTime(time_ms),
        Actor: ({ actor, network }) => (
          <>
            {actor === '(anonymous)' ? 'anonymous' : actorName(actor)}
            <small>{network}</small>
          </>
        ),
        Event: ({ action }) => <code>{action}</code>,
        Target: ({ target }) => target,
        Details: ({ detail }) => detail && <bdi>{detail}</bdi>,
      }}
    />
  );
}

export function AuditLog(): JSX.Element {
  const query = currentQuery();
  const form = useRef<HTMLFormElement>(null);
  const isFiltered = Object.values(query).some(Boolean);
  return (
    <>
      <Heading
        title="Audit log"
        text="Administrative actions and access to accounts, newest first. Entries cannot be changed. Access entries expire, by default after 90 days."
        action={
          <button class="button" onClick={refresh}>
            Refresh
          </button>
        }
      />
      <FilterForm form={form} />
      <div class="toolbar">
        <Filter options={{ '': 'All', administration: 'Administration', access: 'Access' }} />
        <Export form={form} />
      </div>
      {isPeriodReversed() ? (
        <p class="trouble" role="alert">
          The last day is before the first day. Change one of them.
        </p>
      ) : (
        <Paged<AuditEntry> path={path} query={query} empty={isFiltered ? 'No entries match.' : 'No entries.'}>
          {(entries) => <Entries entries={entries} />}
        </Paged>
      )}
    </>
  );
}
