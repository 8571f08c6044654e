// The line below the chat list's header that says that alerts are paused.
import type { JSX } from 'preact';

import { sheet } from '../place.js';
import { attempt } from '../results/report.js';
import { Icon } from '../views/icon.js';
import { endDoNotDisturb, untilText, usePause } from './pause.js';
import { alertTexts } from './texts.js';

export function PausedIndicator(): JSX.Element {
  const t = alertTexts();
  const { quiet, nowMs, reason } = usePause();
  const isDoNotDisturb = reason === 'doNotDisturb';
  return (
    <div aria-live="polite">
      {reason && (
        <div class="paused">
          <Icon name="moon" />
          <p>
            {t[reason]} <small>{isDoNotDisturb ? untilText(quiet.untilMs, nowMs) : t.alertsArePaused}</small>
          </p>
          <button
            type="button"
            class="button plain"
            onClick={() => (isDoNotDisturb ? attempt(endDoNotDisturb()) : (sheet.value = { kind: 'pause' }))}
          >
            {isDoNotDisturb ? t.turnOff : t.change}
          </button>
        </div>
      )}
    </div>
  );
}
