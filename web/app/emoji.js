// Build steps of the emoji picker: its data files, and the adaptation of emoji-picker-element to the page's CSP.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath, URL } from 'node:url';

const require = createRequire(import.meta.url);

// The library writes its constant templates to innerHTML and uses inline styles. The CSP forbids both, so the templates
// go through a Trusted Types policy that only the library can reach, and the styles through the CSS object model.
export const emojiPolicy = 'emoji-picker';
const replacements = {
  'const parseCache =': `const templateRules = { createHTML: (html) => html };
    const templatePolicy = globalThis.trustedTypes?.createPolicy('${emojiPolicy}', templateRules) ?? templateRules;
    const parseCache =`,
  'template.innerHTML = htmlString;': 'template.innerHTML = templatePolicy.createHTML(htmlString);',
  'targetNode.setAttribute(attributeName, newValue);': `if (attributeName === 'style') targetNode.style.cssText = newValue;
    else targetNode.setAttribute(attributeName, newValue);`,
  'this.shadowRoot.appendChild(style);': `const sheet = new CSSStyleSheet();
    sheet.replaceSync(style.textContent);
    this.shadowRoot.adoptedStyleSheets = [sheet];`,
  // The picker stays empty until an idle callback runs, and a browser may postpone one that has no timeout indefinitely.
  '? requestIdleCallback :': '? (callback) => requestIdleCallback(callback, { timeout: 100 }) :',
  // The suggestions in the message field omit the same emoji as the picker.
  'const detectEmojiSupportLevel =': 'export const detectEmojiSupportLevel =',
  "Database from './database.js'": `{ Database } from ${JSON.stringify(
    fileURLToPath(new URL('src/emoji/database.ts', import.meta.url)),
  )}`,
};

/** @type {import('esbuild').Plugin} */
export const adaptEmojiPicker = {
  name: 'adapt-emoji-picker',
  setup(build) {
    build.onLoad({ filter: /\/emoji-picker-element\/picker\.js$/ }, ({ path }) => {
      let contents = readFileSync(path, 'utf8');
      for (const [before, after] of Object.entries(replacements)) {
        const parts = contents.split(before);
        if (parts.length !== 2) throw new Error(`${path} does not contain "${before}" exactly once: update emoji.js`);
        contents = parts.join(after);
      }
      return { contents };
    });
  },
};

// The data gives :ok only to the button 🆗, which then comes second.
const extraShortcodes = { '👌': ['ok'] };

/**
 * Returns the localized name of a country's flag, or undefined for any other emoji.
 * @param {string} emoji
 * @param {Intl.DisplayNames} regions
 * @returns {string | undefined}
 */
function flagName(emoji, regions) {
  if (!/^\p{Regional_Indicator}{2}$/u.test(emoji)) return undefined;
  const offset = '🇦'.codePointAt(0) - 'A'.codePointAt(0);
  return regions.of(String.fromCodePoint(...[...emoji].map((letter) => letter.codePointAt(0) - offset)));
}

/**
 * Returns the JSON of all emoji (src/emoji/database.ts), with keywords in this language and in English.
 * @param {string} language
 * @returns {Buffer}
 */
export function emojiData(language) {
  const { annotations } = require(`cldr-annotations-full/annotations/${language}/annotations.json`).annotations;
  const regions = new Intl.DisplayNames([language], { type: 'region', fallback: 'none' });
  // The data has variation selectors that keyboards do not type.
  const asTyped = (emoji) => emoji.replace(/(\p{Emoji_Presentation})\ufe0f/gu, '$1');
  const entries = require('emoji-picker-element-data/en/emojibase/data.json')
    .sort((a, b) => a.order - b.order)
    .map(({ emoji, annotation, tags = [], shortcodes = [], group, version, skins }) => {
      const { tts: [name] = [], default: keywords = [] } = annotations[emoji.replaceAll('\ufe0f', '')] ?? {};
      const words = [...keywords, ...tags].flatMap((phrase) => phrase.split(/[\s_:,]+/));
      return {
        unicode: asTyped(emoji),
        annotation: name ?? flagName(emoji, regions) ?? annotation,
        aliases: [
          ...shortcodes,
          ...(extraShortcodes[asTyped(emoji)] ?? []),
          ...(language === 'en' && name === annotation ? [] : [annotation]),
        ],
        keywords: [...new Set(words)].join(' '),
        group,
        version,
        skins: skins?.map(({ emoji, tone, version }) => ({ unicode: asTyped(emoji), tone, version })),
      };
    });
  return Buffer.from(JSON.stringify(entries));
}
