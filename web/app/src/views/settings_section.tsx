// The parts of the settings: a titled group of rows, and a row that expands.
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

export function Disclosure({
  icon,
  title,
  children,
  onToggle,
}: Props & { onToggle?: (isOpen: boolean) => void }): JSX.Element {
  return (
    <details onToggle={({ currentTarget }) => onToggle?.(currentTarget.open)}>
      <summary>
        <Icon name={icon} /> {title}
      </summary>
      {children}
    </details>
  );
}
