// The conversations, and the one field by which people, groups and words are found.
import type { Conversation, Group, Person } from '@chasqui/client';
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect } from 'preact/hooks';

import { isCalled } from '../called.js';
import { conversations } from '../chat_list.js';
import { draftOf, draftSummary } from '../composer/draft.js';
import { watchPending } from '../composer/outbox.js';
import { texts } from '../i18n.js';
import { useLayer } from '../layers.js';
import { nameOf, titleOf } from '../people.js';
import { attempt, open, parseAddress, sheet, show, showPerson } from '../place.js';
import { plainText } from '../plain_text.js';
import { searchWords, useSearch } from '../search.js';
import { account, connection, listVersion } from '../session.js';
import { shortTime } from '../times.js';
import { useMessage, watchNames } from '../watch.js';
import { Avatar, BotBadge, Face } from './avatar.js';
import { DirectoryResults, useDirectory } from './directory.js';
import { excerpt } from './highlight.js';
import { Icon, IconButton } from './icon.js';
import { Rows } from './rows.js';
import { StorageHint } from './storage_hint.js';
import { Tick } from './tick.js';

const rowRem = 4.5;
const view = signal<'known' | 'requests'>('known');
let firstInDirectory: Person | undefined; // of the results that are shown

export function Sidebar(): JSX.Element {
  const t = texts.value;
  const words = searchWords.value;
  const setWords = (typed: string): void => void (searchWords.value = typed);
  useLayoutEffect(() => () => setWords(''), []);
  useLayer(words !== '', () => setWords(''));
  void listVersion.value;
  const requests = conversations('requests');
  if (requests.length === 0 && view.value === 'requests') view.value = 'known';
  useLayer(view.value === 'requests', () => (view.value = 'known'));
  const shown = view.value === 'requests' ? requests : conversations('known');
  return (
    <nav class="sidebar" aria-label={t.conversations}>
      <header class="bar">
        <button
          type="button"
          class="me"
          aria-label={t.settings}
          title={t.settings}
          onClick={() => {
            sheet.value = { kind: 'settings' };
          }}
        >
          <Face person={account().me} size="small" />
        </button>
        <h1>
          Chasqui
          {!connection.value.isOnline && <small role="status">{t.offline}</small>}
        </h1>
        <IconButton
          icon="group"
          label={t.newGroup}
          onClick={() => {
            sheet.value = { kind: 'newGroup' };
          }}
        />
      </header>
      <div class="find">
        <Icon name="search" />
        <input
          type="search"
          aria-label={t.findLabel}
          placeholder={t.find}
          value={words}
          autocomplete="off"
          autocapitalize="none"
          onInput={(event) => {
            setWords(event.currentTarget.value);
          }}
          onKeyDown={(event) => {
            if (event.key === 'Escape') setWords('');
            if (event.key !== 'Enter') return;
            event.preventDefault(); // otherwise this key also presses a button of the dialog that it opens
            if (goTo(words)) setWords('');
          }}
        />
      </div>
      {words.trim() ? (
        <Found
          words={words}
          done={() => {
            setWords('');
          }}
        />
      ) : (
        <>
          {requests.length > 0 && (
            <button
              type="button"
              class="requests"
              aria-pressed={view.value === 'requests'}
              onClick={() => {
                view.value = view.value === 'requests' ? 'known' : 'requests';
              }}
            >
              <Icon name={view.value === 'requests' ? 'back' : 'user'} />
              {view.value === 'requests' ? t.allConversations : t.requests(requests.length)}
            </button>
          )}
          {shown.length === 0 ? (
            <Beginning />
          ) : (
            <Rows
              items={shown}
              keyOf={(one) => one.id}
              rem={rowRem}
              label={t.conversations}
              render={(one, tabIndex) => <Row conversation={one} tabIndex={tabIndex} />}
            />
          )}
        </>
      )}
      <StorageHint />
    </nav>
  );
}

// To the link or handle that was typed; if there is none, to the first conversation or user of that name. False: nowhere.
function goTo(words: string): boolean {
  const address = parseAddress(words);
  const called = /^\s*(@|$)/.test(words) ? undefined : conversations('known').find(isCalled(words));
  const listed = words.includes('@') ? undefined : firstInDirectory;
  if (address && 'join' in address) {
    sheet.value = { kind: 'join', link: address.join };
  } else if (address) {
    attempt(
      showPerson(address.handle).catch((error: unknown) => {
        if (called) return show(called);
        if (listed) return showPerson(listed.handle);
        throw error;
      }),
    );
  } else if (called) {
    show(called);
  } else if (listed) {
    attempt(showPerson(listed.handle));
  }
  return (address ?? called ?? listed) !== undefined;
}

function Beginning(): JSX.Element {
  const t = texts.value;
  return (
    <div class="beginning">
      <p>{t.beginning}</p>
      <p>
        {t.yourHandle} <strong dir="ltr">@{account().me.handle}</strong>
      </p>
    </div>
  );
}

function Row({ conversation, tabIndex }: { conversation: Conversation; tabIndex: number }): JSX.Element {
  watchNames();
  const t = texts.value;
  const { last, unread, unreadMentions } = conversation;
  useMessage(last);
  const isOpen = open.value?.conversation === conversation;
  const draft = isOpen ? '' : draftSummary(draftOf(conversation), t).slice(0, 200);
  const hasFailed = watchPending(conversation).some(({ failure }) => failure !== undefined);
  const placeholder = conversation.isInvitation ? t.invitation : '';
  const isFromOther = last && !last.isMine && conversation.isGroup && last.content.kind !== 'change';
  // A group that this device was never told the title or the picture of.
  useEffect(() => {
    const group = conversation as Group;
    if (conversation.isGroup && !conversation.isInvitation && !(group.name && group.pictureId !== undefined))
      void group.info().then(
        () => listVersion.value++,
        () => undefined,
      );
    // After a reload, the SDK has not loaded the name of somebody for whom there is only a draft.
    const { other } = conversation;
    if (other?.handle.startsWith('#'))
      void conversation.account.learn([BigInt(other.id)]).then(() => listVersion.value++);
  }, [conversation]);
  return (
    <button
      type="button"
      class={unread > 0 ? 'row is-unread' : 'row'}
      tabIndex={tabIndex}
      aria-current={isOpen}
      onClick={() => {
        if (conversation.isInvitation) sheet.value = { kind: 'join', link: conversation.id };
        else show(conversation);
      }}
    >
      <Avatar conversation={conversation} />
      <span class="row-text">
        <span class="row-line">
          <span class="row-title">
            <bdi>{titleOf(conversation)}</bdi>
            <BotBadge person={conversation.other} />
          </span>
          {last && <time dateTime={last.time.toISOString()}>{shortTime(last.time)}</time>}
        </span>
        <span class="row-line">
          <span class="row-last">
            {draft ? <em>{t.draft}: </em> : last?.isMine && last.content.kind !== 'change' && <Tick message={last} />}
            <bdi>
              {draft || (last ? `${isFromOther ? `${nameOf(last.from)}: ` : ''}${plainText(last, t)}` : placeholder)}
            </bdi>
          </span>
          {hasFailed && <small class="trouble">{t.notSent}</small>}
          {unreadMentions > 0 && (
            <span class="badge" title={t.mentioned}>
              <span aria-hidden="true">@</span>
              <span class="unseen">{t.mentioned}</span>
            </span>
          )}
          {unread > 0 && (
            <span class="badge">
              {unread > 999 ? '999+' : unread}
              <span class="unseen"> {t.unread}</span>
            </span>
          )}
        </span>
      </span>
    </button>
  );
}

// People and groups by their names, whoever has that very handle, and messages with these words.
function Found({ words, done }: { words: string; done: () => void }): JSX.Element {
  const t = texts.value;
  const messages = useSearch(words);
  const known = conversations('known').filter(isCalled(words));
  const address = parseAddress(words);
  const people = useDirectory(words)?.filter(({ id }) => !known.some(({ other }) => other?.id === id));
  useLayoutEffect(() => {
    firstInDirectory = people?.[0];
    return () => (firstInDirectory = undefined);
  });
  const isKnown = address && 'handle' in address && known.some((one) => one.other?.handle === address.handle);
  return (
    <div class="found">
      {address && !isKnown && (
        <button
          type="button"
          class="row"
          onClick={() => {
            if ('join' in address) sheet.value = { kind: 'join', link: address.join };
            else attempt(showPerson(address.handle));
            done();
          }}
        >
          <span class="avatar">
            <Icon name={'join' in address ? 'link' : 'user'} />
          </span>
          <span class="row-text">{'join' in address ? t.joinGroup : t.writeTo(`@${address.handle}`)}</span>
        </button>
      )}
      {known.slice(0, 20).map((one) => (
        <Row key={one.id} conversation={one} tabIndex={0} />
      ))}
      <DirectoryResults
        people={people}
        choose={({ handle }) => {
          attempt(showPerson(handle));
          done();
        }}
      />
      {messages && messages.length > 0 && <h2>{t.messages}</h2>}
      {messages?.map((message) => (
        <button
          key={`${message.conversation.id}/${String(message.number)}`}
          type="button"
          class="row"
          onClick={() => {
            show(message.conversation, message.number);
          }}
        >
          <Avatar conversation={message.conversation} />
          <span class="row-text">
            <span class="row-line">
              <span class="row-title">
                <bdi>{titleOf(message.conversation)}</bdi>
              </span>
              <time dateTime={message.time.toISOString()}>{shortTime(message.time)}</time>
            </span>
            <span class="row-last" dir="auto">
              {excerpt(message.searchText, words)}
            </span>
          </span>
        </button>
      ))}
      {!address && known.length === 0 && people?.length === 0 && messages?.length === 0 && (
        <p class="nothing">{t.nothingFound}</p>
      )}
    </div>
  );
}
