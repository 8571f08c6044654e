// The settings page for what this browser stores and downloads.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { StoredHistory } from '../account/stored_history.js';
import { inBackground } from '../in_background.js';
import { budgetBytes, storageEstimate } from '../media/budget.js';
import { cachedBytes, eraseAllMedia } from '../media/cache.js';
import { isSavingData, setSavingData } from '../media/data_saver.js';
import { attempt } from '../results/report.js';
import { size } from '../times.js';
import { Icon } from '../views/icon.js';
import { settingsTexts } from './texts.js';

interface Usage {
  media: number;
  budget: number;
  other: number | undefined; // unknown in some browsers
}

async function measure(): Promise<Usage> {
  const [media, budget, { usage }] = await Promise.all([cachedBytes(), budgetBytes(), storageEstimate()]);
  return { media, budget, other: usage === undefined ? undefined : Math.max(0, usage - media) };
}

export function StorageSettings(): JSX.Element {
  const t = settingsTexts().storage;
  const [usage, setUsage] = useState<Usage>();
  useEffect(() => inBackground(measure().then(setUsage)), []);
  const clear = async (): Promise<void> => {
    await eraseAllMedia();
    setUsage(await measure());
  };
  return (
    <>
      <div class="settings-group">
        <p class="setting">
          <span>{t.media}</span>
          <bdi class="stored-media">{usage ? size(usage.media) : '…'}</bdi>
        </p>
        {usage?.other !== undefined && (
          <p class="setting">
            <span>{t.other}</span>
            <bdi>{size(usage.other)}</bdi>
          </p>
        )}
        <button type="button" class="button" onClick={() => attempt(clear(), t.cleared)}>
          <Icon name="trash" /> {t.clear}
        </button>
        {usage && <small>{t.budget(size(usage.budget))}</small>}
        <StoredHistory />
      </div>
      <div class="settings-group">
        <label class="setting">
          <span>{t.dataSaver}</span>
          <input
            type="checkbox"
            checked={isSavingData()}
            onChange={(event) => setSavingData(event.currentTarget.checked)}
          />
        </label>
        <small>{t.dataSaverMeans}</small>
      </div>
    </>
  );
}
