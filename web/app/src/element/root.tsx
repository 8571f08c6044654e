// Everything inside an element's shadow root.
import type { Conversation } from '@chasqui/client';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { language, texts } from '../i18n.js';
import { IconButton } from '../views/icon.js';
import { ConversationView } from './conversation.js';
import { Inbox } from './inbox.js';
import type { ChatState } from './state.js';
import { elementTexts } from './texts.js';

export type Status = 'connecting' | 'cannotConnect' | 'loggedOut' | 'unavailable';

interface Props {
  state: ChatState | undefined;
  status: Status; // shown while there is no `state`
  conversation: string | null; // an ID or a username; null for the inbox
  theme: string | null;
  onError: (error: unknown) => void;
}

function Named({ state, name, onError }: { state: ChatState; name: string; onError: Props['onError'] }): JSX.Element {
  const [found, setFound] = useState<Conversation | null>();
  useEffect(() => {
    if (!name) return; // The page has yet to learn the ID.
    state.account.conversation(name).then(setFound, (error: unknown) => {
      setFound(null);
      if (!state.account.ended) onError(error);
    });
  }, []);
  if (found) return <ConversationView state={state} conversation={found} />;
  return <p class="status">{elementTexts()[found === null ? 'unavailable' : 'connecting']}</p>;
}

export function Root({ state, status, conversation, theme, onError }: Props): JSX.Element {
  const t = texts.value;
  // Most pages are light whatever the system prefers, so following the system is opt-in.
  const shownTheme = theme === 'auto' ? undefined : theme === 'dark' ? 'dark' : 'light';
  return (
    <div class="root" lang={language.value} dir={t.direction === 'rtl' ? 'rtl' : 'ltr'} data-theme={shownTheme}>
      {!state ? (
        <p class="status" role="status">
          {elementTexts()[status]}
        </p>
      ) : conversation === null ? (
        <Inbox key={state} state={state} />
      ) : (
        <Named key={conversation} state={state} name={conversation} onError={onError} />
      )}
      {state?.notice.value && (
        <p class="problem" role="alert">
          {state.notice.value}
          <IconButton icon="close" label={t.dismiss} onClick={() => (state.notice.value = '')} />
        </p>
      )}
      <p class="unseen" aria-live="polite">
        {state?.announcement.value}
      </p>
    </div>
  );
}
