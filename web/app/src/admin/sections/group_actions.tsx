// The changes that an administrator can make to a group.
import { send, type Session } from '../api.js';
import type { ManagedGroup, User } from '../types.js';
import type { Action } from '../ui/dialogs.js';
import { Input, userName } from '../ui/elements.js';

export const groupsPath = '/v1/admin/groups';

const pathOf = ({ id }: ManagedGroup): string => `${groupsPath}/${id}`;
const readable = ({ shows_history }: ManagedGroup): string => (shows_history ? 'earlier and future' : 'future');

export const addMembers = (group: ManagedGroup): Action => ({
  title: 'Add members',
  text: `They can read the group’s ${readable(group)} messages. The members see that the server has added them.`,
  fields: <Input name="users" label="Usernames" hint="Separate them with commas." required />,
  async run({ users = '' }) {
    // "Maria Jose" must not become the users maria and jose.
    const names = users.split(/,|\s(?=@)/).filter((name) => name.trim() !== '');
    await send('POST', `${pathOf(group)}/members`, { users: names });
    return 'The members were added.';
  },
});

export const removeMember = (group: ManagedGroup, user: User): Action => ({
  title: 'Remove member',
  text: `${userName(user)} will receive no further messages, and their links and invitations to the group will end.`,
  isDestructive: true,
  async run() {
    await send('DELETE', `${pathOf(group)}/members/id:${user.id}`);
    return `${userName(user)} was removed.`;
  },
});

export const makeOwner = (group: ManagedGroup, user: User): Action => ({
  title: 'Make owner',
  text: `${userName(user)} will own the group, and ${userName(group.owner)} will be one of its admins.`,
  async run() {
    await send('PUT', `${pathOf(group)}/owner`, { user: `id:${user.id}` });
    return `${userName(user)} now owns the group.`;
  },
});

const setDefault = (group: ManagedGroup, { settings }: Session): Action => ({
  title: 'Make default',
  text: (
    <>
      Everyone who gets an account from now on will join the group, and can read its {readable(group)} messages.
      {settings.registration === 'open' && <b> Registration is open, so that can be anyone who reaches this server.</b>}
    </>
  ),
  async run() {
    await send('PUT', `${pathOf(group)}/default`);
    return 'New accounts now join this group.';
  },
});

const unsetDefault = (group: ManagedGroup): Action => ({
  title: 'Stop adding new accounts',
  text: 'The present members stay.',
  async run() {
    await send('DELETE', `${pathOf(group)}/default`);
    return 'New accounts no longer join this group.';
  },
});

const setClaim = (group: ManagedGroup): Action => ({
  title: 'Follow a claim',
  text: 'At each single sign-on, a person who has gained this value joins the group, and one who has lost it leaves.',
  fields: <Input name="value" label="Value" hint="A value of the claim that oidc.groups_claim names." required />,
  async run({ value }) {
    await send('PUT', `${pathOf(group)}/claim`, { value });
    return 'The group now follows the claim.';
  },
});

const unsetClaim = (group: ManagedGroup): Action => ({
  title: 'Stop following the claim',
  text: 'The present members stay.',
  async run() {
    await send('DELETE', `${pathOf(group)}/claim`);
    return 'The group no longer follows a claim.';
  },
});

const assignScim = (group: ManagedGroup): Action => ({
  title: 'Assign to SCIM',
  text: `The SCIM client will be able to add and remove its users, who can read the group’s ${readable(group)} messages.`,
  fields: (
    <>
      <Input name="bot" label="Bot" hint="The bot whose token the identity provider uses." required />
      <Input name="display_name" label="Name at the provider (optional)" hint="The default is the group’s title." />
    </>
  ),
  async run({ bot = '', display_name }) {
    await send('PUT', `${pathOf(group)}/scim`, { bot: bot.replace(/^@/, ''), display_name });
    return 'The group is now managed through SCIM.';
  },
});

const unassignScim = (group: ManagedGroup): Action => ({
  title: 'Unassign from SCIM',
  text: 'The identity provider will no longer add or remove members. The present members and the history stay.',
  isDestructive: true,
  async run() {
    await send('DELETE', `${pathOf(group)}/scim`);
    return 'The group is no longer managed through SCIM.';
  },
});

// Returns the actions that change who joins the group automatically.
export function ruleActions(group: ManagedGroup, session: Session): Action[] {
  const actions = [group.is_default ? unsetDefault(group) : setDefault(group, session)];
  if (group.claim_value) actions.push(unsetClaim(group));
  else if (session.settings.sso_name) actions.push(setClaim(group));
  return [...actions, group.scim_client ? unassignScim(group) : assignScim(group)];
}
