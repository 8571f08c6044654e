// One conversation of the embedded chat.
import type { Conversation, Group, Message } from '@chasqui/client';
import type { ComponentChildren, JSX } from 'preact';
import { useCallback, useEffect, useMemo, useRef, useState } from 'preact/hooks';

import { bubbleLabel } from '../chat_view/bubble_frame.js';
import { MessageList } from '../chat_view/message_list.js';
import { texts } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { isAboutConnection, reasonOf } from '../reason.js';
import { Timeline } from '../timeline.js';
import { IconButton } from '../views/icon.js';
import { attach, Composer, draftOf } from './composer.js';
import { MessageRow, Text } from './message.js';
import { titleOf, type ChatState } from './state.js';
import { elementTexts } from './texts.js';

const watchedMax = 32;

interface Props {
  state: ChatState;
  conversation: Conversation;
}

// Returns the timeline, and why it could not be loaded. It tries again whenever the connection or the group changes.
function useTimeline({ state, conversation }: Props): [Timeline, unknown] {
  const timeline = useMemo(() => new Timeline(conversation), [conversation]);
  const [failure, setFailure] = useState<unknown>();
  useEffect(() => () => timeline.close(), [timeline]);
  const isRetryDue = failure !== undefined && `${String(state.account.isSynced)} ${conversation.name}`;
  const hasLoaded = useRef(false);
  useEffect(() => {
    if (hasLoaded.current) return;
    timeline.goTo('resume').then(() => {
      hasLoaded.current = true;
      setFailure(undefined);
    }, setFailure);
  }, [timeline, isRetryDue]);
  return [timeline, failure];
}

// A group that the user is not in looks like an empty one until the server is asked.
function useIsStranger({ state: { account }, conversation }: Props): boolean {
  const isUnknown = conversation.isGroup && !conversation.last && !(conversation as Group).knownInfo;
  const [isRefused, setRefused] = useState(false);
  useEffect(() => {
    if (isUnknown && account.isSynced)
      (conversation as Group).info().catch((error: unknown) => setRefused(!isAboutConnection(error)));
  }, [isUnknown, account.isSynced]);
  return isUnknown && isRefused;
}

// Typing indicators need a subscription to each member.
function useTyping({ state: { account }, conversation }: Props): void {
  const members = conversation.other
    ? [conversation.other]
    : (conversation as Group).knownInfo?.members.map(({ person }) => person);
  const others = (members ?? []).filter((person) => person !== account.me).slice(0, watchedMax);
  useEffect(() => {
    if (others.length > 0) inBackground(account.watch(...others));
  }, [others.map(({ id }) => id).join()]);
}

// A refusal can arrive after a reload, when its message is no longer in the timeline.
function Refusals({ state, timeline }: { state: ChatState; timeline: Timeline }): JSX.Element {
  void state.version.value;
  const t = texts.value;
  const { account } = state;
  const shown = timeline.messages.value.map(({ failure }) => failure?.refusalId);
  const refusals = account.refusals.filter(
    ({ id, conversation }) => conversation === timeline.conversation && !shown.includes(id),
  );
  return (
    <>
      {refusals.slice(-3).map(({ id, error }) => (
        <p key={id} class="problem" role="alert">
          {t.notSent}: {reasonOf(error)}
          <IconButton icon="close" label={t.dismiss} onClick={() => state.attempt(account.dismissRefusal(id))} />
        </p>
      ))}
    </>
  );
}

export function ConversationView({ back, ...props }: Props & { back?: ComponentChildren }): JSX.Element {
  const { state, conversation } = props;
  const { account } = state;
  const t = texts.value;
  void state.version.value;
  const [timeline, failure] = useTimeline(props);
  useTyping(props);
  useEffect(
    () =>
      account.on('message', (message) => {
        if (message.conversation === conversation) state.announcement.value = bubbleLabel(message);
      }),
    [conversation],
  );
  const field = useRef<HTMLTextAreaElement>(null);
  const reply = useCallback(
    (message: Message): void => {
      draftOf(conversation).replyTo.value = message;
      field.current?.focus();
    },
    [conversation],
  );
  const group = conversation.isGroup ? (conversation as Group) : undefined;
  const isRefused = useIsStranger(props) || (failure !== undefined && !isAboutConnection(failure));
  const canSend = !isRefused && group?.may('send') !== false;
  const takeFiles = (event: DragEvent): void => {
    if (!canSend || !event.dataTransfer?.types.includes('Files')) return;
    event.preventDefault();
    if (event.type === 'drop') attach(state, draftOf(conversation), event.dataTransfer.files);
  };
  if (isRefused && !conversation.isInvitation) return <p class="status">{elementTexts().unavailable}</p>;
  return (
    <div class="chat" onDragOver={takeFiles} onDrop={takeFiles}>
      <div class="bar" part="header">
        {back}
        <div class="head-text">
          <bdi class="head-title name">{titleOf(conversation)}</bdi>
          <small role="status">{account.isOnline ? state.typingLine(conversation) : t.waitingForNetwork}</small>
        </div>
      </div>
      <MessageList
        timeline={timeline}
        host={state}
        renderMessage={(message, isFirst, tabIndex) => (
          <MessageRow {...{ state, message, timeline, isFirst, tabIndex }} onReply={canSend ? reply : undefined} />
        )}
        lastRows={[...timeline.streams.value].map(([person, text]) => (
          <li key={person.id} class="line is-first">
            <div class="bubble" inert>
              <Text text={text} />
            </div>
          </li>
        ))}
        empty={<p class="change">{t.nothingYet}</p>}
        overlay={({ showsEnd }) =>
          showsEnd && (
            <IconButton
              icon="down"
              class="to-end"
              label={t.toNewest}
              onClick={() => state.attempt(timeline.goTo('end'))}
            />
          )
        }
      />
      <Refusals state={state} timeline={timeline} />
      {canSend ? <Composer state={state} timeline={timeline} field={field} /> : <ReadOnly {...props} />}
    </div>
  );
}

function ReadOnly({ state, conversation }: Props): JSX.Element {
  const t = texts.value;
  const { isInvitation, isMember, knownInfo } = conversation as Group;
  const role = knownInfo?.permissions.send ?? 'member';
  return (
    <p class="decision">
      {isInvitation ? (
        <button type="button" class="button main" onClick={() => state.attempt(state.account.join(conversation.id))}>
          {t.joinGroup}
        </button>
      ) : !isMember ? (
        t.notMember
      ) : role === 'member' ? (
        elementTexts().unavailable
      ) : (
        t.onlyRoleSends[role]
      )}
    </p>
  );
}
