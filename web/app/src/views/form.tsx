// A form that sends one request at a time, and shows its progress or its failure above its button.
import type { ComponentChildren, JSX } from 'preact';

import { ActionStatus, useAction } from '../results/action.js';

interface Props {
  action: string; // the button's label
  isDestructive?: boolean;
  isDisabled?: boolean;
  submit: (data: FormData) => Promise<void>;
  children: ComponentChildren;
}

export function Form({
  action: label,
  isDestructive = false,
  isDisabled = false,
  submit,
  children,
}: Props): JSX.Element {
  const action = useAction();
  const { isPending } = action;
  return (
    <form
      class="form"
      onSubmit={(event) => {
        event.preventDefault();
        const form = event.currentTarget;
        action.run(submit(new FormData(form)).then(() => form.reset()));
      }}
    >
      {children}
      <ActionStatus action={action} />
      <button
        class={isDestructive ? 'button grave' : 'button main'}
        disabled={isPending || isDisabled}
        aria-busy={isPending}
      >
        {label}
      </button>
    </form>
  );
}
