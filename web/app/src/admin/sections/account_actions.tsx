// The changes that an administrator can make to users and bots.
import { send, userPath, type Session } from '../api.js';
import { dateTime } from '../format.js';
import { hrefOf } from '../route.js';
import type { Account, Link } from '../types.js';
import type { Action, Secret } from '../ui/dialogs.js';
import { Checkbox, Input } from '../ui/elements.js';
import { reviewGrants } from './grants.js';
import { releaseScimName } from './scim_return.js';

const withoutAt = (handle = ''): string => handle.replace(/^@/, '');

const nameFields = (
  <>
    <Input name="handle" label="Username" hint="Use 3 to 32 letters, numbers, “_” or “.”." required />
    <Input name="name" label="Display name (optional)" />
  </>
);

function passwordLink({ handle }: Account, link: Link): Secret {
  const expiry = dateTime(link.expires_ms);
  const text = `Send this link privately to @${handle}, who can use it once to set a password. It expires on ${expiry}.`;
  return { title: 'Password link', text, value: link.url };
}

export const createUser = ({ settings }: Session): Action => ({
  title: 'Create user',
  text: settings.password_login
    ? 'You get a link with which the user chooses a password.'
    : 'Password login is off. Link the new account to a single sign-on identity afterwards.',
  fields: (
    <>
      {nameFields}
      <Checkbox name="admin" label="Administrator" />
    </>
  ),
  async run({ handle, name, admin }) {
    const body = { handle: withoutAt(handle), name, is_admin: Boolean(admin) };
    const { account, link } = await send<{ account: Account; link?: Link }>('POST', '/v1/admin/users', body);
    if (link) return passwordLink(account, link);
    location.assign(hrefOf('users', { user: `id:${account.id}` }));
    return `@${account.handle} was created.`;
  },
});

export const createBot: Action = {
  title: 'Create bot',
  text: 'A bot has no password. Give it a token or a webhook in the next step.',
  fields: nameFields,
  async run({ handle, name }) {
    const bot = await send<Account>('POST', '/v1/admin/bots', { handle: withoutAt(handle), name });
    location.assign(hrefOf('bots', { user: `id:${bot.id}` }));
    return `@${bot.handle} was created.`;
  },
};

const suspend = (account: Account): Action => ({
  title: 'Suspend',
  text: account.is_bot
    ? `@${account.handle} will permanently lose all tokens, incoming webhooks and undelivered events.`
    : `@${account.handle} will be logged out on all devices, and cannot log in until you restore the account.`,
  fields: <Input name="reason" label="Reason (optional)" hint="The reason is recorded in the audit log." />,
  isDestructive: true,
  async run({ reason }) {
    await send('POST', `${userPath(account)}/suspend`, { reason });
    return reviewGrants(account, `@${account.handle} was suspended.`);
  },
});

const restore = (account: Account): Action => ({
  title: 'Restore',
  text: `@${account.handle} can ${account.is_bot ? 'get new tokens' : 'log in'} again.`,
  async run() {
    await send('POST', `${userPath(account)}/restore`);
    return `@${account.handle} was restored.`;
  },
});

const deleteAccount = (account: Account): Action => ({
  title: 'Delete account',
  text:
    `@${account.handle} will be deleted and removed from all groups. This cannot be undone.` +
    (account.has_sso ? ' Single sign-on may give this person a new account. To lock them out, suspend them.' : '') +
    (account.application ? ' The application may give this person a new account. To lock them out, suspend them.' : ''),
  fields: <Input name="handle" label={`Type “${account.handle}” to confirm`} required />,
  isDestructive: true,
  async run({ handle }) {
    if (withoutAt(handle).toLowerCase() !== account.handle)
      throw new Error(`“${handle ?? ''}” is not this account’s username: type “${account.handle}”`);
    await send('DELETE', userPath(account));
    location.replace(hrefOf(account.is_bot ? 'bots' : 'users'));
    return reviewGrants(account, `@${account.handle} was deleted.`);
  },
});

const changeName = (account: Account): Action => ({
  title: 'Change display name',
  text:
    `The username @${account.handle} stays the same.` +
    (account.has_sso ? ' If the name at the identity provider changes later, it replaces this one.' : ''),
  fields: <Input name="name" label="Display name" hint="Leave it empty to remove the display name." />,
  async run({ name = '' }) {
    await send('PUT', `${userPath(account)}/name`, { name });
    return `The display name of @${account.handle} was changed.`;
  },
});

const changeRole = (account: Account): Action => ({
  title: account.is_admin ? 'Remove administrator role' : 'Make administrator',
  text: account.is_admin
    ? `@${account.handle} will lose access to this console. The invitations, reset links, and admin, embed, guests and SCIM tokens that they have issued will end.`
    : `@${account.handle} will be able to do everything in this console, including resetting your password.`,
  async run() {
    await send('PUT', `${userPath(account)}/role`, { is_admin: !account.is_admin });
    if (!account.is_admin) return `@${account.handle} is now an administrator.`;
    return reviewGrants(account, `@${account.handle} is no longer an administrator.`);
  },
});

const resetPassword = (account: Account): Action => ({
  title: 'Create reset link',
  text:
    `Anyone with the link can set the password of @${account.handle} and take over the account. Using the link ` +
    'logs out all devices and shows the user who created it. Two-factor authentication is not removed.',
  run: async () => passwordLink(account, await send<Link>('POST', `${userPath(account)}/password-reset`)),
});

const linkIdentity = (account: Account, provider: string): Action => ({
  title: 'Link identity',
  text:
    `The person with this identity at ${provider} will be able to log in as @${account.handle}.` +
    (account.has_sso ? ' This replaces the current identity and logs out all devices.' : ''),
  fields: (
    <Input
      name="subject"
      label="Subject"
      hint="The user’s ID at the identity provider. A refused login shows it."
      required
    />
  ),
  async run({ subject }) {
    await send('PUT', `${userPath(account)}/identity`, { subject });
    return `@${account.handle} can now log in with ${provider}.`;
  },
});

const unlinkIdentity = (account: Account): Action => ({
  title: 'Unlink identity',
  text: `@${account.handle} will be logged out on all devices, and will need a password to log in.`,
  isDestructive: true,
  async run() {
    await send('DELETE', `${userPath(account)}/identity`);
    return 'The identity was unlinked.';
  },
});

const assignScim = (account: Account, provider?: string): Action => ({
  title: 'Assign to SCIM',
  text:
    `The SCIM client will be able to rename and suspend @${account.handle}.` +
    (provider ? ` The person with this ID at ${provider} will be able to log in to the account.` : '') +
    (provider && account.has_sso ? ' If another identity is linked now, all devices are logged out.' : ''),
  fields: (
    <>
      <Input name="bot" label="Bot" hint="The bot whose token the identity provider uses." required />
      <Input name="external_id" label="External ID" hint="The user’s permanent ID at the identity provider." required />
    </>
  ),
  async run({ bot, external_id }) {
    await send('PUT', `${userPath(account)}/scim`, { bot: withoutAt(bot), external_id });
    return `@${account.handle} is now managed through SCIM.`;
  },
});

const unassignScim = (account: Account): Action => ({
  title: 'Unassign from SCIM',
  text: `The identity provider will no longer suspend @${account.handle}. Any suspension and linked identity stay.`,
  isDestructive: true,
  async run() {
    await send('DELETE', `${userPath(account)}/scim`);
    return `@${account.handle} is no longer managed through SCIM.`;
  },
});

// Returns the actions that apply to this account.
export function actionsFor(account: Account, { me, settings }: Session): Action[] {
  const actions = [changeName(account)];
  const isOrdinary = !account.is_bot && !account.application;
  if (isOrdinary && !account.is_suspended) {
    if (settings.password_login && (account.has_password || !account.has_sso)) actions.push(resetPassword(account));
    if (settings.sso_name) actions.push(linkIdentity(account, settings.sso_name));
  }
  if (account.has_sso) actions.push(unlinkIdentity(account));
  if (!account.is_bot) actions.push(account.scim ? unassignScim(account) : assignScim(account, settings.sso_name));
  if (account.scim?.is_active === false && !account.scim.waiting) actions.push(releaseScimName(account));
  if (account.id === me.id) return actions;
  if (isOrdinary) actions.push(changeRole(account));
  if (!account.is_suspended) actions.push(suspend(account));
  else if (account.scim?.is_active !== false) actions.push(restore(account));
  return [...actions, deleteAccount(account)];
}
