// The results of the chat list's search field: usernames, links, chats, directory entries and messages.
import type { Conversation, Person } from '@chasqui/client';
import type { JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';

import { isCalled } from '../called.js';
import { conversations } from '../chat_list.js';
import { stripFormatting } from '../formatting/strip.js';
import { texts } from '../i18n.js';
import { attempt, parseAddress, sheet, show, showPerson } from '../place.js';
import { useSearch } from '../search.js';
import { DirectoryResults, useDirectory } from '../views/directory.js';
import { excerpt } from '../views/highlight.js';
import { Icon } from '../views/icon.js';
import { ChatRow } from './chat_row.js';
import { MessageRow } from './message_row.js';
import { organizeTexts } from './texts.js';

let shownPeople: Person[] = []; // the directory's results

// Opens the typed link or username, or else the first chat or directory entry that matches. Returns false if none does.
export function goTo(words: string, chats: Conversation[], people = shownPeople): boolean {
  const address = parseAddress(words);
  const called = /^\s*(@|$)/.test(words) ? undefined : chats.find(isCalled(words));
  const listed = words.includes('@') ? undefined : people[0];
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

interface AddressProps {
  words: string;
  known: Conversation[]; // the chats that already have a row
  done?: () => void;
}

// Offers to open the typed username or link.
export function AddressRow({ words, known, done }: AddressProps): JSX.Element | null {
  const t = texts.value;
  const address = parseAddress(words);
  if (!address || ('handle' in address && known.some(({ other }) => other?.handle === address.handle))) return null;
  return (
    <button
      type="button"
      class="row"
      onClick={() => {
        if ('join' in address) sheet.value = { kind: 'join', link: address.join };
        else attempt(showPerson(address.handle));
        done?.();
      }}
    >
      <span class="avatar">
        <Icon name={'join' in address ? 'link' : 'user'} />
      </span>
      <span class="row-text">{'join' in address ? t.joinGroup : t.writeTo(`@${address.handle}`)}</span>
    </button>
  );
}

export function Found({ words, done }: { words: string; done: () => void }): JSX.Element {
  const t = texts.value;
  const messages = useSearch(words);
  const known = conversations('known').filter(isCalled(words));
  const address = parseAddress(words);
  const people = useDirectory(words)?.filter(({ id }) => !known.some(({ other }) => other?.id === id));
  useLayoutEffect(() => {
    shownPeople = people ?? [];
    return () => (shownPeople = []);
  });
  return (
    <div class="found">
      <AddressRow words={words} known={known} done={done} />
      {known.slice(0, 20).map((one) => (
        <ChatRow key={one.id} conversation={one} tabIndex={0} />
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
        <MessageRow key={`${message.conversation.id}/${String(message.number)}`} message={message}>
          {excerpt(stripFormatting(message.searchText), words)}
        </MessageRow>
      ))}
      {!address && known.length === 0 && people?.length === 0 && messages?.length === 0 && (
        <>
          <p class="nothing">{t.nothingFound}</p>
          <p class="search-hint">{organizeTexts().howToFind}</p>
        </>
      )}
    </div>
  );
}
