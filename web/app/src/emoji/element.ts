// Creates the element of emoji-picker-element. This module and the library load when a picker first opens.
import ar from 'emoji-picker-element/i18n/ar.js';
import en from 'emoji-picker-element/i18n/en.js';
import es from 'emoji-picker-element/i18n/es.js';
import Picker from 'emoji-picker-element/picker.js';

import { writingTexts } from '../composer/texts.js';
import { texts } from '../i18n.js';
import { loadEmoji } from './database.js';

const translations: Record<string, typeof en> = { es, ar };

// The picker fills its container, so the columns share the width instead of having a fixed size.
const layout = new CSSStyleSheet();
layout.replaceSync(`
  .emoji-menu { grid-template-columns: repeat(var(--num-columns), minmax(0, 1fr)); justify-items: center; }
  .nav-button { min-width: 0; }
  .favorites { border-top: 1px solid var(--line); }
  #search-results:empty::before { content: var(--no-results); grid-column: 1 / -1; padding: 2rem; color: var(--faint); }
`);

export async function createPicker(locale: string): Promise<Picker> {
  await loadEmoji(locale);
  const i18n = { ...(translations[locale] ?? en), favoritesLabel: writingTexts().recentEmoji };
  const picker = new Picker({ locale, i18n });
  picker.shadowRoot?.adoptedStyleSheets.push(layout);
  picker.style.setProperty('--no-results', JSON.stringify(texts.peek().nothingFound));
  return picker;
}
