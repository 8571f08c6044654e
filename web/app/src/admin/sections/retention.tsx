// The retention period. A new period can be confirmed only after a complete preview of its effect.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { get, send } from '../api.js';
import { bytes, count, dayS, errorText, period } from '../format.js';
import { ActionButton, showAction, type Action } from '../ui/dialogs.js';
import { Checkbox, Heading, Input, Panel } from '../ui/elements.js';
import { Placeholder, useResource } from '../ui/resource.js';

const path = '/v1/admin/retention';
const daysMax = 36_500;

interface Totals {
  messages: number;
  files: number;
  file_bytes: number;
}

// Yields the running totals after each page.
async function* preview(periodS: number): AsyncGenerator<Totals & { isComplete: boolean }> {
  const totals = { messages: 0, files: 0, file_bytes: 0 };
  let cursor: string | undefined;
  do {
    const page = await get<Totals & { next_cursor?: string }>(`${path}/preview`, { period_s: periodS, cursor });
    totals.messages += page.messages;
    totals.files += page.files;
    totals.file_bytes += page.file_bytes;
    cursor = page.next_cursor;
    yield { ...totals, isComplete: !cursor };
  } while (cursor);
}

function describe({ messages, files, file_bytes }: Totals): string {
  return `${count(messages, 'message')} and ${count(files, 'file')} (${bytes(file_bytes)})`;
}

const setPeriod = (periodS: number, erasesOnClients: boolean, hasErasedOnClients: boolean, totals: Totals): Action => ({
  title: 'Set retention period',
  text: (
    <>
      The server will erase <b>{describe(totals)}</b> now, and all others when they reach the age of {period(periodS)}.
      {erasesOnClients && <b> The users’ devices will erase their copies too.</b>}
      {!erasesOnClients && hasErasedOnClients && <b> The users’ devices will stop erasing their copies.</b>} This cannot
      be undone.
    </>
  ),
  isDestructive: true,
  async run() {
    const onClients = erasesOnClients ? { erase_on_clients: true, confirm_erase_on_clients: true } : {};
    await send('PUT', path, { period_s: periodS, ...onClients });
    return 'The retention period was set.';
  },
});

const turnOff: Action = {
  title: 'Turn off retention',
  text: 'The server will stop erasing old messages and files. Those that are already erased do not return.',
  async run() {
    await send('PUT', path, { period_s: 0 });
    return 'Retention was turned off.';
  },
};

function PeriodForm({ hasErasedOnClients }: { hasErasedOnClients: boolean }): JSX.Element {
  const [periodS, setPeriodS] = useState(0); // The period being previewed, or 0.
  const [erasesOnClients, setErasesOnClients] = useState(false);
  const [progress, setProgress] = useState('');
  const [error, setError] = useState('');
  useEffect(() => {
    if (!periodS) return undefined;
    let isCurrent = true;
    const run = async (): Promise<void> => {
      for await (const totals of preview(periodS)) {
        if (!isCurrent) return;
        if (totals.isComplete) showAction(setPeriod(periodS, erasesOnClients, hasErasedOnClients, totals));
        else setProgress(`Counting: ${describe(totals)} so far…`);
      }
    };
    run()
      .catch((thrown: unknown) => isCurrent && setError(errorText(thrown)))
      .finally(() => isCurrent && setPeriodS(0));
    return () => void (isCurrent = false);
  }, [periodS]);
  return (
    <form
      class="form"
      onInput={() => setPeriodS(0)}
      onSubmit={(event) => {
        event.preventDefault();
        setError('');
        setProgress('Counting…');
        const fields = new FormData(event.currentTarget);
        setErasesOnClients(fields.has('clients'));
        setPeriodS(Number(fields.get('days')) * dayS);
      }}
    >
      <Input name="days" label="Days to keep messages and files" max={daysMax} required />
      <Checkbox
        key={hasErasedOnClients}
        name="clients"
        defaultChecked={hasErasedOnClients}
        label="Also erase on the users’ devices"
        hint="Each device does so when it is connected."
      />
      <p class="trouble" role="alert">
        {error}
      </p>
      <p class="buttons">
        <button class="button main" aria-disabled={periodS > 0}>
          Preview
        </button>
        {periodS > 0 && (
          <button type="button" class="button" onClick={() => setPeriodS(0)}>
            Stop
          </button>
        )}
        <span role="status">{periodS > 0 && progress}</span>
      </p>
    </form>
  );
}

export function Retention(): JSX.Element {
  const { value, error } = useResource<{ period_s: number; erase_on_clients?: boolean }>(path);
  return (
    <>
      <Heading
        title="Retention"
        text="Erase old messages and files from the server, and optionally from devices. Existing backups keep their copies."
      />
      <Panel title="Current period" action={Boolean(value?.period_s) && <ActionButton action={turnOff} />}>
        {value ? (
          <p>
            Messages and files are <b>{value.period_s ? `erased after ${period(value.period_s)}` : 'kept forever'}</b>
            {value.erase_on_clients && ', also on the users’ devices'}.
          </p>
        ) : (
          <Placeholder error={error} />
        )}
      </Panel>
      <Panel title="New period" text="The preview changes nothing. You confirm after you have seen its result.">
        {value && <PeriodForm hasErasedOnClients={value.erase_on_clients ?? false} />}
      </Panel>
    </>
  );
}
