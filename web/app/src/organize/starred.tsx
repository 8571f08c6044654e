// The starred messages of all chats or of one, newest first.
import type { Conversation, Message } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { plainText } from '../plain_text.js';
import { attempt } from '../results/report.js';
import { resultTexts } from '../results/texts.js';
import { Unknown } from '../results/unknown.js';
import { account, connection } from '../session.js';
import { Dialog } from '../views/dialog.js';
import { IconButton } from '../views/icon.js';
import { Rows } from '../views/rows.js';
import { watchNames } from '../watch.js';
import { Empty } from './empty.js';
import { MessageRow } from './message_row.js';
import { organizeTexts } from './texts.js';

interface Loaded {
  messages?: Message[]; // undefined until the first load has finished
  isIncomplete?: boolean;
  error?: unknown;
}

function useStarred(conversation: Conversation | undefined, tries: number): Loaded {
  watchNames();
  const [loaded, setLoaded] = useState<Loaded>({});
  const stars = (): string[] =>
    (conversation ? [conversation] : account().conversations).flatMap((chat) =>
      chat.settings.starred.filter((number) => !chat.isHidden(number)).map((number) => `${chat.id}/${String(number)}`),
    );
  useEffect(() => {
    let isWanted = true;
    account()
      .starredMessages({ conversation })
      .then(
        (messages) => isWanted && setLoaded({ messages, isIncomplete: messages.length < stars().length }),
        (error: unknown) => isWanted && setLoaded({ error }),
      );
    return () => void (isWanted = false);
  }, [conversation, stars().join(), connection.value.isSynced, tries]);
  return { ...loaded, ...(loaded.messages && { messages: loaded.messages.filter(({ isStarred }) => isStarred) }) };
}

export function Starred({ conversation }: { conversation: Conversation | undefined }): JSX.Element {
  const t = organizeTexts();
  const [tries, setTries] = useState(0);
  const { messages, isIncomplete, error } = useStarred(conversation, tries);
  return (
    <Dialog title={t.starred} kind="starred-list">
      {!messages && <Unknown error={error} retry={() => setTries(tries + 1)} />}
      {isIncomplete && <small role="status">{resultTexts().starsMissing}</small>}
      {messages?.length === 0 && !isIncomplete ? (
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
