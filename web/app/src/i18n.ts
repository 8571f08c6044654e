// What the client says, in the person's language. A language is a file in lang/, and nothing else.
import { signal } from '@preact/signals';

import { en } from './lang/en.js';

export type Texts = typeof en;

declare const LANGUAGES: [code: string, name: string][]; // by bundle.js: the files of lang/

const memory = 'chasqui language';

export const texts = signal<Texts>(en);
export const language = signal('en');
export const region = signal('en'); // "en-GB": how times and numbers are written
export const languages = LANGUAGES;

// Switches to the first of these language tags that there are texts for, and returns its code. It changes no page.
export async function switchLanguage(tags: readonly string[]): Promise<string> {
  const wanted = tags.map((one) => one.split('-')[0] ?? '');
  const found = wanted.find((one) => languages.some(([code]) => code === one)) ?? 'en';
  if (found !== 'en') {
    const module = (await import(`./lang/${found}.ts`).catch(() => ({}))) as Record<string, Texts | undefined>;
    texts.value = module[found] ?? en;
  } else {
    texts.value = en;
  }
  language.value = found;
  region.value = navigator.languages.find((one) => one.startsWith(found)) ?? found;
  return found;
}

// `code`: from now on. Without it: what was chosen before, or the first of the browser's languages that there is.
export async function speak(code?: string): Promise<void> {
  if (code !== undefined) localStorage.setItem(memory, code);
  const found = await switchLanguage([localStorage.getItem(memory) ?? '', ...navigator.languages]);
  document.documentElement.lang = found;
  document.documentElement.dir = texts.value.direction;
}
