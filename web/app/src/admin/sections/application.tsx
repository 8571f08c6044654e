// The mode of a bot that logs in guests (docs/using/embedded_chat.md).
import type { JSX } from 'preact';

import { botPath, send } from '../api.js';
import type { Account } from '../types.js';
import { ActionButton, type Action } from '../ui/dialogs.js';
import { Badge, Panel } from '../ui/elements.js';

export const confinedText = 'Guests reach only this bot and the conversations that they are put into.';
export const openText = 'Guests can look up and write to every user and bot whose username they know.';

// An older node reports no mode.
export const isApplication = ({ is_confined, devices }: Account): boolean =>
  is_confined !== undefined || devices.some(({ scopes }) => scopes.includes('embed'));

export function ModeBadge({ bot }: { bot: Account }): JSX.Element {
  return bot.is_confined ? <Badge>Confined application</Badge> : <Badge tone="warning">Open application</Badge>;
}

const changeMode = (bot: Account): Action => ({
  title: bot.is_confined ? 'Unconfine' : 'Confine',
  text: bot.is_confined
    ? `The guests of @${bot.handle} will be able to look up and write to every user and bot, and to create groups.`
    : `The guests of @${bot.handle} keep their history, but can no longer write in groups that they created, or in ` +
      'direct chats that they began, unless a person has answered their message request.',
  isDestructive: bot.is_confined,
  async run() {
    await send('PUT', `${botPath(bot)}/confinement`, { is_confined: !bot.is_confined });
    return `@${bot.handle} is now ${bot.is_confined ? 'open' : 'confined'}.`;
  },
});

export function Application({ bot }: { bot: Account }): JSX.Element {
  return (
    <Panel
      title="Application"
      text="This bot logs in the users of an embedded chat as guests."
      action={<ActionButton action={changeMode(bot)} isPrimary={!bot.is_confined} />}
    >
      <p>
        <ModeBadge bot={bot} /> {bot.is_confined ? confinedText : <b>{openText} Confine it unless you trust them.</b>}
      </p>
    </Panel>
  );
}
