// The conditions of a search, applied to a loaded message.
import { folded, searchTerms } from '../base/folded.js';
import type { Content } from '../chat/contents.js';
import type { Payload } from '../gen/proto/client_pb.js';
import type { Person } from '../people/person.js';
import { bitsOf, kindBits } from './search_block.js';

export interface MessageFilters {
  /**
   * Finds only images and videos (`media`), other attachments (`files`), text that resembles a web address (`links`),
   * messages with `mentionsMe`, or calls.
   */
  has?: 'media' | 'files' | 'links' | 'mentions' | 'calls' | undefined;
  /** Finds only messages that this user has sent. */
  from?: Pick<Person, 'id'> | undefined;
  /** Finds only messages from this time on. */
  since?: Date | undefined;
  /** Finds only messages before this time. */
  until?: Date | undefined;
}

interface Searched {
  content: Content;
  payloadNow: Payload;
  searchText: string;
  from: Person;
  time: Date;
  mentionsMe: boolean;
}

const searchableKinds: Content['kind'][] = ['text', 'files', 'poll', 'place', 'contact'];

function hasKind({ content, payloadNow, mentionsMe }: Searched, has: MessageFilters['has']): boolean {
  if (has === 'calls') return content.kind === 'call';
  if (!searchableKinds.includes(content.kind)) return false;
  return has === 'mentions' ? mentionsMe : !has || (bitsOf(payloadNow) & kindBits[has]) !== 0;
}

export function matchesSearch(message: Searched, mentioned: Person[], words: string, filters: MessageFilters): boolean {
  const { has, from, since, until } = filters;
  if (from && from.id !== message.from.id) return false;
  if ((since && message.time < since) || (until && message.time >= until) || !hasKind(message, has)) return false;
  const names = mentioned.flatMap(({ name, nickname = '' }) => [name, nickname]);
  const text = folded([message.searchText, ...names].join('\n'));
  return searchTerms(words).every((term) => text.includes(term));
}
