// Tries every operation of the served document as every kind of caller. An operation without a rule below fails.
import assert from 'node:assert/strict';
import { createECDH, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { URI } from 'otpauth';

import { temporaryFolder } from '../harness/node/processes.mjs';
import { bodyOf, Client, fails, type Input, Operator, type Schemas } from './harness/client.ts';
import { Endpoint } from './harness/endpoint.ts';
import { appendToUpload, createUpload, headerOf, sendFile, tusHeaders } from './harness/files.ts';
import { newLink } from './harness/frames.ts';
import { type OperationId, routes } from './harness/openapi.ts';
import { ScimClient, scimPath } from './harness/scim.ts';
import { Server } from './harness/server.ts';
import { Site } from './harness/site.ts';
import {
  allScopes,
  hashOf,
  logIn,
  logInEmbedded,
  newAdmin,
  newBot,
  newHandle,
  newToken,
  newUser,
  password,
  register,
  User,
} from './harness/users.ts';

const endpoint = await Endpoint.start();
const site = await Site.start();
const relaySecret = join(temporaryFolder(), 'secret');
writeFileSync(relaySecret, 'a secret for the relay');
const server = await Server.start({
  ...site.settings,
  'calls.turn_urls': ['turn:relay.example.org'],
  'calls.turn_secret_file': relaySecret,
  'accounts.directory': true,
  'outbound.allow': [endpoint.origin],
});
const operator = new Operator(server);
const anonymous = new Client(server);

// The administrator is not a member of any group. The suspended user was an administrator. Both bots are members.
const [owner, member, nonMember] = [await register(server), await register(server), await register(server)];
const [admin, suspended, bystander] = [await register(server), await newAdmin(server), await register(server)];
await operator.call('set_admin', { user: admin.handle, is_admin: true });
const [bot, otherBot] = [await newBot(admin, allScopes), await newBot(admin, ['profiles'])];
const members = [member, bystander, suspended, bot, otherBot];
const conversation = await owner.createGroup(...members);
const file = await sendFile(member, conversation, 'minutes');
const hook = new Client(server, (await admin.call('create_hook', { user: bot.handle, to: conversation })).token);
await operator.call('suspend_user', { user: suspended.handle });

// By scope: a token with all other scopes, and a token with only that one.
const botTokens = new Map<string | undefined, [User, User]>();
for (const scope of allScopes) {
  const others = allScopes.filter((other) => other !== scope);
  botTokens.set(scope, [await newToken(admin, otherBot.handle, others), await newToken(admin, bot.handle, [scope])]);
}

const scimBot = await newBot(admin, ['scim']);
botTokens.set('scim', [bot, scimBot]);

function callersFor(scope: string | undefined) {
  const [botWithoutScope, botWithScope] = botTokens.get(scope) ?? [otherBot, bot];
  return { anonymous, suspended, hook, botWithoutScope, botWithScope, nonMember, admin, member, owner };
}
type Caller = keyof ReturnType<typeof callersFor>;

const people: Caller[] = ['nonMember', 'admin', 'member', 'owner'];
const accounts: Caller[] = [...people, 'botWithScope'];
const everyone: Caller[] = [...accounts, 'botWithoutScope', 'hook', 'suspended', 'anonymous'];
const groupMembers: Caller[] = ['member', 'owner', 'botWithScope'];

// The allowed callers get `status`. The others get 401 without a valid token and 403 with one, except for `refusals`.
interface Rule<Id extends OperationId> {
  allowed: Caller[];
  status: number;
  scope?: string;
  refusals?: Partial<Record<Caller, number>>;
  // Prepares the input for one caller, or sends the request itself.
  input?: (caller: Client) => Input<Id> | Promise<Input<Id> | Response>;
}
type AnyRule = Omit<Rule<never>, 'input'> & { input?: (caller: Client) => object | Promise<object> };

const access = (scope?: string) => (allowed: Caller[], status: number) => ({ scope, allowed, status });
const [reading, writing, groups] = [access('messages:read'), access('messages:write'), access('groups')];
const [files, profiles, unscoped] = [access('files'), access('profiles'), access()];
const admins = (status: number) => access('admin')(['admin', 'botWithScope'], status);
const applications = (status: number) => access('guests')(['botWithScope'], status);
const scimClients = (status: number) => access('scim')(['botWithScope'], status);

const poll = { question: 'When?', options: ['Now', 'Later'] };
const aMessage = () => member.send(conversation, 'hi');
const aText = async () => ({ ...(await aMessage()), text: '👍' });
const aGroup = async () => ({ conversation: await owner.createGroup(...members) });
const aMember = async () => ({ ...(await aGroup()), user: bystander.handle });
const aPoll = async () => {
  const { seq } = await member.call('send_poll', { to: conversation, ...poll });
  return { conversation, seq };
};
const aMessageElsewhere = async () => member.send((await aGroup()).conversation, 'hi'); // A group has few pins.
const aPeer = async () => ({ conversation: (await newUser(server)).handle });
const aGroupLink = async () => {
  const group = await aGroup();
  return { ...group, link: await owner.call('create_group_link', { ...group, asks_approval: true }) };
};
const aUser = async () => ({ user: (await newUser(server)).handle });
const aBot = async () => ({ user: (await operator.call('create_bot', { handle: newHandle() })).handle });
const aDevice = () => ({ device_name: 'laptop', secret_hash: hashOf(randomBytes(32)) });
const anInvitation = async () => ({ id: `invitation.${(await operator.call('create_invitation')).id}` });
const anUpload = async () => headerOf(await createUpload(member, conversation, 'x'), 'Location');
const aReport = async () => {
  const { seq } = await sendFile(member, conversation, 'evidence');
  return { id: (await owner.call('create_report', { conversation, seq })).id };
};
const aScimUser = async () => ({ id: (await new ScimClient(scimBot).create({ userName: newHandle() })).id });
const toScimUser = (method: string, body: () => object) => async (caller: Client) =>
  caller.raw(method, `${scimPath}/Users/${(await aScimUser()).id}`, JSON.stringify(body()));
const aScimGroup = async () => ({ id: (await new ScimClient(scimBot).createGroup(newHandle())).id });
const toScimGroup = (method: string, body: () => object) => async (caller: Client) =>
  caller.raw(method, `${scimPath}/Groups/${(await aScimGroup()).id}`, JSON.stringify(body()));
const aWaitingReturn = async () => {
  const [scim, user] = [new ScimClient(scimBot), await aScimUser()];
  await scim.setActive(user, false);
  await fails(scim.patch(user, { op: 'replace', value: { active: true, externalId: newHandle() } }), 409);
  return { user: `id:${user.id}` };
};
const aGuest = async () => ({ user: (await logInEmbedded(bot)).handle });
const aSubscription = () => ({
  endpoint: `${endpoint.origin}/push`,
  keys: { p256dh: createECDH('prime256v1').generateKeys('base64url'), auth: randomBytes(16).toString('base64url') },
});
// Chat settings belong to the caller, and non-members have no such chat.
const chatOwners = (status: number) => ({ ...writing(groupMembers, status), refusals: { nonMember: 404, admin: 404 } });
const credentials = { handle: bystander.handle, password };
const random = 'A'.repeat(43);
// An upload does not exist for any token except the one that created it.
const uploader = (status: number) => ({
  ...files(['member'], status),
  refusals: {
    owner: 404,
    admin: 404,
    nonMember: 404,
    botWithScope: 404,
    botWithoutScope: 404,
    hook: 404,
    suspended: 404,
  },
});

// The three TOTP operations run in the order of the document, and each person's state passes from one to the next.
const recoveryCodes = new Map<Client, string | undefined>();
async function confirmTotp(caller: Client): Promise<Response | { code: string }> {
  const setup = await caller.attempt('begin_totp', { password });
  if (!setup.ok) return { code: '000000' };
  const { uri } = await bodyOf<Schemas['TotpSetup']>(setup);
  const response = await caller.attempt('confirm_totp', { code: URI.parse(uri).generate() });
  recoveryCodes.set(caller, (await bodyOf<Schemas['RecoveryCodes']>(response)).codes[0]);
  return response;
}

// A caller that may log out does so with a spare token, because the later operations need its own.
async function logOutSpare(caller: Client): Promise<Response> {
  const person = [owner, member, nonMember, admin].find((one) => one === caller);
  if (person) return (await logIn(person)).attempt('log_out');
  const isBot = caller === bot || caller === otherBot;
  return (isBot ? await newBot(operator, ['files']) : caller).attempt('log_out');
}

const rules: { [Id in OperationId]?: Rule<Id> } = {
  send_message: { ...writing(groupMembers, 201), input: () => ({ to: conversation, text: 'hi' }) },
  send_poll: { ...writing(groupMembers, 201), input: () => ({ to: conversation, ...poll }) },
  list_conversations: reading(accounts, 200),
  get_conversation: { ...reading(groupMembers, 200), input: () => ({ conversation }) },
  list_messages: { ...reading(groupMembers, 200), input: () => ({ conversation }) },
  search_messages: { ...reading(groupMembers, 200), input: () => ({ conversation, q: 'a' }) },
  get_message: { ...reading(groupMembers, 200), input: aMessage },
  edit_message: { ...writing(['member'], 200), input: aText },
  delete_message: { ...writing(['member', 'owner'], 200), input: aMessage },
  set_reaction: { ...writing(groupMembers, 200), input: aText },
  delete_reaction: { ...writing(groupMembers, 200), input: aMessage },
  stream_text: { ...writing(['botWithScope'], 204), input: () => ({ conversation, text: 'hi' }) },
  cancel_stream: { ...writing(['botWithScope'], 204), input: () => ({ conversation }) },
  count_reactions: { ...reading(groupMembers, 200), input: aMessage },
  set_vote: { ...writing(groupMembers, 200), input: async () => ({ ...(await aPoll()), votes: [0] }) },
  delete_vote: { ...writing(groupMembers, 200), input: aPoll },
  count_votes: { ...reading(groupMembers, 200), input: aPoll },
  pin_message: { ...writing(groupMembers, 200), input: aMessageElsewhere },
  unpin_message: {
    ...writing(groupMembers, 200),
    input: async () => {
      const message = await aMessageElsewhere();
      await member.call('pin_message', message);
      return message;
    },
  },
  get_receipts: { ...reading(groupMembers, 200), input: aMessage },
  set_timer: { ...writing(groupMembers, 200), input: () => ({ conversation, timer_s: 0 }) },
  accept_chat: { ...writing(accounts, 200), input: aPeer },
  block_user: { ...writing(accounts, 200), input: aPeer },
  unblock_user: { ...writing(accounts, 200), input: aPeer },
  mark_read: { ...reading(groupMembers, 204), input: aMessage },
  poll_events: reading(['botWithScope'], 200),
  post_hook: { ...unscoped(['hook'], 200), input: ({ token = 'none' }) => ({ token, text: 'hi' }) },

  get_chat: {
    ...reading(groupMembers, 200),
    refusals: { nonMember: 404, admin: 404 },
    input: () => ({ conversation }),
  },
  edit_chat: { ...chatOwners(200), input: () => ({ conversation, is_pinned: true }) },
  clear_chat: { ...writing(groupMembers, 204), input: aGroup },
  delete_chat: { ...writing(groupMembers, 204), input: aGroup },
  star_message: { ...writing(groupMembers, 204), input: aMessage },
  unstar_message: { ...chatOwners(204), input: aMessage },
  preview_link: { ...writing(accounts, 200), input: () => ({ url: site.publish('<title>Page</title>') }) },

  create_group: { ...groups(accounts, 201), input: () => ({ title: 'Team' }) },
  find_group: { ...groups(accounts, 404), input: () => ({ external_id: 'no such order' }) },
  get_group: { ...groups(groupMembers, 200), input: () => ({ conversation }) },
  edit_group: { ...groups(groupMembers, 200), input: () => ({ conversation, title: 'Crew' }) },
  delete_group: { ...groups(['owner'], 200), input: aGroup },
  join_group: { ...groups([], 200), input: async () => ({ conversation: await bystander.createGroup() }) },
  preview_group: {
    ...groups(accounts, 200),
    input: async () => {
      const { conversation, link } = await aGroupLink();
      return { conversation, secret: link.secret };
    },
  },
  decline_invitation: {
    ...groups([], 204),
    refusals: { nonMember: 404, admin: 404, member: 404, owner: 404, botWithScope: 404 },
    input: () => ({ conversation }),
  },
  set_group_permissions: {
    ...groups(['owner'], 200),
    input: () => ({ conversation, send: 'member', edit: 'member', add: 'member', history_to_newcomers: false }),
  },
  create_group_link: { ...groups(['owner'], 201), input: () => ({ conversation }) },
  revoke_group_link: {
    ...groups(['owner'], 200),
    input: async () => {
      const { conversation, link } = await aGroupLink();
      return { conversation, id: link.id };
    },
  },
  answer_join_request: {
    ...groups(['owner'], 200),
    input: async () => {
      const [{ conversation, link }, user] = [await aGroupLink(), await newUser(server)];
      await fails(user.call('join_group', { conversation, secret: link.secret }), 400);
      return { conversation, user: user.handle, admit: true };
    },
  },
  lift_ban: {
    ...groups(['owner'], 200),
    input: async () => {
      const target = await aMember();
      await owner.call('remove_member', { ...target, ban: true });
      return target;
    },
  },
  add_members: { ...groups(groupMembers, 200), input: async () => ({ conversation, users: [(await aUser()).user] }) },
  set_member_role: { ...groups(['owner'], 200), input: async () => ({ ...(await aMember()), role: 'admin' }) },
  remove_member: { ...groups(['owner'], 200), input: aMember },

  create_upload: { ...files(groupMembers, 201), input: (caller) => createUpload(caller, conversation, 'x') },
  append_upload: { ...uploader(204), input: async (caller) => appendToUpload(caller, await anUpload(), 'x') },
  get_upload: {
    ...uploader(200),
    input: async (caller) => caller.raw('HEAD', await anUpload(), undefined, tusHeaders),
  },
  cancel_upload: {
    ...uploader(204),
    input: async (caller) => caller.raw('DELETE', await anUpload(), undefined, tusHeaders),
  },
  download_file: { ...files(groupMembers, 200), input: (caller) => caller.raw('GET', file.url) },
  create_file_link: { ...files(groupMembers, 201), input: (caller) => caller.raw('POST', file.url) },

  get_me: unscoped([...accounts, 'botWithoutScope'], 200),
  log_out: { ...unscoped([...accounts, 'botWithoutScope'], 204), input: logOutSpare },
  log_in_embedded: { ...access('embed')(['botWithScope'], 201), input: () => ({ external_id: 'customer-1' }) },
  find_guest: { ...applications(200), input: () => ({ external_id: 'customer-1' }) }, // log_in_embedded creates it.
  save_guest: { ...applications(200), input: () => ({ external_id: 'customer-1', name: 'Ana' }) },
  rename_guest: { ...applications(204), input: async () => ({ ...(await aGuest()), name: 'Ana' }) },
  suspend_guest: { ...applications(204), input: aGuest },
  restore_guest: { ...applications(204), input: aGuest },
  log_out_guest: { ...applications(204), input: aGuest },
  delete_guest: { ...applications(204), input: aGuest },
  set_confinement: { ...admins(204), input: async () => ({ ...(await aBot()), is_confined: true }) },
  edit_profile: { ...profiles(accounts, 204), input: () => ({ name: 'Ana' }) },
  search_directory: profiles(accounts, 200),
  get_profile: { ...profiles(accounts, 200), input: () => ({ user: bystander.handle }) },
  begin_totp: { ...unscoped(people, 200), input: () => ({ password }) },
  confirm_totp: { ...unscoped(people, 200), input: confirmTotp },
  disable_totp: {
    ...unscoped(people, 204),
    input: (caller) => ({ password, code: recoveryCodes.get(caller) ?? '000000' }),
  },
  list_own_grants: unscoped(people, 200),
  revoke_own_grant: {
    ...unscoped(people, 204),
    input: async (caller) => {
      await caller.attempt('set_push', aSubscription());
      return { id: `push_subscription.${caller.token?.split('.', 2).join('.')}` };
    },
  },
  get_relay: unscoped(people, 200),
  get_do_not_disturb: unscoped(people, 200),
  set_do_not_disturb: unscoped(people, 200),
  end_do_not_disturb: unscoped(people, 200),
  set_quiet_hours: {
    ...unscoped(people, 200),
    input: () => ({ time_zone: 'America/Lima', periods: [{ days: [], start: '22:00', end: '07:00' }] }),
  },
  delete_quiet_hours: unscoped(people, 200),
  get_push: unscoped(people, 200),
  set_push: { ...unscoped(people, 204), input: aSubscription },
  delete_push: unscoped(people, 204),
  test_push: {
    ...unscoped(people, 200),
    input: async (caller) => {
      await caller.attempt('set_push', aSubscription());
      return caller.attempt('test_push');
    },
  },
  create_report: { ...unscoped(['member', 'owner'], 201), input: () => bystander.send(conversation, 'rude') },

  // A token makes no difference to these. login_test.ts tries the credentials of a suspended user.
  get_settings: unscoped(everyone, 200),
  get_openapi: unscoped(everyone, 200),
  list_servers: unscoped(everyone, 200),
  get_diagnostics: unscoped(everyone, 200),
  check_liveness: unscoped(everyone, 200),
  check_readiness: unscoped(everyone, 200),
  check_node_readiness: unscoped(everyone, 200),
  register: { ...unscoped(everyone, 201), input: () => ({ handle: newHandle(), password, ...aDevice() }) },
  log_in: { ...unscoped(everyone, 200), input: () => ({ ...credentials, ...aDevice() }) },
  change_password: { ...unscoped(everyone, 200), input: () => ({ ...credentials, new_password: password }) },
  delete_account: { ...unscoped(everyone, 200), input: () => ({ ...credentials, is_trial: true }) },
  reset_password: {
    ...unscoped(everyone, 200),
    input: async () => ({ token: (await operator.call('issue_reset', await aUser())).token, password }),
  },

  // This server has no identity provider, so callers who pass the permission check get 400.
  start_sso: { ...unscoped(everyone, 400), input: () => ({ state: random, code_challenge: random }) },
  sso_callback: { ...unscoped(everyone, 400), input: () => ({ state: 'unknown' }) },
  sso_login: { ...unscoped(everyone, 400), input: () => ({ code: random, code_verifier: random, ...aDevice() }) },
  link_identity: { ...admins(400), input: () => ({ user: bystander.handle, subject: random }) },
  set_group_claim: { ...admins(400), input: () => ({ conversation, value: 'sales' }) },
  begin_identity_link: { ...unscoped(people, 400), input: () => ({ password, state: random, code_challenge: random }) },
  confirm_identity_link: {
    ...unscoped(people, 400),
    input: () => ({ ticket: '00', code: random, code_verifier: random }),
  },

  list_scim_users: scimClients(200),
  create_scim_user: {
    ...scimClients(201),
    input: (caller) => caller.raw('POST', `${scimPath}/Users`, JSON.stringify({ userName: newHandle() })),
  },
  get_scim_user: { ...scimClients(200), input: aScimUser },
  replace_scim_user: { ...scimClients(200), input: toScimUser('PUT', () => ({ userName: newHandle() })) },
  patch_scim_user: {
    ...scimClients(200),
    input: toScimUser('PATCH', () => ({ Operations: [{ op: 'replace', path: 'active', value: false }] })),
  },
  delete_scim_user: { ...scimClients(204), input: aScimUser },
  list_scim_groups: scimClients(200),
  create_scim_group: {
    ...scimClients(201),
    input: (caller) => caller.raw('POST', `${scimPath}/Groups`, JSON.stringify({ displayName: newHandle() })),
  },
  get_scim_group: { ...scimClients(200), input: aScimGroup },
  replace_scim_group: { ...scimClients(200), input: toScimGroup('PUT', () => ({ displayName: newHandle() })) },
  patch_scim_group: {
    ...scimClients(200),
    input: toScimGroup('PATCH', () => ({ Operations: [{ op: 'remove', path: 'members' }] })),
  },
  delete_scim_group: { ...scimClients(204), input: aScimGroup },
  get_scim_features: scimClients(200),
  list_scim_types: scimClients(200),
  get_scim_type: { ...scimClients(200), input: () => ({ id: 'User' }) },
  list_scim_schemas: scimClients(200),
  get_scim_schema: { ...scimClients(200), input: () => ({ id: 'urn:ietf:params:scim:schemas:core:2.0:User' }) },
  assign_scim: {
    ...admins(204),
    input: async () => ({ ...(await aUser()), bot: scimBot.handle, external_id: newHandle() }),
  },
  unassign_scim: { ...admins(204), input: aUser },
  approve_scim_return: { ...admins(204), input: aWaitingReturn },
  release_scim_name: { ...admins(204), input: aWaitingReturn },
  assign_scim_group: { ...admins(204), input: () => ({ conversation, bot: scimBot.handle }) },
  unassign_scim_group: { ...admins(204), input: () => ({ conversation }) },

  unlink_identity: { ...admins(204), input: aUser },
  unlink_own_identity: { ...unscoped(people, 204), input: () => ({ password }) },
  list_users: admins(200),
  create_user: { ...admins(201), input: () => ({ handle: newHandle() }) },
  get_user: { ...admins(200), input: () => ({ user: member.handle }) },
  delete_user: { ...admins(204), input: aUser },
  suspend_user: { ...admins(204), input: aUser },
  restore_user: { ...admins(204), input: aUser },
  set_admin: { ...admins(204), input: async () => ({ ...(await aUser()), is_admin: true }) },
  set_user_name: { ...admins(204), input: async () => ({ ...(await aUser()), name: 'Ana' }) },
  issue_reset: { ...admins(201), input: aUser },
  remove_totp: { ...unscoped([], 204), input: () => ({ user: member.handle }) },
  revoke_device: { ...admins(204), input: async () => ({ ...(await aUser()), device: 1 }) },
  list_managed_groups: admins(200),
  get_managed_group: { ...admins(200), input: () => ({ conversation }) },
  add_managed_members: { ...admins(204), input: async () => ({ conversation, users: [(await aUser()).user] }) },
  remove_managed_member: { ...admins(204), input: aMember },
  set_group_owner: { ...admins(204), input: aMember },
  set_default_group: { ...admins(204), input: () => ({ conversation }) }, // The next operation undoes this.
  unset_default_group: { ...admins(204), input: () => ({ conversation }) },
  unset_group_claim: { ...admins(204), input: () => ({ conversation }) },
  list_invitations: admins(200),
  create_invitation: admins(201),
  revoke_invitation: { ...admins(204), input: async () => ({ id: (await operator.call('create_invitation')).id }) },
  list_grants: admins(200),
  keep_grant: { ...unscoped(['admin'], 200), input: anInvitation },
  revoke_grant: { ...admins(204), input: anInvitation },
  create_bot: { ...admins(201), input: () => ({ handle: newHandle() }) },
  create_token: { ...admins(201), input: async () => ({ ...(await aBot()), scopes: ['files'] }) },
  create_hook: { ...admins(201), input: async () => ({ ...(await aBot()), to: member.handle }) },
  set_webhook: { ...admins(200), input: async () => ({ ...(await aBot()), url: endpoint.origin }) },
  delete_webhook: { ...admins(204), input: aBot },
  list_backlog: { ...admins(200), input: aBot },
  // A new bot has no backlog, so callers who pass the permission check get 404.
  retry_event: { ...admins(404), input: async () => ({ ...(await aBot()), conversation }) },
  skip_events: { ...admins(404), input: async () => ({ ...(await aBot()), conversation, seq: 1 }) },
  list_reports: admins(200),
  open_report_files: { ...admins(204), input: aReport },
  resolve_report: { ...admins(204), input: aReport },
  get_retention: admins(200),
  set_retention: { ...admins(200), input: () => ({ period_s: 0 }) },
  preview_retention: { ...admins(200), input: () => ({ period_s: 86_400 }) },
  list_audit: admins(200),
  get_health: admins(200),

  // No token is allowed. cluster_operations_test.ts calls these through the admin socket.
  get_cluster: unscoped([], 200),
  invite_node: unscoped([], 201),
  drain_node: { ...unscoped([], 200), input: () => ({ node: 1 }) },
  undrain_node: { ...unscoped([], 200), input: () => ({ node: 1 }) },
  remove_node: { ...unscoped([], 200), input: () => ({ node: 1 }) },
  replace_node: { ...unscoped([], 200), input: () => ({ node: 2 }) },
  move_shard: { ...unscoped([], 200), input: () => ({ shard: 0, from: 1, to: 2 }) },
  add_cell: unscoped([], 201),
  close_cell: { ...unscoped([], 200), input: () => ({ cell: 0 }) },
  open_cell: { ...unscoped([], 200), input: () => ({ cell: 0 }) },
  upgrade_cluster: unscoped([], 200),
  rescue_map: unscoped([], 200),
  start_verification: unscoped([], 200),
  get_verification: unscoped([], 200),
  get_stats: unscoped([], 200),
  get_bundle: unscoped([], 200),
  confirm_clock: unscoped([], 200),
  accept_data_loss: unscoped([], 400),
  get_backup_info: unscoped([], 200),
  create_checkpoints: unscoped([], 201),
};

test('a_suspended_user_cannot_finish_an_upload', async () => {
  const ana = await newUser(server);
  const location = await headerOf(await createUpload(ana, await ana.createGroup(), 'x'), 'Location');
  await operator.call('suspend_user', { user: ana.handle });
  await fails(appendToUpload(ana, location, 'x').then(bodyOf), 401);
});

test('every_rule_belongs_to_an_operation', () => {
  assert.deepEqual(
    Object.keys(rules).filter((id) => !routes.some(({ operationId }) => operationId === id)),
    [],
  );
});

for (const { operationId, method, path } of routes) {
  test(`${operationId}_admits_only_the_expected_callers`, async () => {
    const rule: AnyRule | undefined = rules[operationId];
    assert(rule, `${method} ${path} has no expectation: add ${operationId} to the rules in permissions_test.ts`);
    const refusals = { anonymous: 401, suspended: 401, ...rule.refusals };
    const mismatches = [];
    for (const [name, caller] of Object.entries(callersFor(rule.scope)) as [Caller, Client][]) {
      const input = await rule.input?.(caller);
      const response = input instanceof Response ? input : await caller.attemptAny(operationId, input);
      const expected = rule.allowed.includes(name) ? rule.status : (refusals[name] ?? 403);
      if (response.status !== expected)
        mismatches.push(`${name}: expected ${expected}, got ${response.status} ${await response.text()}`);
      else if (name === 'botWithoutScope' && rule.scope && rule.scope !== 'files')
        await fails(bodyOf(response), 403, 'MISSING_SCOPE');
    }
    assert.equal(mismatches.length, 0, mismatches.join('\n'));
  });
}

// Tries the operations that need a token, except those on an upload, which exists only for the token that created it.
async function operationsNotRefused(caller: Client, status: number, reason?: string): Promise<string[]> {
  const others = [];
  for (const { operationId } of routes) {
    const rule: AnyRule | undefined = rules[operationId];
    if (!rule || rule.allowed.includes('anonymous') || rule.refusals?.suspended === 404) continue;
    const prepare = operationId === 'confirm_totp' ? () => caller.attempt(operationId, { code: 'wrong' }) : rule.input;
    const input = await prepare?.(caller);
    const response = input instanceof Response ? input : await caller.attemptAny(operationId, input);
    // The file routes give 401 without a reason, at which clients keep the message that is being uploaded.
    const isRefused =
      rule.scope === 'files'
        ? response.status === 401
        : response.status === status && (!reason || ((await response.json()) as Schemas['Problem']).reason === reason);
    if (!isRefused) others.push(operationId);
  }
  return others;
}

test('a_device_link_and_an_ended_token_are_refused_like_a_revoked_token', async () => {
  const issuer = await newAdmin(server);
  const [link, ended] = [await newLink(member), await newBot(issuer, allScopes)];
  await operator.call('set_admin', { user: issuer.handle, is_admin: false });
  for (const caller of [link, ended]) assert.deepEqual(await operationsNotRefused(caller, 401), []);
});

test('a_person_who_must_set_up_totp_can_do_nothing_else', async () => {
  await server.restart({ 'accounts.require_totp': 'everyone' });
  // These people prepare the inputs.
  for (const person of [owner, member, bystander]) await confirmTotp(person);
  const allowed = await operationsNotRefused(admin, 403, 'TOTP_SETUP_REQUIRED');
  assert.deepEqual(allowed.sort(), ['begin_totp', 'confirm_totp', 'get_me', 'log_out']);
});
