// The label of a person. It depends on no session, so the embedded chat shares it. Views use people.ts.
import type { Person } from '@chasqui/client';
import { signal, type ReadonlySignal } from '@preact/signals';

import { texts } from '../i18n.js';
import { labelText, type Label } from './label_text.js';

// The sender of the server's changes to a group. No account can have this handle.
const serverHandle = 'server-admin';

// The web client compares each name with all that the user knows (circle.ts). The embedded chat has its own rule.
export const labelRule = signal<ReadonlySignal<(person: Person) => Label> | undefined>(undefined);

// Also renders the calling view again when the labels change.
export function labelOf(person: Person): Label {
  if (person.handle === serverHandle) return { name: texts.value.serverAdministration };
  return labelRule.value?.value(person) ?? { name: '…' };
}
// The label as plain text. Where it could be cut off, use <Name> or <Title> in views/avatar.tsx.
export function nameOf(person: Person): string {
  return labelText(labelOf(person));
}
