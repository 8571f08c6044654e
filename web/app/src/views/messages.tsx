// The messages of the open conversation, with the web client's controls on top of them.
import type { JSX } from 'preact';

import { isChatSeen, seenChat } from '../alerts/screen.js';
import { belongTogether, MessageList, type ListHost } from '../chat_view/message_list.js';
import { region, texts } from '../i18n.js';
import { EmptyChat } from '../reading/empty_chat.js';
import { FloatingDay } from '../reading/floating_day.js';
import { currentMatch } from '../reading/state.js';
import { SwipeToReply } from '../reading/swipe.js';
import { readingTexts } from '../reading/texts.js';
import { ToMention } from '../reading/to_mention.js';
import { attempt } from '../results/report.js';
import { connection, listVersion } from '../session.js';
import type { Timeline } from '../timeline.js';
import { Bubble } from './bubble.js';
import { IconButton } from './icon.js';
import { StreamedAnswers } from './streamed_answers.js';

const countShownMax = 999;

const host: ListHost = {
  isSeen: ({ conversation }) => isChatSeen(conversation),
  changes: [seenChat, connection, listVersion],
  attempt,
};

export function Messages({ timeline, canSend }: { timeline: Timeline; canSend: boolean }): JSX.Element {
  return (
    <MessageList
      timeline={timeline}
      host={host}
      renderMessage={(message, isFirst, tabIndex) => (
        <Bubble message={message} timeline={timeline} isFirst={isFirst} tabIndex={tabIndex} />
      )}
      currentMatch={currentMatch.value}
      lastRows={
        <StreamedAnswers
          timeline={timeline}
          continues={(last, from) => belongTogether(last, { from, time: new Date() })}
        />
      }
      empty={<EmptyChat conversation={timeline.conversation} canSend={canSend} />}
      overlay={({ frame, list, settledTop, showsEnd }) => (
        <>
          <FloatingDay timeline={timeline} frame={frame} settledTop={settledTop} />
          <ToMention timeline={timeline} isFarFromEnd={showsEnd} />
          {showsEnd && timeline.messages.value.length > 0 && <ToEnd timeline={timeline} />}
          {canSend && <SwipeToReply timeline={timeline} list={list} />}
        </>
      )}
    />
  );
}

function ToEnd({ timeline }: { timeline: Timeline }): JSX.Element {
  void listVersion.value;
  const { conversation } = timeline;
  const unread = conversation.isRequest ? 0 : conversation.unread; // A request stays unread until it is accepted.
  return (
    <>
      <IconButton
        icon="down"
        class="to-end"
        label={texts.value.toNewest}
        onClick={() => attempt(timeline.goTo('end'))}
      />
      {unread > 0 && (
        <span class="to-end-count" role="img" aria-label={readingTexts().unread(unread)}>
          {Math.min(unread, countShownMax).toLocaleString(region.value)}
          {unread > countShownMax && '+'}
        </span>
      )}
    </>
  );
}
