// The arrow keys of every menu. Up and down treat the row of reactions as one entry, and left and right move within it.
import type { TargetedKeyboardEvent } from 'preact';

import { texts } from '../i18n.js';

export function moveInMenu(event: TargetedKeyboardEvent<HTMLElement>): void {
  const all = (selector: string): HTMLElement[] => [...event.currentTarget.querySelectorAll<HTMLElement>(selector)];
  const target = event.target as HTMLElement;
  const reactions = all('.signs button:enabled');
  const sideways = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
  const isInReactions = reactions.includes(target);
  const entries = sideways
    ? reactions
    : [...(isInReactions ? [target] : reactions.slice(0, 1)), ...all('.actions button')];
  const at = entries.indexOf(target);
  const next = sideways
    ? at + (texts.peek().direction === 'rtl' ? -sideways : sideways)
    : { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: -1 }[event.key];
  if (at < 0 || next === undefined) return;
  event.preventDefault();
  entries.at(next % entries.length)?.focus();
}
