// The starred messages of all chats or of one, newest first.
import type { Conversation, Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { attempt } from '../place.js';
import { plainText } from '../plain_text.js';
import { account, connection } from '../session.js';
import { Dialog } from '../views/dialog.js';
import { IconButton } from '../views/icon.js';
import { Rows } from '../views/rows.js';
import { watchNames } from '../watch.js';
import { Empty } from './empty.js';
import { MessageRow } from './message_row.js';
import { organizeTexts } from './texts.js';

// Returns undefined until the first load has finished.
function useStarred(conversation: Conversation | undefined): Message[] | undefined {
  watchNames();
  const [found, setFound] = useState<Message[]>();
  const stars = account()
    .conversations.map(({ settings }) => settings.starred.join())
    .join(';');
  useEffect(() => {
    let isWanted = true;
    attempt(
      account()
        .starredMessages({ conversation })
        .then((messages) => isWanted && setFound(messages)),
    );
    return () => void (isWanted = false);
  }, [conversation, stars, connection.value.isSynced]);
  return found?.filter(({ isStarred }) => isStarred);
}

export function Starred({ conversation }: { conversation: Conversation | undefined }): JSX.Element {
  const t = organizeTexts();
  const messages = useStarred(conversation);
  return (
    <Dialog title={t.starred} kind="starred-list">
      {messages?.length === 0 ? (
        <Empty icon="star" title={t.noStarred}>
          <p>{t.howToStar}</p>
        </Empty>
      ) : (
        <Rows
          items={messages ?? []}
          keyOf={(message) => `${message.conversation.id}/${String(message.number)}`}
          rem={4.5}
          label={t.starred}
          render={(message, tabIndex) => (
            <div class="row-with-button">
              <MessageRow message={message} tabIndex={tabIndex}>
                {plainText(message, texts.value)}
              </MessageRow>
              <IconButton icon="star" label={t.unstar} tabIndex={tabIndex} onClick={() => attempt(message.unstar())} />
            </div>
          )}
        />
      )}
    </Dialog>
  );
}
