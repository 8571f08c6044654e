// The line below a group's title that names its members.
import type { Person } from '@chasqui/client';

import { texts } from '../i18n.js';
import { nameOf } from '../people.js';

const namesMax = 8;

// Lists the others alphabetically and the user last. A large group starts with its size.
export function memberLine(members: Person[], me: Person): string {
  const t = texts.value;
  const others = members.filter((person) => person !== me).map(nameOf);
  const names = [...others.sort(new Intl.Collator(t.code).compare), ...(members.includes(me) ? [t.you] : [])];
  // Each name is isolated, so that one in another script does not reorder its neighbours.
  const list = names
    .slice(0, namesMax)
    .map((name) => `\u2068${name}\u2069`)
    .join(t.direction === 'rtl' ? '، ' : ', ');
  return names.length > namesMax ? `${t.people(names.length)}: ${list}…` : list;
}
