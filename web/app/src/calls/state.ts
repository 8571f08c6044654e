// The call that this page shows.
import { signal } from '@preact/signals';

// The part of CallSession that the page needs before that class is loaded.
export interface ShownCall {
  readonly isOver: boolean;
  expand(): void;
  close(): void;
}

export const shownCall = signal<ShownCall | undefined>(undefined);

const relayKey = 'chasqui calls relay';
export const relaysCalls = {
  get: (): boolean => localStorage.getItem(relayKey) === 'on',
  set: (isOn: boolean): void => (isOn ? localStorage.setItem(relayKey, 'on') : localStorage.removeItem(relayKey)),
};
