// Replaces an empty list with an explanation and the next step.
import type { ComponentChildren, JSX } from 'preact';

import { Icon, type IconName } from '../views/icon.js';

interface Props {
  icon: IconName;
  title: string;
  children?: ComponentChildren;
}

export function Empty({ icon, title, children }: Props): JSX.Element {
  return (
    <div class="empty-state">
      <Icon name={icon} />
      <strong>{title}</strong>
      {children}
    </div>
  );
}
