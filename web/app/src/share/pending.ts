// The share that waits for the user to choose a chat. Each share loads the page, so the page looks for one only then.
import { signal } from '@preact/signals';

import { onErase } from '../local_data.js';
import { readShare, type Share } from './store.js';

export const pendingShare = signal<Share | undefined>(undefined);
onErase(() => (pendingShare.value = undefined));

export function findShare(): void {
  if (!isSecureContext) return;
  readShare().then(
    (share) => (pendingShare.value = share),
    (error: unknown) => console.warn('cannot read the shared items', error),
  );
}
