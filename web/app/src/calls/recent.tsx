// The list of recent calls. It is a search of the stored messages, so it works offline and forgets an erased call.
import type { Message } from '@chasqui/client';
import type { JSX } from 'preact';

import { Empty } from '../organize/empty.js';
import { titleOf } from '../people.js';
import { show } from '../place.js';
import { useSearch } from '../search.js';
import { shortTime } from '../times.js';
import { Avatar } from '../views/avatar.js';
import { Dialog } from '../views/dialog.js';
import { IconButton } from '../views/icon.js';
import { Rows } from '../views/rows.js';
import { useMessage } from '../watch.js';
import { startCall } from './begin.js';
import { CallSummary, canCall } from './chat_parts.js';
import { isMergedCall } from './entry.js';
import { listTexts } from './list_texts.js';

export function RecentCalls(): JSX.Element {
  const t = listTexts();
  const { messages, isFinished, more } = useSearch('', { has: 'calls' });
  const calls = messages.filter(
    (one) => !isMergedCall(one) && !one.conversation.isRequest && !one.conversation.isBlocked,
  );
  return (
    <Dialog title={t.recent} kind="recent-calls">
      {isFinished && calls.length === 0 ? (
        <Empty icon="phone" title={t.none}>
          <p>{t.howToCall}</p>
        </Empty>
      ) : (
        <Rows
          items={calls}
          keyOf={({ conversation, number }) => `${conversation.id}/${String(number)}`}
          rem={4.5}
          label={t.recent}
          render={(message, tabIndex) => <CallRow message={message} tabIndex={tabIndex} />}
        />
      )}
      {more && (
        <button type="button" class="button" onClick={more.load}>
          {t.older}
        </button>
      )}
    </Dialog>
  );
}

function CallRow({ message, tabIndex }: { message: Message; tabIndex: number }): JSX.Element | null {
  const t = listTexts();
  useMessage(message);
  const { conversation, content, number, time } = message;
  if (content.kind !== 'call') return null;
  const name = titleOf(conversation);
  return (
    <div class="row-with-button">
      <button type="button" class="row" tabIndex={tabIndex} onClick={() => show(conversation, number)}>
        <Avatar conversation={conversation} />
        <span class="row-text">
          <span class="row-line">
            <span class="row-title">
              <bdi>{name}</bdi>
            </span>
            <time dateTime={time.toISOString()}>{shortTime(time)}</time>
          </span>
          <CallSummary message={message} call={content} />
        </span>
      </button>
      {canCall(conversation) && (
        <IconButton
          icon={content.hasVideo ? 'camera' : 'phone'}
          label={content.hasVideo ? t.videoCallTo(name) : t.callTo(name)}
          tabIndex={tabIndex}
          onClick={() => startCall(conversation, content.hasVideo)}
        />
      )}
    </div>
  );
}
