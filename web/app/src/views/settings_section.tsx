// A titled group of rows in the settings.
import type { ComponentChildren, JSX } from 'preact';

import { Icon, type IconName } from './icon.js';

interface Props {
  icon: IconName;
  title: string;
  children: ComponentChildren;
}

export function Section({ icon, title, children }: Props): JSX.Element {
  return (
    <section>
      <h3>
        <Icon name={icon} /> {title}
      </h3>
      <div class="settings-group">{children}</div>
    </section>
  );
}
