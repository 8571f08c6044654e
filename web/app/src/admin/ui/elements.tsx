// The headings, tables, labels and form fields that the sections share.
import type { ComponentChildren, InputHTMLAttributes, JSX } from 'preact';
import { useId, useLayoutEffect } from 'preact/hooks';

import { hrefOf, route, updateRoute } from '../route.js';
import type { User } from '../types.js';

export function focusHeading(): void {
  document.querySelector('h1')?.focus();
  scrollTo(0, 0);
}

interface HeadingProps {
  title: string;
  text?: ComponentChildren;
  action?: ComponentChildren;
}

// Takes the focus, so that a screen reader announces the new view.
export function Heading({ title, text, action }: HeadingProps): JSX.Element {
  useLayoutEffect(() => {
    document.title = `${title} · Chasqui admin`;
    focusHeading();
  }, [title]);
  return (
    <header class="heading">
      <div>
        <h1 tabIndex={-1}>{title}</h1>
        {text && <p>{text}</p>}
      </div>
      {action}
    </header>
  );
}

export function Panel({ title, text, action, children }: HeadingProps & { children: ComponentChildren }): JSX.Element {
  return (
    <section class="panel" aria-label={title}>
      <header class="heading">
        <div>
          <h2>{title}</h2>
          {text && <p>{text}</p>}
        </div>
        {action}
      </header>
      {children}
    </section>
  );
}

interface TableProps<Row> {
  label: string;
  rows: Row[];
  columns: Record<string, (row: Row) => ComponentChildren>; // by heading
}

export function Table<Row extends { id: string | number }>({ label, rows, columns }: TableProps<Row>): JSX.Element {
  if (rows.length === 0) return <p class="empty">No {label.toLowerCase()}.</p>;
  return (
    <table class="table" aria-label={label}>
      <thead>
        <tr>
          {Object.keys(columns).map((name) => (
            <th key={name} scope="col">
              {name}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={row.id}>
            {Object.entries(columns).map(([name, cell]) => (
              <td key={name} data-label={name}>
                <div>{cell(row)}</div>
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

// Shows labelled values, and omits those that are empty.
export function Facts({ values }: { values: Record<string, ComponentChildren> }): JSX.Element {
  const shown = Object.entries(values).filter(([, value]) => value);
  return (
    <dl class="facts">
      {shown.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

export type Tone = 'neutral' | 'good' | 'warning' | 'bad';

export function Badge({ tone = 'neutral', children }: { tone?: Tone; children: string }): JSX.Element {
  return <span class={`pill is-${tone}`}>{children}</span>;
}

export function userName({ id, handle }: User): string {
  return handle ? `@${handle}` : `user ${id}`;
}

export function UserLink({ user }: { user: User & { is_bot?: boolean } }): JSX.Element {
  return <a href={hrefOf(user.is_bot ? 'bots' : 'users', { user: `id:${user.id}` })}>{userName(user)}</a>;
}

// Sets the route's `filter` parameter. `options` maps its values to their labels.
export function Filter({ options }: { options: Record<string, string> }): JSX.Element {
  const current = route.value.params['filter'] ?? '';
  return (
    <div class="filter" role="group" aria-label="Filter">
      {Object.entries(options).map(([filter, label]) => (
        <button key={filter} aria-pressed={filter === current} onClick={() => updateRoute({ filter })}>
          {label}
        </button>
      ))}
    </div>
  );
}

type InputProps = Pick<InputHTMLAttributes, 'name' | 'required' | 'defaultValue' | 'inputMode' | 'onInput'> & {
  label: string;
  hint?: string;
  max?: number; // The field takes a whole number from 1 to `max`.
};

export function Input({ label, hint, max, ...attributes }: InputProps): JSX.Element {
  const hintId = useId();
  return (
    <div>
      <label>
        {label}
        <input
          {...(max ? { type: 'number', min: 1, max } : { type: 'text' })}
          autocomplete="off"
          autocapitalize="none"
          aria-describedby={hint && hintId}
          {...attributes}
        />
      </label>
      {hint && <small id={hintId}>{hint}</small>}
    </div>
  );
}

type CheckboxProps = Pick<InputHTMLAttributes, 'defaultChecked' | 'onChange'> & {
  name: string;
  label: string;
  hint?: string;
};

export function Checkbox({ label, hint, ...attributes }: CheckboxProps): JSX.Element {
  return (
    <label class="switch">
      <input type="checkbox" {...attributes} />
      <span>
        {label} {hint && <small>{hint}</small>}
      </span>
    </label>
  );
}
