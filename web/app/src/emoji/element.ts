// Creates the element of emoji-picker-element, and searches emoji. This module and the library load on first use.
import ar from 'emoji-picker-element/i18n/ar.js';
import en from 'emoji-picker-element/i18n/en.js';
import es from 'emoji-picker-element/i18n/es.js';
import Picker, { detectEmojiSupportLevel } from 'emoji-picker-element/picker.js';

import { writingTexts } from '../composer/texts.js';
import { texts } from '../i18n.js';
import { Database, loadEmoji } from './database.js';

declare module 'emoji-picker-element/picker.js' {
  // The newest emoji version that the device's font has. The build exports this function (emoji.js).
  export function detectEmojiSupportLevel(): Promise<number>;
}

export interface EmojiSearch {
  locale: string;
  // The best matches, in the user's skin tone. `remember` adds one to the recent emoji.
  find: (query: string, limit: number) => { unicode: string; name: string; remember: () => void }[];
}

const queryLengthMin = 2; // The library shows no results for a shorter one.
const translations: Record<string, typeof en> = { es, ar };

// The picker fills its container, so the columns share the width instead of having a fixed size.
const layout = new CSSStyleSheet();
layout.replaceSync(`
  .emoji-menu { grid-template-columns: repeat(var(--num-columns), minmax(0, 1fr)); justify-items: center; }
  .nav-button { min-width: 0; }
  .favorites { border-top: 1px solid var(--line); }
  #search-results:not(:has(.active)) > :first-child { background: var(--button-hover-background); }
  #search-results:empty::before { content: var(--no-results); grid-column: 1 / -1; padding: 2rem; color: var(--faint); }
`);

export async function loadSearch(locale: string): Promise<EmojiSearch> {
  const [versionMax] = await Promise.all([detectEmojiSupportLevel(), loadEmoji(locale)]);
  const database = new Database({ locale, dataSource: '' });
  const find: EmojiSearch['find'] = (query, limit) =>
    database
      .getEmojiBySearchQuery(query)
      .filter(({ version }) => version <= versionMax)
      .slice(0, limit)
      .map(({ unicode, annotation, skins }) => {
        const skin = skins?.find(({ tone }) => Number(tone) === database.getPreferredSkinTone());
        return {
          unicode: skin && skin.version <= versionMax ? skin.unicode : unicode,
          name: annotation,
          remember: () => database.incrementFavoriteEmojiCount(unicode),
        };
      });
  return { locale, find };
}

// The library needs one Enter to select the first result and another to pick it, and its results lag behind the typing.
function pickFirstOnEnter(picker: Picker, search: EmojiSearch): void {
  const onKeyDown = (event: KeyboardEvent): void => {
    const [field] = event.composedPath();
    if (event.key !== 'Enter' || !(field instanceof HTMLInputElement)) return;
    if (picker.shadowRoot?.querySelector('#search-results .active')) return; // chosen with the arrow keys
    event.preventDefault();
    event.stopPropagation();
    const [first] = field.value.trim().length >= queryLengthMin ? search.find(field.value, 1) : [];
    if (!first) return;
    first.remember();
    picker.dispatchEvent(new CustomEvent('emoji-click', { detail: { unicode: first.unicode } }));
  };
  picker.addEventListener('keydown', onKeyDown as EventListener, { capture: true });
}

export async function createPicker(locale: string): Promise<Picker> {
  const search = await loadSearch(locale);
  const i18n = { ...(translations[locale] ?? en), favoritesLabel: writingTexts().recentEmoji };
  const picker = new Picker({ locale, i18n });
  picker.shadowRoot?.adoptedStyleSheets.push(layout);
  picker.style.setProperty('--no-results', JSON.stringify(texts.peek().nothingFound));
  pickFirstOnEnter(picker, search);
  return picker;
}
