// Switches the language of a page and of the test, which can then find controls by the texts in src/.
import type { Page } from 'playwright-core';

import { language, texts } from '../src/i18n.js';
import { ar } from '../src/lang/ar.js';
import { en } from '../src/lang/en.js';
import { es } from '../src/lang/es.js';

export const languageCodes = ['en', 'es', 'ar'] as const;
type Code = (typeof languageCodes)[number];

// Current browsers write Arabic with Latin digits, but the older locale data of Debian 12's Node.js does not.
Intl.NumberFormat = new Proxy(Intl.NumberFormat, {
  construct: (Format, [locale, options]: [string?, Intl.NumberFormatOptions?]) =>
    new Format(locale === 'ar' ? 'ar-u-nu-latn' : locale, options),
});

export function setTestLanguage(code: Code): void {
  language.value = code;
  texts.value = { en, es, ar }[code];
}

// Reloads the page.
export async function switchLanguage(page: Page, code: Code): Promise<void> {
  setTestLanguage(code);
  await page.evaluate((code) => localStorage.setItem('chasqui language', code), code);
  await page.reload();
}
