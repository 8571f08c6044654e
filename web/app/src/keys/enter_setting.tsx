// The setting that decides whether Enter sends in this browser.
import type { JSX } from 'preact';

import { enterSends, setEnterSends } from './enter.js';
import { keyTexts } from './texts.js';

export function EnterSetting(): JSX.Element {
  const t = keyTexts();
  return (
    <>
      <label class="switch">
        <input
          type="checkbox"
          checked={enterSends()}
          onChange={(event) => setEnterSends(event.currentTarget.checked)}
        />
        {t.enterSends}
      </label>
      <small>{t.alwaysSends}</small>
    </>
  );
}
