// Says why a search or a gallery may lack messages.
import type { JSX } from 'preact';

import { resultTexts } from '../results/texts.js';
import { connection } from '../session.js';
import { findTexts } from './texts.js';

export function PartialNotice(): JSX.Element {
  const { isOnline, isSynced } = connection.value;
  const reason = isSynced ? findTexts().serverIncomplete : resultTexts().stillSyncing;
  return (
    <p class="search-hint partial" role="status">
      {isOnline ? reason : findTexts().onlyThisDevice}
    </p>
  );
}
