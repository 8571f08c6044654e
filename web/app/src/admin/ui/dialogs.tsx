// Every change goes through a dialog: it explains the consequence, collects the input, and shows the outcome.
import { signal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { Icon } from '../../views/icon.js';
import { errorText } from '../format.js';
import { refresh } from './resource.js';

// A link, token or key that the server returns only once.
export interface Secret {
  title: string;
  text: string;
  value: string;
  example?: string;
}

export interface Action {
  title: string; // Also the label of the confirming button.
  text: ComponentChildren;
  fields?: ComponentChildren;
  isDestructive?: boolean;
  // Receives the trimmed values of the fields that are not empty. Resolves with a notice or a secret to show.
  run: (values: Record<string, string>) => Promise<string | Secret>;
}

const noticeMs = 6_000;

const openAction = signal<Action | undefined>(undefined);
const secret = signal<Secret | undefined>(undefined);
const notice = signal({ text: '' });

export function showAction(action: Action | undefined): void {
  openAction.value = action;
  notice.value = { text: '' };
}
addEventListener('popstate', () => (openAction.value = undefined));

interface ButtonProps {
  action: Action;
  label?: string;
  subject?: string; // Distinguishes the buttons of a table's rows for screen readers.
  isPrimary?: boolean;
}

export function ActionButton({ action, label = action.title, subject, isPrimary }: ButtonProps): JSX.Element {
  const kind = isPrimary ? 'main' : action.isDestructive ? 'grave' : '';
  return (
    <button
      type="button"
      class={`button ${kind}`}
      aria-label={subject && `${label} ${subject}`}
      onClick={() => showAction(action)}
    >
      {label}
    </button>
  );
}

export function Dialogs(): JSX.Element {
  useEffect(() => {
    if (!notice.value.text) return undefined;
    const timer = setTimeout(() => (notice.value = { text: '' }), noticeMs);
    return () => clearTimeout(timer);
  }, [notice.value]);
  // The next user of this tab must not see the previous user's dialogs.
  useEffect(() => () => void (openAction.value = secret.value = undefined), []);
  return (
    <>
      {openAction.value && <ActionDialog action={openAction.value} />}
      {secret.value && <SecretDialog {...secret.value} />}
      <p class="notice" role="status">
        {notice.value.text}
      </p>
    </>
  );
}

// A click on the backdrop does not close it, because that could lose a secret.
function Modal(
  props: Pick<Action, 'title' | 'text'> & { close: () => void; children: ComponentChildren },
): JSX.Element {
  const frame = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = frame.current;
    dialog?.showModal();
    return () => dialog?.close();
  }, []);
  return (
    <dialog
      ref={frame}
      class="dialog"
      aria-label={props.title}
      aria-describedby="dialog-text"
      onClose={({ currentTarget }) => currentTarget.isConnected && props.close()}
    >
      <div class="dialog-body">
        <h2>{props.title}</h2>
        <p id="dialog-text">{props.text}</p>
        {props.children}
      </div>
    </dialog>
  );
}

function valuesOf(form: HTMLFormElement): Record<string, string> {
  const values: Record<string, string> = {};
  for (const [name, value] of new FormData(form)) {
    if (typeof value === 'string' && value.trim()) values[name] = value.trim();
  }
  return values;
}

function ActionDialog({ action }: { action: Action }): JSX.Element {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState('');
  const close = (): void => {
    if (openAction.value === action) openAction.value = undefined;
  };
  // The outcome is shown even if the user closes the dialog while the request is in flight.
  const submit = async (form: HTMLFormElement): Promise<void> => {
    setBusy(true);
    setError('');
    try {
      const outcome = await action.run(valuesOf(form));
      close();
      if (typeof outcome === 'string') notice.value = { text: outcome };
      else secret.value = outcome;
    } catch (thrown) {
      if (form.isConnected) setError(errorText(thrown));
      else notice.value = { text: errorText(thrown) };
      setBusy(false);
    }
    refresh(); // A request that timed out may still have taken effect.
  };
  return (
    <Modal title={action.title} text={action.text} close={close}>
      <form
        class="form"
        onSubmit={(event) => {
          event.preventDefault();
          if (!isBusy) void submit(event.currentTarget);
        }}
      >
        {action.fields}
        <p class="trouble" role="alert">
          {error}
        </p>
        <p class="buttons">
          {/* With the focus on Cancel, a repeated Enter destroys nothing. */}
          <button type="button" class="button" autofocus={action.isDestructive} disabled={isBusy} onClick={close}>
            Cancel
          </button>
          <button class={action.isDestructive ? 'button danger' : 'button main'} aria-disabled={isBusy}>
            {action.title}
          </button>
        </p>
      </form>
    </Modal>
  );
}

function SecretDialog({ title, text, value, example }: Secret): JSX.Element {
  const [status, setStatus] = useState('Copy it now. It will not be shown again.');
  const field = useRef<HTMLInputElement>(null);
  const close = (): void => (secret.value = undefined);
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(value);
      setStatus('Copied.');
    } catch {
      field.current?.focus();
      setStatus('The browser blocked the clipboard. Copy the selected text instead.');
    }
  };
  return (
    <Modal title={title} text={text} close={close}>
      <div class="secret">
        <input ref={field} readOnly aria-label={title} value={value} onFocus={() => field.current?.select()} />
        <button class="button main" autofocus onClick={() => void copy()}>
          <Icon name="copy" />
          Copy
        </button>
      </div>
      <p role="status">{status}</p>
      {example && (
        <details>
          <summary>Try it with curl</summary>
          <pre>{example}</pre>
        </details>
      )}
      <p class="buttons">
        <button class="button" onClick={close}>
          Done
        </button>
      </p>
    </Modal>
  );
}
