// The row of quick reactions, in the message menu and in the photo viewer.
import type { Message } from '@chasqui/client';
import type { JSX } from 'preact';

import { writingTexts } from '../composer/texts.js';
import { may } from '../groups/rights.js';
import { texts } from '../i18n.js';
import { reactionsOf } from '../message_details/queued_choices.js';
import { isErased } from '../message_lookup.js';
import { attempt } from '../results/report.js';
import { Icon } from './icon.js';

const usual = ['👍', '❤️', '😂', '😮', '😢', '🙏', '🎉'];

// Replies, reactions, edits and pins need an accepted message in a conversation in which the user may send.
export function acceptsActions(message: Message): boolean {
  return message.number !== undefined && !isErased(message) && may(message.conversation, 'send');
}

export function ownReaction(message: Message): string | undefined {
  return reactionsOf(message).find(({ from }) => from === message.conversation.account.me)?.text;
}

export function toggleReaction(message: Message, emoji: string): void {
  attempt(message.react(emoji === ownReaction(message) ? '' : emoji));
}

interface Props {
  message: Message;
  react: (emoji: string) => void;
  showAll: () => void;
}

export function ReactionRow({ message, react, showAll }: Props): JSX.Element {
  const own = ownReaction(message);
  // The user's reaction is always offered, so that one press removes it.
  const offered = own && !usual.includes(own) ? [...usual.slice(0, -1), own] : usual;
  const { otherReaction } = writingTexts();
  return (
    <div class="signs" role="group" aria-label={texts.value.react}>
      {offered.map((emoji) => (
        <button key={emoji} type="button" aria-pressed={emoji === own} onClick={() => react(emoji)}>
          {emoji}
        </button>
      ))}
      <button type="button" aria-label={otherReaction} title={otherReaction} onClick={showAll}>
        <Icon name="plus" />
      </button>
    </div>
  );
}
