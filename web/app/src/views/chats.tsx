// The conversations beside the one that is open, and what lies over them.
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect } from 'preact/hooks';

import { AccountNotices } from '../account/notices.js';
import { question } from '../confirm.js';
import { texts } from '../i18n.js';
import { followAddress, open, sheet } from '../place.js';
import { chatVersion } from '../restore/follow.js';
import { RestoreNotice } from '../restore/notice.js';
import { connection, listVersion, session } from '../session.js';
import { Chat } from './chat.js';
import { Confirmation } from './confirmation.js';
import { Icon } from './icon.js';
import { later } from './later.js';
import { Notice } from './notice.js';
import { Sidebar } from './sidebar.js';

const sheets = later(async () => (await import('./sheets.js')).SheetOf);

export function Chats(): JSX.Element {
  const t = texts.value;
  useLayoutEffect(followAddress, []);
  useLayoutEffect(() => () => question.peek()?.answer(false), []);
  useEffect(sheets.load, []);
  useTitle();
  const { value } = open;
  return (
    <div class={value ? 'chats has-open' : 'chats'}>
      <div class="banners">
        {connection.value.isWebSocketBlocked && (
          <p class="connection-banner" role="alert">
            {t.webSocketBlocked}
          </p>
        )}
        <RestoreNotice />
        <AccountNotices />
      </div>
      <Sidebar />
      <main class="open">
        {value ? (
          <Chat key={`${value.conversation.id}/${String(chatVersion.value)}`} request={value} />
        ) : (
          <div class="hint">
            <Icon name="send" />
            <p>{t.chooseSomebody}</p>
          </div>
        )}
      </main>
      {sheet.value ? <sheets.View value={sheet.value} /> : <Notice />}
      <Confirmation />
    </div>
  );
}

function useTitle(): void {
  void listVersion.value;
  const { value } = session;
  const all = value.state === 'in' ? value.account.conversations : [];
  const unread = all.filter((one) => one.unread > 0 && !one.isBlocked).length;
  useLayoutEffect(() => {
    document.title = unread > 0 ? `(${String(unread)}) Chasqui` : 'Chasqui';
    return () => void (document.title = 'Chasqui');
  }, [unread]);
}
