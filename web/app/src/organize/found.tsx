// The results of the chat list's search field: links, chats, people, usernames and messages.
import type { Conversation, Person } from '@chasqui/client';
import type { JSX, RefObject } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';

import { isCalled } from '../called.js';
import { conversations } from '../chat_list.js';
import { PartialNotice } from '../find/partial_notice.js';
import { hasFilter, optionsOf, type Filters } from '../find/search_filters.js';
import { findTexts } from '../find/texts.js';
import { texts } from '../i18n.js';
import { parseAddress, sheet, show, showPerson } from '../place.js';
import { readingTexts } from '../reading/texts.js';
import { attempt } from '../results/report.js';
import { useSearch } from '../search.js';
import { account } from '../session.js';
import { DirectoryResults, usePeople } from '../views/directory.js';
import { messageExcerpt } from '../views/highlight.js';
import { Icon } from '../views/icon.js';
import { ChatRow } from './chat_row.js';
import { MessageRow } from './message_row.js';
import { organizeTexts } from './texts.js';

const pageChats = 20;

// True for a link or an "@username". A plain word that could be a username may just as well be a word of a message.
export function isExplicitAddress(words: string): boolean {
  const address = parseAddress(words);
  return address !== undefined && ('join' in address || words.includes('@'));
}

// Opens a typed link or username. It calls `done` only if that succeeds, so that a failure keeps the search.
export function openAddress(words: string, done?: () => void): void {
  const address = parseAddress(words);
  if (!address) return;
  if ('handle' in address) return attempt(showPerson(address.handle).then(done));
  sheet.value = { kind: 'join', link: address.join };
  done?.();
}

// Accepts the people who are neither the user nor in one of these chats.
export function isNotAmong(chats: Conversation[]): (person: Person) => boolean {
  return (person) => person !== account().me && !chats.some(({ other }) => other === person);
}

interface AddressProps {
  words: string;
  listed: (Person | undefined)[]; // the people who already have a row
  done?: () => void;
}

// Offers to open the typed username or link.
export function AddressRow({ words, listed, done }: AddressProps): JSX.Element | null {
  const t = texts.value;
  const address = parseAddress(words);
  if (!address || ('handle' in address && listed.some((person) => person?.handle === address.handle))) return null;
  return (
    <button type="button" class="row" onClick={() => openAddress(words, done)}>
      <span class="avatar">
        <Icon name={'join' in address ? 'link' : 'user'} />
      </span>
      <span class="row-text">{'join' in address ? t.joinGroup : t.writeTo(`@${address.handle}`)}</span>
    </button>
  );
}

interface Props {
  words: string;
  from: Person | undefined; // If it is set, only this person's messages are listed.
  filters: Filters;
  openFirst: RefObject<(() => void) | null>; // receives a function that opens the first listed chat or person
  done: () => void;
}

export function Found({ words, from, filters, openFirst, done }: Props): JSX.Element {
  const t = texts.value;
  const { messages, isFinished, isPartial, more } = useSearch(words, { from, ...optionsOf(filters) });
  const isFiltered = from !== undefined || hasFilter(filters);
  const name = isFiltered ? '' : words;
  const chats = isFiltered ? [] : conversations('known').filter(isCalled(words));
  const [chatsMax, setChatsMax] = useState(pageChats);
  const found = usePeople(name, isNotAmong(chats));
  useLayoutEffect(() => {
    openFirst.current = () => {
      const [chat, person] = [chats[0], found.people[0]];
      if (chat) show(chat);
      else if (person && isFinished && messages.length === 0) attempt(showPerson(person));
    };
    return () => (openFirst.current = null);
  });
  const isEmpty = chats.length + found.people.length + messages.length === 0 && !parseAddress(name);
  return (
    <div class="found">
      {chats.slice(0, chatsMax).map((one) => (
        <ChatRow key={one.id} conversation={one} tabIndex={0} />
      ))}
      {chats.length > chatsMax && (
        <button type="button" class="button plain more" onClick={() => setChatsMax(chatsMax * 4)}>
          {findTexts().moreChats}
        </button>
      )}
      <AddressRow words={name} listed={[...chats.map(({ other }) => other), ...found.people]} done={done} />
      <DirectoryResults found={found} choose={(person) => attempt(showPerson(person).then(done))} />
      {messages.length > 0 && <h2>{t.messages}</h2>}
      {messages.map((message) => (
        <MessageRow key={`${message.conversation.id}/${String(message.number)}`} message={message}>
          {messageExcerpt(message, words)}
        </MessageRow>
      ))}
      {more && (
        <button type="button" class="button plain more" onClick={more.load}>
          {more.replaces ? findTexts().olderMessages : findTexts().moreMessages}
        </button>
      )}
      {isEmpty && isFinished && !found.isLoading && (
        <>
          <p class="nothing">{t.nothingFound}</p>
          {!isFiltered && <p class="search-hint">{organizeTexts().howToFind}</p>}
        </>
      )}
      {isPartial && <PartialNotice />}
      {isEmpty && !isFinished && !more && <p class="search-hint searching">{readingTexts().searching}</p>}
    </div>
  );
}
