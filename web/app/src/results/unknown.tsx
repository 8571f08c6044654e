// Stands in for a value or a list that this device does not know, and says why.
import type { JSX } from 'preact';

import { reasonOf } from '../reason.js';
import { connection } from '../session.js';
import { resultTexts } from './texts.js';

// `error` is why the last read has failed, if it has.
function unknownText(error?: unknown): string {
  if (error) return reasonOf(error);
  return connection.value.isOnline ? resultTexts().loading : resultTexts().unknownOffline;
}

export function Unknown({ error, retry }: { error?: unknown; retry?: () => void }): JSX.Element {
  return (
    <p class="unknown">
      <small role="status">{unknownText(error)}</small>
      {Boolean(error) && retry && (
        <button type="button" class="button plain" onClick={retry}>
          {resultTexts().tryAgain}
        </button>
      )}
    </p>
  );
}
