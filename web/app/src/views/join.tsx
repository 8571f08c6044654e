// Somebody has followed a link into a group.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { texts } from '../i18n.js';
import { show } from '../place.js';
import { reasonOf } from '../reason.js';
import { account } from '../session.js';
import { closeSheet, Dialog } from './dialog.js';

export function Join({ link }: { link: string }): JSX.Element {
  const t = texts.value;
  const [isBusy, setBusy] = useState(false);
  const [trouble, setTrouble] = useState('');
  const join = async (): Promise<void> => {
    setBusy(true);
    try {
      show(await account().join(link));
    } catch (error) {
      setTrouble(reasonOf(error));
      setBusy(false);
    }
  };
  return (
    <Dialog title={t.joinGroup}>
      <p>{t.invited}</p>
      <p class="trouble" role="alert">
        {trouble}
      </p>
      <p class="buttons">
        <button type="button" class="button" autofocus onClick={closeSheet}>
          {t.notNow}
        </button>
        <button type="button" class="button main" disabled={isBusy} onClick={() => void join()}>
          {t.join}
        </button>
      </p>
    </Dialog>
  );
}
