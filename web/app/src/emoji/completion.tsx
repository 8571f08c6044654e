// Suggests emoji while the user types ":" and a name. The emoji are downloaded when that first happens.
import { useEffect, useState } from 'preact/hooks';

import { writingTexts } from '../composer/texts.js';
import { emojiTrigger } from '../composer/triggers.js';
import { language } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { suggestionsMax, type Offer } from '../views/suggestions.js';
import type { EmojiSearch } from './element.js';

// `before` is the text before the caret.
export function useEmojiOffer(before: string): Offer | undefined {
  const trigger = emojiTrigger(before);
  const locale = language.value;
  const [search, setSearch] = useState<EmojiSearch>();
  useEffect(() => {
    if (!trigger || search?.locale === locale) return;
    inBackground(import('./element.js').then(({ loadSearch }) => loadSearch(locale)).then(setSearch)); // The text stays as typed, and the next name tries again.
  }, [trigger?.start, locale]);
  if (!trigger || !search) return undefined;
  return {
    ...trigger,
    label: writingTexts().emoji,
    status: writingTexts().emojiSuggestions,
    suggestions: search.find(trigger.word, suggestionsMax).map(({ unicode, name, remember }) => ({
      text: unicode,
      onTake: remember,
      view: (
        <>
          <span class="offered-emoji">{unicode}</span> {name}
        </>
      ),
    })),
  };
}
