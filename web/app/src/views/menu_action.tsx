// An entry of a menu, which closes the menu before it acts.
import type { JSX } from 'preact';

import type { MenuItem } from '../place.js';
import { closeSheet } from './dialog.js';
import { Icon } from './icon.js';

export function MenuAction({ icon, label, run }: MenuItem): JSX.Element {
  return (
    <li>
      <button
        type="button"
        onClick={() => {
          closeSheet();
          run();
        }}
      >
        <Icon name={icon} /> {label}
      </button>
    </li>
  );
}
