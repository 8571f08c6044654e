// Describes the model and the page for the report of a failure.
import type { Scene } from '../scene.js';
import type { Item, Model } from './model.js';
import type { Probed } from './probe.js';

const rowsMax = 30;

function describeItem({ remote, isMine, state, isHidden, isUnread, line, text, files }: Item): string {
  const flags = [remote?.number ?? '?', isMine && 'mine', state, isHidden && 'hidden', isUnread && 'unread'];
  return `  ${flags.filter(Boolean).join(' ')}: ${line?.() ?? [text, ...files].join(' ')}`;
}

// Runs in the page.
function describePage(rowsMax: number): string[] {
  const all = (selector: string): HTMLElement[] => [...document.querySelectorAll<HTMLElement>(selector)];
  return [
    `page: ${String((window as { clockOffsetMs?: number }).clockOffsetMs)} ms ahead`,
    `probe: ${JSON.stringify((window as Probed).probe)}`,
    ...all('nav .row, dialog, .notice, .refusal, .pending-actions, .unsent, .read-only').map(
      ({ className, textContent }) => `  .${className}: ${textContent.slice(0, 500)}`,
    ),
    ...all('.messages').map(
      (one) => `rows, scrolled to ${String(one.scrollTop)} of ${String(one.scrollHeight - one.clientHeight)}:`,
    ),
    ...all('.messages > ol > li')
      .slice(-rowsMax)
      .map(({ dataset, textContent }) => `  ${dataset['number'] ?? '?'}: ${textContent}`),
  ];
}

export async function describeState({ page }: Scene, model: Model): Promise<string> {
  const chats = model.chats.flatMap((chat) => [
    `model of ${chat.title}: ${chat === model.open ? 'open' : 'closed'}, mute ${chat.mute}`,
    ...[...chat.items, ...chat.queued].slice(-rowsMax).map(describeItem),
  ]);
  return [model.isOnline ? 'online' : 'offline', ...chats, ...(await page.evaluate(describePage, rowsMax))].join('\n');
}
