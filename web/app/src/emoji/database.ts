// The emoji that the picker shows, and the user's recent emoji and skin tone.
//
// The build puts this class in place of the library's IndexedDB store (emoji.js). That store ranks emoji by frequency
// instead of recency, distinguishes accents in a search, and would keep the user's history after logging out.
import { folded } from '@chasqui/client';
import type { NativeEmoji } from 'emoji-picker-element/shared.js';

import { Records } from '../composer/records.js';
import { emojiPrefix } from '../local_data.js';

declare const EMOJI: Record<string, string>; // from bundle.js: the path of each language's data

type Emoji = Pick<NativeEmoji, 'unicode' | 'annotation' | 'group' | 'version' | 'skins'> & {
  aliases: string[]; // the shortcodes and the English name
  keywords: string;
};
interface Preferences {
  recent: string[];
  skinTone: number;
}

const recentMax = 16;
const downloadMsMax = 60_000;
const stored = new Records<Preferences>(emojiPrefix);
const loaded = new Map<string, Emoji[]>(); // by language

const preferences = (): Preferences => stored.get('picker') ?? { recent: [], skinTone: 0 };
const withoutSelectors = (emoji: string): string => emoji.replaceAll('\ufe0f', '');
const wordsOf = (text: string): string[] => folded(text).match(/[^\s_:,"()]+/g) ?? [];

// Must resolve before a picker for this language is created.
export async function loadEmoji(language: string): Promise<void> {
  if (loaded.has(language)) return;
  const response = await fetch(EMOJI[language] ?? '', { signal: AbortSignal.timeout(downloadMsMax) });
  if (!response.ok) throw new Error(`cannot load ${response.url}: HTTP ${String(response.status)}`);
  loaded.set(language, (await response.json()) as Emoji[]);
}

// The library calls these members by name.
export class Database {
  readonly locale: string;
  readonly dataSource: string;
  readonly #all: Emoji[];
  readonly #byUnicode = new Map<string, Emoji>();
  #index: { emoji: Emoji; names: string[]; words: string }[] | undefined;

  constructor({ locale, dataSource }: { locale: string; dataSource: string }) {
    this.locale = locale;
    this.dataSource = dataSource;
    this.#all = loaded.get(locale) ?? [];
    for (const emoji of this.#all) {
      const variants = (emoji.skins ?? []).map((skin) => ({ ...emoji, ...skin, skins: undefined }));
      for (const one of [emoji, ...variants]) this.#byUnicode.set(withoutSelectors(one.unicode), one);
    }
  }
  ready(): Promise<void> {
    return Promise.resolve();
  }
  close(): Promise<void> {
    return Promise.resolve();
  }

  getEmojiByGroup(group: number): Emoji[] {
    return this.#all.filter((emoji) => emoji.group === group);
  }
  getEmojiByUnicodeOrName(unicode: string): Emoji | undefined {
    return this.#byUnicode.get(withoutSelectors(unicode));
  }
  // Finds a pasted emoji, or those with a keyword that starts with each word. Those with a name or shortcode
  // that starts with the query come first, the shortest first. Those with whole keywords follow.
  getEmojiBySearchQuery(query: string): Emoji[] {
    const pasted = this.getEmojiByUnicodeOrName(query.trim());
    if (pasted) return [pasted];
    const terms = wordsOf(query);
    if (terms.length === 0) return [];
    this.#index ??= this.#all.map((emoji) => {
      const names = [emoji.annotation, ...emoji.aliases].map((name) => wordsOf(name).join(' '));
      return { emoji, names, words: ` ${names.join(' ')} ${wordsOf(emoji.keywords).join(' ')} ` };
    });
    const typed = terms.join(' ');
    return this.#index
      .filter(({ words }) => terms.every((term) => words.includes(` ${term}`)))
      .map(({ emoji, names, words }) => {
        const lengths = names.filter((name) => name.startsWith(typed)).map(({ length }) => length);
        const hasWholeWords = terms.every((term) => words.includes(` ${term} `));
        return { emoji, nameLength: Math.min(Number.MAX_SAFE_INTEGER, ...lengths), hasWholeWords };
      })
      .sort((a, b) => a.nameLength - b.nameLength || Number(b.hasWholeWords) - Number(a.hasWholeWords))
      .map(({ emoji }) => emoji);
  }

  getPreferredSkinTone(): number {
    return preferences().skinTone;
  }
  setPreferredSkinTone(skinTone: number): void {
    stored.set('picker', { ...preferences(), skinTone });
  }
  getTopFavoriteEmoji(limit: number): Emoji[] {
    const { recent } = preferences();
    return recent.flatMap((unicode) => this.getEmojiByUnicodeOrName(unicode) ?? []).slice(0, limit);
  }
  incrementFavoriteEmojiCount(unicode: string): void {
    const recent = [...new Set([unicode, ...preferences().recent])].slice(0, recentMax);
    stored.set('picker', { ...preferences(), recent });
  }
}
