// A user's devices, and a bot's tokens and incoming webhooks. The API lists and revokes all three as devices.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { isGroup, otherOf } from '../../../../sdk/src/base/bytes.js';
import { botPath, send, userPath } from '../api.js';
import { dateTime, issuerName } from '../format.js';
import type { Account, Device, Page, Token } from '../types.js';
import { ActionButton, type Action } from '../ui/dialogs.js';
import { Badge, Checkbox, Input, Panel, Table } from '../ui/elements.js';
import { useResource } from '../ui/resource.js';
import { confinedText, isApplication, openText } from './application.js';

const scopeHints = {
  'messages:write': 'Send, edit and delete messages, and react.',
  'messages:read': 'Read the bot’s conversations.',
  groups: 'Create, join and manage groups.',
  files: 'Upload and download files.',
  profiles: 'Look up users and edit the bot’s profile.',
  embed: 'Create accounts for an application’s own users, and log them in.',
  guests: 'Find, rename, suspend, log out and delete the application’s own users.',
  scim: 'Manage an identity provider’s accounts and groups.',
  admin: 'Do everything in this console, including taking over accounts.',
};

const nameField = <Input name="name" label="Name" hint="For example, the service that will use it." required />;
const nameOf = ({ id, name }: Device): string => name || `#${id}`;

function deviceName(device: Device): JSX.Element {
  return (
    <>
      {nameOf(device)} {device.has_ended && <Badge tone="bad">Ended</Badge>}
      {device.link_expires_ms && <small>Unused link, expires {dateTime(device.link_expires_ms)}</small>}
    </>
  );
}

function created({ created_ms, issuer }: Device): JSX.Element {
  return (
    <>
      {dateTime(created_ms)}
      <small>{issuerName(issuer)}</small>
    </>
  );
}

function RevokeButton({ account, device, noun }: { account: Account; device: Device; noun: string }): JSX.Element {
  const effect = account.is_bot ? 'stop working' : 'be logged out';
  const action: Action = {
    title: `Revoke ${noun}`,
    text: (
      <>
        “<bdi>{nameOf(device)}</bdi>” of @{account.handle} will {effect} immediately.
      </>
    ),
    isDestructive: true,
    async run() {
      await send('DELETE', `${userPath(account)}/devices/${device.id}`);
      return `The ${noun} was revoked.`;
    },
  };
  return <ActionButton action={action} label="Revoke" subject={nameOf(device)} />;
}

export function Devices({ account }: { account: Account }): JSX.Element {
  return (
    <Panel title="Devices">
      <Table
        label="Devices"
        rows={account.devices}
        columns={{
          Name: deviceName,
          Created: created,
          'Last seen': (device) => dateTime(Math.max(device.last_seen_ms, device.created_ms)),
          Network: ({ network }) => network,
          Action: (device) => <RevokeButton account={account} device={device} noun="device" />,
        }}
      />
    </Panel>
  );
}

// Only a bot's first embed token chooses the mode, so that replacing a token changes nothing for its guests.
function ScopeFields({ bot }: { bot: Account }): JSX.Element {
  const [embeds, setEmbeds] = useState(false);
  return (
    <>
      <fieldset>
        <legend>Scopes</legend>
        {Object.entries(scopeHints).map(([scope, hint]) => (
          <Checkbox
            key={scope}
            name={scope}
            label={scope}
            hint={hint}
            onChange={({ currentTarget }) => scope === 'embed' && setEmbeds(currentTarget.checked)}
          />
        ))}
      </fieldset>
      {embeds && !isApplication(bot) && (
        <fieldset>
          <legend>New application</legend>
          <Checkbox name="confine" label="Confine its guests" hint={confinedText} defaultChecked />
        </fieldset>
      )}
    </>
  );
}

const createToken = (bot: Account): Action => ({
  title: 'Create token',
  text: 'Select only the scopes that the program needs.',
  fields: (
    <>
      {nameField}
      <ScopeFields bot={bot} />
    </>
  ),
  async run({ name, confine, ...checked }) {
    const scopes = Object.keys(checked);
    if (scopes.length === 0) throw new Error('the token has no scope: select at least one');
    const body = { name, scopes, ...(confine && { confine: true }) };
    const { token, is_confined } = await send<Token>('POST', `${botPath(bot)}/tokens`, body);
    const mode = is_confined ? ' The application is confined.' : ` The application is open. ${openText}`;
    return {
      title: 'Bot token',
      text: `Anyone with this token can act as @${bot.handle} within its scopes.${scopes.includes('embed') ? mode : ''}`,
      value: token,
      example: `curl -H 'Authorization: Bearer ${token}' '${location.origin}/v1/me'`,
    };
  },
});

export function Tokens({ bot }: { bot: Account }): JSX.Element {
  return (
    <Panel
      title="Tokens"
      text="A token lets a program call the HTTP API as this bot."
      action={!bot.is_suspended && <ActionButton action={createToken(bot)} />}
    >
      <Table
        label="Tokens"
        rows={bot.devices.filter((device) => !device.hook_conversation)}
        columns={{
          Name: deviceName,
          Scopes: ({ scopes }) => (
            <span class="pills">
              {scopes.map((scope) => (
                <Badge key={scope} tone={scope === 'admin' ? 'warning' : 'neutral'}>
                  {scope}
                </Badge>
              ))}
            </span>
          ),
          Created: created,
          Action: (device) => <RevokeButton account={bot} device={device} noun="token" />,
        }}
      />
    </Panel>
  );
}

// Offers the administrator's own recent groups by title. The role gives no access to the titles of other groups.
function DestinationField(): JSX.Element {
  const { value } = useResource<Page<{ id: string; title?: string }>>('/v1/conversations?limit=200');
  const [group, setGroup] = useState('');
  return (
    <>
      <label>
        Post to
        <select name="group" value={group} onChange={({ currentTarget }) => setGroup(currentTarget.value)}>
          <option value="">A username or group ID…</option>
          {value?.items.map(
            ({ id, title }) =>
              title && (
                <option key={id} value={id}>
                  {title}
                </option>
              ),
          )}
        </select>
      </label>
      {!group && <Input name="to" label="Username or group ID" required />}
    </>
  );
}

function Destination({ bot, conversation = '' }: { bot: Account; conversation?: string }): JSX.Element {
  const path = isGroup(conversation)
    ? `/v1/groups/${conversation}`
    : userPath({ id: String(otherOf(conversation, BigInt(bot.id))) });
  const { value } = useResource<{ title?: string; handle?: string }>(path);
  return value ? <bdi>{value.title ?? `@${value.handle}`}</bdi> : <code>{conversation}</code>;
}

const createHook = (bot: Account): Action => ({
  title: 'Create incoming webhook',
  text: `To post to a group, first add @${bot.handle} to that group in the chat.`,
  fields: (
    <>
      {nameField}
      <DestinationField />
    </>
  ),
  async run({ name, group, to }) {
    const { url } = await send<{ url: string }>('POST', `${botPath(bot)}/hooks`, { name, to: group ?? to });
    return {
      title: 'Webhook URL',
      text: `Enter this URL wherever a tool asks for a Slack webhook. Anyone who has it can post as @${bot.handle}.`,
      value: url,
      example: `curl -d '{"text": "Hello"}' '${url}'`,
    };
  },
});

export function IncomingWebhooks({ bot }: { bot: Account }): JSX.Element {
  return (
    <Panel
      title="Incoming webhooks"
      text="Each URL accepts Slack’s format and posts to one conversation."
      action={!bot.is_suspended && <ActionButton action={createHook(bot)} />}
    >
      <Table
        label="Incoming webhooks"
        rows={bot.devices.filter((device) => device.hook_conversation)}
        columns={{
          Name: deviceName,
          'Posts to': (device) => <Destination bot={bot} conversation={device.hook_conversation} />,
          Created: created,
          Action: (device) => <RevokeButton account={bot} device={device} noun="webhook" />,
        }}
      />
    </Panel>
  );
}
