// Changes of settings that the server has not confirmed yet. They are kept outside the views, so that a control still
// shows its change as pending after its dialog was closed and opened again.
import { signal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';

import { Icon } from '../views/icon.js';
import { ActionStatus, useAction, type Action } from './action.js';
import { resultTexts } from './texts.js';

const changes = signal<ReadonlyMap<string, { value: unknown }>>(new Map()); // the latest change of each setting

export interface Change<Value> extends Action {
  wanted: Value | undefined; // Show this instead of the stored value while it is defined.
  start: (value: Value, request: Promise<unknown>, done?: string) => void;
}

// `key` names the setting.
export function useChange<Value>(key: string): Change<Value> {
  const action = useAction();
  const start = (value: Value, request: Promise<unknown>, done = ''): void => {
    const change = { value };
    const finish = (): void => {
      if (changes.peek().get(key) !== change) return;
      changes.value = new Map([...changes.peek()].filter(([other]) => other !== key));
    };
    changes.value = new Map(changes.peek()).set(key, change);
    action.run(request.finally(finish), done);
  };
  const change = changes.value.get(key);
  return { ...action, isPending: change !== undefined, wanted: change?.value as Value | undefined, start };
}

export function PendingMark(): JSX.Element {
  return (
    <span class="pending-mark" role="img" aria-label={resultTexts().saving}>
      <Icon name="clock" />
    </span>
  );
}

interface Props {
  label: string;
  action: Action;
  children: ComponentChildren; // the control, or the value as text
}

// A row with a setting that the server stores, and the state of its last change.
export function StoredSetting({ label, action, children }: Props): JSX.Element {
  return (
    <div class="stored-setting">
      <label class="setting">
        <span>{label}</span>
        {action.isPending && <PendingMark />}
        {children}
      </label>
      <ActionStatus action={action} />
    </div>
  );
}
