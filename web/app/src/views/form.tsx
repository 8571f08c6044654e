// A form that sends one request at a time, and shows a refusal above its button.
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';

import { reasonOf } from '../reason.js';

interface Props {
  action: string; // the button's label
  isDestructive?: boolean;
  submit: (data: FormData) => Promise<void>;
  children: ComponentChildren;
}

export function Form({ action, isDestructive = false, submit, children }: Props): JSX.Element {
  const [isBusy, setBusy] = useState(false);
  const [trouble, setTrouble] = useState('');
  return (
    <form
      class="form"
      onSubmit={(event) => {
        event.preventDefault();
        const form = event.currentTarget;
        setBusy(true);
        setTrouble('');
        submit(new FormData(form))
          .then(() => form.reset())
          .catch((error: unknown) => setTrouble(reasonOf(error)))
          .finally(() => setBusy(false));
      }}
    >
      {children}
      <p class="trouble" role="alert">
        {trouble}
      </p>
      <button class={isDestructive ? 'button grave' : 'button main'} disabled={isBusy} aria-busy={isBusy}>
        {action}
      </button>
    </form>
  );
}
