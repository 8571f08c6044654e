// A bot's outgoing webhook and the state of its deliveries.
import type { JSX } from 'preact';

import { botPath, send } from '../api.js';
import { dateTime, issuerName } from '../format.js';
import type { Account, Webhook } from '../types.js';
import { ActionButton, type Action } from '../ui/dialogs.js';
import { Badge, Facts, Input, Panel } from '../ui/elements.js';
import { refresh } from '../ui/resource.js';

const setWebhook = (bot: Account): Action => ({
  title: bot.webhook ? 'Replace webhook' : 'Set webhook',
  text: bot.webhook
    ? 'This also replaces the signing secret, so you must update the receiver.'
    : `The receiver will get all new messages in the conversations of @${bot.handle}.`,
  fields: (
    <Input
      name="url"
      label="URL"
      hint="A public HTTPS URL, or one whose origin is listed in outbound.allow."
      inputMode="url"
      defaultValue={bot.webhook?.url}
      required
    />
  ),
  async run({ url }) {
    const { secret } = await send<{ secret: string }>('PUT', `${botPath(bot)}/webhook`, { url });
    const text = 'The receiver verifies each request with this secret and a Standard Webhooks library.';
    return { title: 'Signing secret', text, value: secret };
  },
});

const removeWebhook = (bot: Account): Action => ({
  title: 'Remove webhook',
  text: `The events of @${bot.handle} will no longer be delivered, including those that are waiting for a retry.`,
  isDestructive: true,
  async run() {
    await send('DELETE', `${botPath(bot)}/webhook`);
    return 'The webhook was removed.';
  },
});

function deliveryBadge({ last_success_ms = 0, last_error_ms = 0, is_disabled }: Webhook): JSX.Element {
  if (is_disabled) return <Badge tone="bad">Disabled until you replace it</Badge>;
  if (last_error_ms > last_success_ms) return <Badge tone="bad">Failing</Badge>;
  return last_success_ms ? <Badge tone="good">Delivering</Badge> : <Badge>No deliveries yet</Badge>;
}

export function OutgoingWebhook({ bot }: { bot: Account }): JSX.Element {
  const { webhook } = bot;
  return (
    <Panel
      title="Outgoing webhook"
      text="The server posts the events of this bot’s conversations to a URL."
      action={!bot.is_suspended && <ActionButton action={setWebhook(bot)} />}
    >
      {webhook ? (
        <>
          <Facts
            values={{
              URL: <code>{webhook.url}</code>,
              Status: bot.is_suspended ? <Badge tone="bad">Suspended</Badge> : deliveryBadge(webhook),
              'Set by': issuerName(webhook.issuer),
              'Last success': webhook.last_success_ms && dateTime(webhook.last_success_ms),
              'Last error': webhook.last_error_ms && (
                <>
                  {webhook.last_error}
                  <small>{dateTime(webhook.last_error_ms)}</small>
                </>
              ),
            }}
          />
          <p class="buttons">
            <button class="button" onClick={refresh}>
              Refresh
            </button>
            <ActionButton action={removeWebhook(bot)} />
          </p>
        </>
      ) : (
        <p class="empty">No outgoing webhook.</p>
      )}
    </Panel>
  );
}
