// Tries each guard of accounts and of the configuration over every route that reaches it, first without its condition
// and then with it. login_test.ts and require_totp_test.ts do this for the rules about passwords and second factors.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { URI } from 'otpauth';

import { assertHas } from './harness/assertions.ts';
import { Client, fails, Operator } from './harness/client.ts';
import { Endpoint } from './harness/endpoint.ts';
import { download, sendFile, signLink } from './harness/files.ts';
import { authorize, pkce, signOn, startProvider } from './harness/provider.ts';
import { assertEachRoute, type CodeName, codeOf, fileRoutes, frame, newChatBot, Refusal } from './harness/routes.ts';
import { Server, type Settings } from './harness/server.ts';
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
  type User,
} from './harness/users.ts';

const [endpoint, site] = [await Endpoint.start(), await Site.start()];
const server = await Server.create({ ...site.settings, 'outbound.allow': [endpoint.origin] });
const provider = await startProvider(server);
await server.restart(provider);
const [operator, anonymous] = [new Operator(server), new Client(server)];
const [admin, adminBot] = [await newAdmin(server), await newBot(operator, ['admin'])];
const [ana, bot] = [await register(server), await newChatBot(server)];

type Routes<Input> = Record<string, (input: Input) => Promise<unknown>>;

// The same administrative request from an administrator, a bot with the admin scope and the admin socket.
function administered<Input>(name: string, call: (caller: Client, input: Input) => Promise<unknown>): Routes<Input> {
  const callers = Object.entries({ admin, adminBot, operator });
  return Object.fromEntries(callers.map(([as, caller]) => [`${name} as ${as}`, (input) => call(caller, input)]));
}

// `inputFor` returns a new input, to which the guard either applies or does not.
function testGuard<Input>(
  name: string,
  code: CodeName,
  inputFor: (applies: boolean) => Input | Promise<Input>,
  routes: Routes<Input>,
): void {
  const attempt = async (call: Routes<Input>[string]) => [
    await codeOf(call(await inputFor(false))),
    await codeOf(call(await inputFor(true))),
  ];
  test(name, () => assertEachRoute(routes, attempt, ['OK', code]));
}

// ------------------------------------------------------------------------------------------------------------- Names

const accountCreations: Routes<string> = {
  register: (handle) => register(server, { handle }),
  ...administered('create_user', (caller, handle) => caller.call('create_user', { handle })),
  ...administered('create_bot', (caller, handle) => caller.call('create_bot', { handle })),
};

async function deletedHandle(): Promise<string> {
  const { handle } = await newUser(server);
  await operator.call('delete_user', { user: handle });
  return handle;
}

const handleOr = (bad: () => string | Promise<string>) => (applies: boolean) => (applies ? bad() : newHandle());
testGuard('no_route_reuses_a_deleted_username', 'ALREADY_EXISTS', handleOr(deletedHandle), accountCreations);
testGuard(
  'no_route_creates_an_invalid_username',
  'INVALID_ARGUMENT',
  handleOr(() => '.dotted'),
  accountCreations,
);

test('provisioning_and_single_sign_on_create_no_deleted_or_invalid_username', async () => {
  const handle = await deletedHandle();
  // `provision` appends 0 to its prefix.
  for (const prefix of [handle.slice(0, -1), '.dotted'])
    assert.match(await server.command(`provision 1 ${prefix}`), /^error/);
  assertHas(await signOn(server, { sub: newHandle(), preferred_username: handle }), { handle: `${handle}2` });
  assertHas(await signOn(server, { sub: newHandle(), preferred_username: '.dotted' }), { handle: 'dotted' });
});

const shop = await newBot(operator, ['embed', 'guests']);
const nameFor = (applies: boolean) => (applies ? 'An\u001ba' : 'Ana');
testGuard('no_route_stores_a_control_character_in_a_display_name', 'INVALID_ARGUMENT', nameFor, {
  set_profile_frame: (name) => frame(ana, { case: 'setProfile', value: { name } }, 'profileSet'),
  edit_profile: (name) => ana.call('edit_profile', { name }),
  edit_profile_as_bot: (name) => bot.call('edit_profile', { name }),
  ...administered('create_user', (caller, name) => caller.call('create_user', { handle: newHandle(), name })),
  ...administered('create_bot', (caller, name) => caller.call('create_bot', { handle: newHandle(), name })),
  ...administered('set_user_name', (caller, name) => caller.call('set_user_name', { user: ana.handle, name })),
  log_in_embedded: (name) => logInEmbedded(shop, 'ana', { name }),
  rename_guest: async (name) => shop.call('rename_guest', { user: (await logInEmbedded(shop)).handle, name }),
  // The login succeeds, because the user cannot correct the provider's name.
  sso_login: async (name) => {
    const me = await (await signOn(server, { sub: newHandle(), name })).call('get_me');
    if (me.name === undefined) throw new Refusal('INVALID_ARGUMENT', 'the name was dropped');
  },
});

testGuard('no_route_stores_a_control_character_in_a_device_name', 'INVALID_ARGUMENT', nameFor, {
  register: (name) => register(server, { device_name: name }),
  log_in: (name) => logIn(ana, { device_name: name }),
  sso_login: async (name) => {
    const code = authorize((await anonymous.call('start_sso', pkce)).url, { sub: newHandle() });
    await anonymous.call('sso_login', { ...code, device_name: name, secret_hash: hashOf(randomBytes(32)) });
  },
  add_device_frame: (name) =>
    frame(ana, { case: 'addDevice', value: { name, secretHash: randomBytes(32) } }, 'deviceAdded'),
  name_device_frame: (name) => frame(ana, { case: 'nameDevice', value: { name, device: ana.device } }, 'deviceNamed'),
  create_token: (name) => admin.call('create_token', { user: bot.handle, scopes: ['files'], name }),
  create_hook: (name) => admin.call('create_hook', { user: bot.handle, to: ana.handle, name }),
});

// ---------------------------------------------------------------------------------------------------- Administration

const linkIdentity = (caller: Client, user: string) => caller.call('link_identity', { user, subject: newHandle() });
const issueReset = administered('issue_reset', (caller, user: string) => caller.call('issue_reset', { user }));
const botGrants: Routes<string> = {
  ...administered('create_token', (caller, user) => caller.call('create_token', { user, scopes: ['files'] })),
  ...administered('create_hook', (caller, user) => caller.call('create_hook', { user, to: ana.handle })),
};

const accountOfKind = async (isBot: boolean) => (await (isBot ? newChatBot(server) : newUser(server))).handle;
async function suspendedIf(applies: boolean, isBot: boolean): Promise<string> {
  const user = await accountOfKind(isBot);
  if (applies) await operator.call('suspend_user', { user });
  return user;
}

testGuard('no_route_gives_a_bot_a_login_or_a_role', 'FAILED_PRECONDITION', accountOfKind, {
  ...issueReset,
  ...administered('link_identity', linkIdentity),
  ...administered('set_admin', (caller, user) => caller.call('set_admin', { user, is_admin: true })),
});
testGuard('no_route_gives_a_person_a_token', 'FAILED_PRECONDITION', (applies) => accountOfKind(!applies), botGrants);
testGuard('no_route_confines_a_person', 'FAILED_PRECONDITION', (applies) => accountOfKind(!applies), {
  set_confinement: (user) => admin.call('set_confinement', { user, is_confined: true }),
  create_token: (user) => admin.call('create_token', { user, scopes: ['embed'], confine: true }),
});
testGuard('no_route_gives_a_suspended_bot_a_token', 'FAILED_PRECONDITION', (is) => suspendedIf(is, true), botGrants);
testGuard('no_route_resets_a_suspended_account', 'FAILED_PRECONDITION', (is) => suspendedIf(is, false), issueReset);

async function withTotp(): Promise<[User, recoveryCodes: string[]]> {
  const user = await register(server);
  const code = URI.parse((await user.call('begin_totp', { password })).uri).generate();
  return [user, (await user.call('confirm_totp', { code })).codes];
}

test('only_the_admin_socket_links_an_identity_to_an_account_with_totp', async () => {
  const [{ handle }] = await withTotp();
  for (const caller of [admin, adminBot]) await fails(linkIdentity(caller, handle), 403);
  await linkIdentity(operator, handle);
});

// Both accounts have only single sign-on. If the guard applies, they are the same.
async function callerAndTarget(applies: boolean): Promise<[caller: User, target: User]> {
  const caller = await signOn(server, { sub: newHandle() });
  await operator.call('set_admin', { user: caller.handle, is_admin: true });
  return [caller, applies ? caller : await signOn(server, { sub: newHandle() })];
}

testGuard('no_route_lets_administrators_lock_themselves_out', 'FAILED_PRECONDITION', callerAndTarget, {
  suspend_user: ([caller, { handle }]) => caller.call('suspend_user', { user: handle }),
  delete_user: ([caller, { handle }]) => caller.call('delete_user', { user: handle }),
  set_admin: ([caller, { handle }]) => caller.call('set_admin', { user: handle, is_admin: false }),
  resolve_report: async ([caller, { handle }]) => {
    const { id } = await ana.call('create_report', { user: handle });
    await caller.call('resolve_report', { id, suspend_user: true });
  },
  unlink_identity: ([caller, { handle }]) => caller.call('unlink_identity', { user: handle }),
  revoke_grant: ([caller, { id }]) => caller.call('revoke_grant', { id: `identity.${id}` }),
});

// Each returns a reviewer with access to a report's files, and what takes their administrative access away.
type Reviewer = (report: string) => Promise<[User, () => Promise<unknown>]>;
const reviewers: Record<string, Reviewer> = {
  the_role: async (id) => {
    const reviewer = await newAdmin(server);
    await reviewer.call('open_report_files', { id });
    return [reviewer, () => operator.call('set_admin', { user: reviewer.handle, is_admin: false })];
  },
  the_admin_token_of_a_bot: async (id) => {
    const reviewer = await newChatBot(server);
    const token = await newToken(admin, reviewer.handle, allScopes);
    await token.call('open_report_files', { id });
    return [reviewer, () => operator.call('revoke_device', { user: token.handle, device: token.device })];
  },
};

for (const [authority, newReviewer] of Object.entries(reviewers)) {
  test(`access_to_a_reported_file_ends_with_${authority}`, async () => {
    const conversation = await ana.createGroup();
    const { seq, url } = await sendFile(ana, conversation, 'reported');
    const [reviewer, dismiss] = await newReviewer((await ana.call('create_report', { conversation, seq })).id);
    const signed = await signLink(reviewer, url);
    const routes: typeof fileRoutes = { ...fileRoutes, earlier_link: () => download(anonymous, signed) };
    await assertEachRoute(routes, (get) => codeOf(get(reviewer, url)), 'OK');
    await dismiss();
    await assertEachRoute(routes, (get) => codeOf(get(reviewer, url)), 'PERMISSION_DENIED');
  });
}

// ----------------------------------------------------------------------------------------------------- Configuration

test('a_private_origin_is_reachable_only_for_the_purpose_that_allows_it', async () => {
  const page = site.publish('<title>Wiki</title>');
  const issuer = new URL((await anonymous.call('start_sso', pkce)).url).origin;
  for (const origin of [site.origin, issuer]) {
    const forbidden = Object.assign(new Endpoint(), { origin });
    await fails(forbidden.subscribe(admin, bot.handle), 400);
    await fails(forbidden.subscribeToPush(ana), 400);
  }
  await fails(ana.call('preview_link', { url: `${endpoint.origin}/` }), 404);
  assert.deepEqual([endpoint.connections, site.requests.length], [0, 0]);

  await endpoint.subscribe(admin, (await newChatBot(server)).handle);
  await endpoint.subscribeToPush(await newUser(server));
  assertHas(await ana.call('preview_link', { url: page }), { title: 'Wiki' });
});

async function linkOwnIdentity(): Promise<void> {
  const user = await register(server);
  const { url, ticket } = await user.call('begin_identity_link', { password, ...pkce });
  await user.call('confirm_identity_link', { ticket, ...authorize(url, { sub: newHandle() }) });
}
const logins: Routes<User> = { sso_login: () => signOn(server, { sub: newHandle() }), linkOwnIdentity };

// The columns: the setting that refuses, its usual value, the code, and the routes, which get a subscribed user.
const settingGuards: [Settings, Settings, CodeName, Routes<User>][] = [
  [{ 'oidc.required_claim': 'groups=chat' }, { 'oidc.required_claim': '' }, 'PERMISSION_DENIED', logins],
  [
    { 'oidc.issuer': '', 'oidc.client_id': '' },
    provider,
    'FAILED_PRECONDITION',
    {
      ...logins,
      sso_callback: () => anonymous.call('sso_callback', { state: `0.${pkce.state}`, code: 'code' }),
      ...administered('link_identity', async (caller) => linkIdentity(caller, await accountOfKind(false))),
    },
  ],
  [
    { 'push.enabled': false },
    { 'push.enabled': true },
    'PERMISSION_DENIED',
    {
      get_push: (user) => user.call('get_push'),
      set_push: (user) => endpoint.subscribeToPush(user),
      test_push: (user) => user.call('test_push'),
    },
  ],
];

for (const [refusing, usual, code, routes] of settingGuards) {
  test(`every_route_follows_${Object.keys(refusing)[0]}`, async (t) => {
    const user = await newUser(server);
    await endpoint.subscribeToPush(user);
    await assertEachRoute(routes, (call) => codeOf(call(user)), 'OK');
    await server.restart(refusing);
    t.after(() => server.restart(usual));
    await assertEachRoute(routes, (call) => codeOf(call(user)), code);
  });
}

test('without_password_login_no_route_issues_a_reset_link_but_a_password_still_confirms_a_change_of_totp', async () => {
  const [user, [code = '']] = await withTotp();
  await server.restart({ 'accounts.password_login': false });
  for (const call of Object.values(issueReset)) await fails(call(user.handle), 403, 'PASSWORD_LOGIN_DISABLED');
  await user.call('disable_totp', { password, code });
  assertHas(await user.call('get_me'), { has_totp: false });
});
