// Lists the weekly quiet hours, and edits one period at a time. The other periods and the time zone stay as they are.
import type { Account, QuietPeriod, QuietSettings, Weekday } from '@chasqui/client';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { region, texts } from '../i18n.js';
import { useAction } from '../results/action.js';
import { clock } from '../times.js';
import { Icon, IconButton } from '../views/icon.js';
import { changePause } from './pause.js';
import { alertTexts } from './texts.js';

const weekdays: Weekday[] = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
const periodsMax = 14; // the server's limit
const suggestion: QuietPeriod = { days: weekdays, start: '22:00', end: '07:00' };

function dayName(day: Weekday): string {
  const date = new Date(2024, 0, 1 + weekdays.indexOf(day)); // That year began on a Monday.
  return date.toLocaleDateString(region.value, { weekday: 'short' });
}

function daysText({ days }: QuietPeriod): string {
  if (days.length === weekdays.length) return alertTexts().everyDay;
  return new Intl.ListFormat(region.value, { style: 'short' }).format(days.map(dayName));
}

function hoursText({ start, end }: QuietPeriod): string {
  const t = alertTexts();
  if (start === '00:00' && end === start) return t.allDay;
  const [from = '', to = ''] = [start, end].map((time) => clock(new Date(`2024-01-01T${time}`)));
  return end > start ? t.range(from, to) : t.overnight(from, to);
}

// Applies the change to the periods that are stored now, which another device may have changed during the edit.
function replacePeriod(account: Account, old?: QuietPeriod, next?: QuietPeriod): Promise<void> {
  const { periods, timeZone } = account.quiet;
  const index = periods.findIndex((one) => JSON.stringify(one) === JSON.stringify(old));
  const changed = [...periods];
  changed.splice(index < 0 ? periods.length : index, 1, ...(next ? [next] : []));
  return account.setQuietHours({ periods: changed, ...(timeZone ? { timeZone } : {}) });
}

interface EditorProps {
  initial: QuietPeriod;
  save: (period: QuietPeriod) => void;
  cancel: () => void;
}

function Editor({ initial, save, cancel }: EditorProps): JSX.Element {
  const t = alertTexts();
  const [period, setPeriod] = useState(initial);
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    form.current?.querySelector('button')?.focus();
    form.current?.scrollIntoView({ block: 'nearest' });
  }, []);
  const { days, start, end } = period;
  const toggle = (day: Weekday): void =>
    setPeriod({ ...period, days: weekdays.filter((one) => days.includes(one) !== (one === day)) });
  return (
    <form
      ref={form}
      class="form quiet-editor"
      onSubmit={(event) => {
        event.preventDefault();
        save(period);
      }}
    >
      <div class="buttons quiet-days" role="group" aria-label={t.days}>
        {weekdays.map((day) => (
          <button key={day} type="button" class="filter" aria-pressed={days.includes(day)} onClick={() => toggle(day)}>
            {dayName(day)}
          </button>
        ))}
      </div>
      <div class="quiet-times">
        {(['start', 'end'] as const).map((edge) => (
          <label key={edge}>
            {t[edge]}
            <input
              type="time"
              required
              value={period[edge]}
              onInput={({ currentTarget }) => setPeriod({ ...period, [edge]: currentTarget.value })}
            />
          </label>
        ))}
      </div>
      <small aria-live="polite">{days.length === 0 ? t.chooseDay : start && end && hoursText(period)}</small>
      <div class="buttons">
        <button class="button main" disabled={days.length === 0}>
          {texts.value.save}
        </button>
        <button type="button" class="button" onClick={cancel}>
          {texts.value.cancel}
        </button>
      </div>
    </form>
  );
}

export function QuietHours({ quiet: { periods, timeZone } }: { quiet: QuietSettings }): JSX.Element {
  const t = alertTexts();
  const { isPending: isBusy, trouble, run } = useAction();
  const [editing, setEditing] = useState<{ old?: QuietPeriod }>();
  const group = useRef<HTMLDivElement>(null);
  const deviceZone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const zone = timeZone || deviceZone;
  // The control that had the focus disappears.
  const finish = (): void => {
    setEditing(undefined);
    group.current?.focus();
  };
  // Each change replaces all periods, so a second one must not start from those that the first one is replacing.
  const change = (apply: (account: Account) => Promise<void>): void => {
    if (!isBusy) run(changePause(apply).then(finish));
  };
  const replace = (old?: QuietPeriod, next?: QuietPeriod): void => change((one) => replacePeriod(one, old, next));
  const adoptDeviceZone = (): void => change((one) => one.setQuietHours({ periods }));
  return (
    <div ref={group} class="pause-setting" role="group" aria-label={t.quietHours} aria-busy={isBusy} tabIndex={-1}>
      <p>
        {t.quietHours}{' '}
        <small aria-live="polite">
          {isBusy ? t.saving : periods.length > 0 || editing ? t.timeZone(zone.replaceAll('_', ' ')) : t.off}
        </small>
      </p>
      {periods.map((period, i) => {
        const name = `${daysText(period)}, ${hoursText(period)}`;
        return (
          <div key={i} class="quiet-period">
            <p>
              {daysText(period)} <small>{hoursText(period)}</small>
            </p>
            <IconButton icon="edit" label={t.edit(name)} onClick={() => setEditing({ old: period })} />
            <IconButton icon="trash" label={t.remove(name)} onClick={() => replace(period)} />
          </div>
        );
      })}
      {editing ? (
        <Editor
          key={JSON.stringify(editing)}
          initial={editing.old ?? suggestion}
          save={(next) => replace(editing.old, next)}
          cancel={finish}
        />
      ) : (
        <div class="buttons">
          {periods.length < periodsMax && (
            <button type="button" class="button" onClick={() => setEditing({})}>
              <Icon name="plus" /> {t.add}
            </button>
          )}
          {zone !== deviceZone && (
            <button type="button" class="button" onClick={adoptDeviceZone}>
              {t.useZone(deviceZone.replaceAll('_', ' '))}
            </button>
          )}
        </div>
      )}
      <p class="trouble" role="alert">
        {trouble}
      </p>
    </div>
  );
}
