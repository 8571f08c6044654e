// The settings for do-not-disturb and quiet hours, which apply to all of the user's devices.
import type { DoNotDisturbOptions } from '@chasqui/client';
import type { JSX } from 'preact';

import { language } from '../i18n.js';
import { spanOf } from '../plural.js';
import { useAction } from '../results/action.js';
import { Dialog } from '../views/dialog.js';
import { Section } from '../views/settings_section.js';
import { changePause, endDoNotDisturb, nextDay, untilText, usePause, type Pause } from './pause.js';
import { QuietHours } from './quiet_hours.js';
import { alertTexts } from './texts.js';

const durationsSeconds = [1_800, 3_600, 7_200, 28_800];
const morningHour = 8;

function nextMorning(nowMs: number): Date {
  const morning = new Date(nowMs);
  morning.setHours(morningHour, 0, 0, 0);
  return morning.getTime() > nowMs ? morning : nextDay(morning);
}

function DoNotDisturb({ quiet, nowMs, reason }: Pause): JSX.Element {
  const t = alertTexts();
  const { isPending: isBusy, trouble, run } = useAction();
  const turnOn = (options: DoNotDisturbOptions): void => run(changePause((one) => one.setDoNotDisturb(options)));
  const isOn = reason === 'doNotDisturb';
  const morning = nextMorning(nowMs);
  const choices = [
    ...durationsSeconds.map((seconds) => ({ label: spanOf(language.value)(seconds), options: { seconds } })),
    { label: untilText(morning.getTime(), nowMs), options: { until: morning } },
    { label: t.untilTurnedOff, options: {} },
  ];
  return (
    <div class="pause-setting" role="group" aria-label={t.doNotDisturb} aria-busy={isBusy}>
      <div class="setting">
        <p>
          {t.doNotDisturb}{' '}
          <small aria-live="polite">{isBusy ? t.saving : isOn ? untilText(quiet.untilMs, nowMs) : t.off}</small>
        </p>
        {isOn && (
          <button type="button" class="button main" onClick={() => run(endDoNotDisturb())}>
            {t.turnOff}
          </button>
        )}
      </div>
      <div class="buttons">
        {choices.map(({ label, options }, i) => (
          <button key={i} type="button" class="filter" onClick={() => turnOn(options)}>
            {label}
          </button>
        ))}
      </div>
      <p class="trouble" role="alert">
        {trouble}
      </p>
    </div>
  );
}

function Rows(): JSX.Element {
  const pause = usePause();
  return (
    <>
      <DoNotDisturb {...pause} />
      <QuietHours quiet={pause.quiet} />
      <small>{alertTexts().scope}</small>
    </>
  );
}

export function PauseSettings(): JSX.Element {
  return (
    <Section icon="moon" title={alertTexts().pause}>
      <Rows />
    </Section>
  );
}

export function PauseDialog(): JSX.Element {
  return (
    <Dialog title={alertTexts().pause} kind="settings">
      <div class="settings-group">
        <Rows />
      </div>
    </Dialog>
  );
}
