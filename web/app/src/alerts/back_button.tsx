// The button that leaves a chat on a narrow screen, with the number of other unread chats.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';

import { region, texts } from '../i18n.js';
import { show } from '../place.js';
import { unreadChats } from '../push/unread_count.js';
import { IconButton } from '../views/icon.js';
import { watchNames } from '../watch.js';
import { alertTexts } from './texts.js';

const countShownMax = 99;

export function BackButton({ conversation }: { conversation: Conversation }): JSX.Element {
  watchNames();
  const count = unreadChats(conversation.account).filter((one) => one !== conversation).length;
  return (
    <span class="only-narrow back-button">
      <IconButton icon="back" label={texts.value.back} onClick={() => show(undefined)} />
      {count > 0 && (
        <span class="back-count" role="img" aria-label={alertTexts().unreadChats(count)}>
          {Math.min(count, countShownMax).toLocaleString(region.value)}
          {count > countShownMax && '+'}
        </span>
      )}
    </span>
  );
}
