// The events that a bot has yet to receive, by conversation (docs/using/bots.md).
import type { JSX } from 'preact';

import { botPath, send } from '../api.js';
import { count, dateTime } from '../format.js';
import type { Account, Backlog } from '../types.js';
import { ActionButton, type Action } from '../ui/dialogs.js';
import { Panel, Table } from '../ui/elements.js';
import { Paged } from '../ui/resource.js';

function nameOf({ peer, conversation }: Backlog): string {
  if (!peer) return 'Group';
  return peer.handle ? `@${peer.handle}` : conversation;
}

const retry = (path: string, { conversation, next_seq }: Backlog): Action => ({
  title: 'Retry event',
  text: `The server will try to deliver event ${next_seq} without waiting for its delay.`,
  async run() {
    await send('POST', `${path}/${conversation}/retry`);
    return 'The retry was scheduled.';
  },
});

const skip = (path: string, { conversation, next_seq }: Backlog): Action => ({
  title: 'Skip event',
  text: `The bot will never receive event ${next_seq} of this conversation. The later events will follow.`,
  isDestructive: true,
  async run() {
    await send('POST', `${path}/${conversation}/skip`, { seq: next_seq });
    return 'The event was skipped.';
  },
});

export function BotBacklog({ bot }: { bot: Account }): JSX.Element {
  const path = `${botPath(bot)}/backlog`;
  const canRetry = bot.webhook && !bot.webhook.is_disabled;
  return (
    <Panel title="Backlog" text={`These events wait for ${bot.webhook ? 'the webhook' : 'the bot to poll'}.`}>
      <Paged<Backlog> path={path} empty="No events are waiting.">
        {(items) => (
          <Table
            label="Backlog"
            rows={items.map((item) => ({ ...item, id: item.conversation }))}
            columns={{
              Conversation: (item) => (
                <>
                  {nameOf(item)}
                  {!item.peer && <small>{item.conversation}</small>}
                </>
              ),
              Events: ({ next_seq, last_seq }) => (next_seq === last_seq ? next_seq : `${next_seq} to ${last_seq}`),
              Failures: ({ failures, last_error, last_error_ms }) =>
                last_error_ms ? (
                  <>
                    {last_error}
                    <small>{`${count(failures, 'attempt')}, last on ${dateTime(last_error_ms)}`}</small>
                  </>
                ) : (
                  'None'
                ),
              Action: (item) => {
                const subject = item.peer ? nameOf(item) : item.conversation;
                return (
                  <span class="pills">
                    {canRetry && <ActionButton action={retry(path, item)} label="Retry" subject={subject} />}
                    <ActionButton action={skip(path, item)} label="Skip" subject={subject} />
                  </span>
                );
              },
            }}
          />
        )}
      </Paged>
    </Panel>
  );
}
