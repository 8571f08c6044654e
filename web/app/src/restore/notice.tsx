// Tells the user which chats lost messages in a server restore. It stays, also after a reload, until it is dismissed.
import type { JSX } from 'preact';

import { region, texts } from '../i18n.js';
import { titleOf } from '../people.js';
import { account } from '../session.js';
import { IconButton } from '../views/icon.js';
import { watchNames } from '../watch.js';
import { restoredChats } from './follow.js';
import { restoreTexts } from './texts.js';

const namesMax = 5;

export function RestoreNotice(): JSX.Element | null {
  const ids = restoredChats.all.value;
  if (ids.size === 0) return null;
  watchNames();
  const t = restoreTexts();
  const named = account()
    .conversations.filter(({ id }) => ids.has(id))
    .slice(0, namesMax);
  const dismiss = (): void => ids.forEach((_, id) => restoredChats.set(id, undefined));
  return (
    <div class="restore-notice" role="alert">
      <p>
        <strong>{t.title}</strong> {t.explanation} {t.affectedChats}{' '}
        {named.map((one, i) => [i > 0 && t.separator, <bdi key={one.id}>{titleOf(one)}</bdi>])}{' '}
        {ids.size > named.length && t.more((ids.size - named.length).toLocaleString(region.value))}
      </p>
      <IconButton icon="close" label={texts.value.dismiss} onClick={dismiss} />
    </div>
  );
}
