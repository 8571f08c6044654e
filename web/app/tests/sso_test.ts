// Single sign-on of the page and the command line, against a real OpenID provider.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type { Writable } from 'node:stream';
import { after, before, test, type TestContext } from 'node:test';

import { Account } from '@chasqui/client';
import type { Browser, Page } from 'playwright-core';

import { freePort } from '../../../tests/harness/node/free_port.mjs';
import type { Settings } from '../../../tests/harness/node/server.mjs';
import { password, Server } from '../../sdk/tests/server.js';
import { client, IdentityProvider } from './identity_provider.js';
import { laptop, openBrowser, until, Visitor } from './people.js';

interface User {
  handle: string;
  has_sso: boolean;
  devices: { id: number }[];
}

interface CliLogin {
  tab: Page; // at the provider
  stdin: Writable;
  exited: Promise<unknown[]>;
  output: () => string;
}

const server = await Server.create({ 'limits.profile': 'bench' });
let provider: IdentityProvider;
let browser: Browser;
let visitor: Visitor;
let ana: Account; // a password account
let handle: string; // of the account that belongs to the provider's "ana"

function configure(changes: Settings = {}): Promise<void> {
  return server.configure({
    'http.public': [server.url],
    'oidc.issuer': provider.issuer,
    'oidc.client_id': client.client_id,
    'oidc.client_secret_file': server.store('client_secret'),
    'oidc.name': 'Acme',
    ...changes,
  });
}
async function authorize(user: string, page = visitor.page): Promise<void> {
  await page.getByLabel('Acme user').fill(user);
  await page.getByRole('button', { name: 'Allow' }).click();
  await page.waitForURL(({ origin }) => origin !== provider.issuer);
  await page.context().clearCookies(); // The provider then asks again.
}
async function logIn(user: string): Promise<void> {
  await visitor.click('Continue with Acme');
  await authorize(user);
}
async function startCliLogin(home: string, context: TestContext, command = ['login', '--sso']): Promise<CliLogin> {
  const tab = await visitor.page.context().newPage();
  const cli = server.chasquiBeside(home, '--server', server.url, ...command);
  context.after(async () => {
    cli.kill();
    await tab.close();
  });
  const exited = once(cli, 'close');
  let output = '';
  cli.stderr.on('data', (chunk) => (output += String(chunk)));
  await tab.goto(await until(() => /http:\S+code_challenge\S+(?=\s)/.exec(output)?.[0]));
  return { tab, stdin: cli.stdin, exited, output: () => output };
}
const userOf = (name: string): Promise<User> => server.admin('GET', `/v1/admin/users/${name}`);

before(async () => {
  provider = new IdentityProvider(`http://127.0.0.1:${String(await freePort())}`, `${server.url}/v1/sso/callback`);
  writeFileSync(server.store('client_secret'), `${client.client_secret}\n`, { mode: 0o600 });
  browser = await openBrowser();
  await provider.start();
  await configure();
  ana = await server.register('ana');
  visitor = await Visitor.arrive(browser, `${server.url}/#@ana`, laptop);
});
after(async () => {
  await browser.close();
  await Promise.all([server.stop(), provider.stop()]);
  assert.deepEqual(visitor.faults, []);
});

test('a_login_that_the_user_denies_returns_to_the_form', async () => {
  await visitor.click('Continue with Acme');
  await visitor.click('Deny');
  await visitor.reads('The login was cancelled');
  await visitor.isAccessible('the form with single sign-on');
});

test('a_callback_of_another_attempt_is_refused', async () => {
  const attempt = await Account.startSso({ server: server.url });
  const callback = `${server.url}/#sso=${'0'.repeat(64)}&code=code`;
  await assert.rejects(Account.loginBySso({ attempt, callback, store: server.store('x') }), /another login attempt/);
});

test('the_same_username_gets_its_own_account_and_the_opened_link_is_followed', async () => {
  await logIn('ana');
  await visitor.write('from the other Ana');
  ({ handle } = (await ana.once('message')).from);
  assert.match(handle, /^ana\d+$/);
  assert.deepEqual([(await userOf('ana')).has_sso, (await userOf(handle)).has_sso], [false, true]);
  assert.equal(visitor.page.url(), `${server.url}/#@ana`);
});

test('the_settings_ask_for_no_password', async () => {
  await visitor.openSettings('account');
  await visitor.reads('your identity provider manages your password');
  assert.equal(await visitor.page.locator('input[type=password]').count(), 0);
  await visitor.click('Close');
});

test('the_command_line_logs_in_to_the_same_account_after_a_key_rotation', async (context) => {
  await provider.stop();
  await provider.start();
  const { tab, exited, output } = await startCliLogin('cli', context);
  await authorize('ana', tab);
  assert.deepEqual(await exited, [0, null], output());
  server.chasqui('cli', 'send', 'ana', 'from the terminal');
  await visitor.sees('from the terminal');
});

test('a_phone_app_returns_only_to_a_listed_url', async (context) => {
  const returnUrl = 'org.example.chat:/sso';
  const start = { server: server.url, returnUrl };
  await assert.rejects(Account.startSso(start), /list it in the server's oidc.return_urls/);
  await configure({ 'oidc.return_urls': ['https://app.example.org/sso', returnUrl] });
  await assert.rejects(Account.startSso({ ...start, returnUrl: `${returnUrl}/x` }), { code: 'INVALID_ARGUMENT' });
  const attempt = await Account.startSso(start);
  const tab = await visitor.page.context().newPage();
  context.after(() => tab.close());
  await tab.goto(attempt.url);
  await tab.getByLabel('Acme user').fill('paula');
  const returned = tab.waitForResponse(/\/v1\/sso\/callback/);
  await tab.getByRole('button', { name: 'Allow' }).click({ noWaitAfter: true });
  const redirect = await returned;
  await tab.context().clearCookies();
  const callback = redirect.headers()['location'] ?? '';
  assert(callback.startsWith(`${returnUrl}?state=`));
  const phone = server.use(await Account.loginBySso({ attempt, callback, store: server.store('phone') }));
  assert.equal(phone.me.handle, 'paula');
  await phone.close();
  await configure();
  assert.equal((await until(() => fetch(redirect.url(), { redirect: 'manual' }).catch(() => undefined))).status, 400);
});

test('the_command_line_reports_a_denied_login', async (context) => {
  const { tab, exited, output } = await startCliLogin('denied', context);
  await tab.getByRole('button', { name: 'Deny' }).click();
  assert.deepEqual(await exited, [1, null]);
  assert.match(output(), /access_denied/);
});

test('the_command_line_accepts_a_pasted_address_from_a_browser_on_another_machine', async (context) => {
  const { tab, stdin, exited, output } = await startCliLogin('remote', context);
  // Two redirects lead to the server's callback, and the third to the command line's port.
  let url = `${tab.url()}?user=dora`;
  for (let redirects = 0; redirects < 3; redirects++)
    url = (await tab.request.get(url, { maxRedirects: 0 })).headers()['location'] ?? '';
  await tab.context().clearCookies();
  stdin.write(`${url.replace('state=', 'state=x')}\n`);
  await until(() => output().includes('not the final address'));
  stdin.write(`${url}\n`);
  assert.deepEqual(await exited, [0, null], output());
  assert.equal((await userOf('dora')).has_sso, true);
});

test('a_user_links_and_unlinks_their_identity_in_the_settings', async (context) => {
  const elsa = await Visitor.arrive(browser, server.url, laptop);
  context.after(() => elsa.page.context().close());
  await elsa.register('elsa');
  const submit = async (action: string): Promise<void> => {
    await elsa.openSettings('account');
    const section = elsa.page.locator('details', { has: elsa.page.locator('summary', { hasText: 'Single sign-on' }) });
    await elsa.page.getByText('Review account access').click();
    await section.locator('summary').click();
    await section.locator('input[name=password]').fill(password);
    await section.getByRole('button', { name: action }).click();
  };
  await configure({ 'oidc.required_claim': 'preferred_username=elsa.real' });
  context.after(() => configure());
  await submit('Link with Acme');
  await authorize('elsa.other', elsa.page);
  await elsa.reads('Ask an administrator for access');
  await submit('Link with Acme');
  await authorize('elsa.real', elsa.page);
  await elsa.reads('Your identity is linked');
  assert.equal((await userOf('elsa')).has_sso, true);
  await submit('Unlink');
  await elsa.reads('The identity was unlinked');
  const listed = elsa.page.locator('.grants li', { hasText: 'Single sign-on' });
  for (const stale of [listed, elsa.page.getByText('Your identity is linked')])
    await stale.waitFor({ state: 'detached' });

  await server.admin('PUT', '/v1/admin/users/elsa/identity', { subject: 'subject-mallory' });
  await elsa.page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
  await listed.waitFor();
  await elsa.reads('the server’s operator linked a single sign-on identity');
  assert.deepEqual(elsa.faults, []);
});

test('the_command_line_links_and_unlinks_an_identity', async (context) => {
  const passwordFile = ['--password-file', server.store('password')];
  server.chasqui('fabi', 'register', 'fabi');
  const { tab, exited, output } = await startCliLogin('fabi', context, ['sso', 'link', ...passwordFile]);
  await authorize('fabi.real', tab);
  assert.deepEqual(await exited, [0, null], output());
  assert.equal((await userOf('fabi')).has_sso, true);
  server.chasqui('fabi', 'sso', 'unlink', ...passwordFile);
  assert.equal((await userOf('fabi')).has_sso, false);
});

test('an_identity_without_an_account_is_told_its_subject', async (context) => {
  await configure({ 'oidc.create_accounts': false });
  context.after(() => configure());
  const stranger = await Visitor.arrive(browser, server.url, laptop);
  context.after(() => stranger.page.context().close());
  await stranger.click('Continue with Acme');
  await authorize('gina', stranger.page);
  await stranger.reads('give them this ID: subject-gina');
});

test('the_server_starts_and_chat_continues_while_the_provider_is_down', async (context) => {
  await provider.stop();
  context.after(() => provider.start());
  await configure();
  await assert.rejects(Account.startSso({ server: server.url }), { code: 'UNAVAILABLE' });
  await visitor.write('without the provider');
  await visitor.seesTick('without the provider', 'accepted');
  await ana.once('message', ({ text }) => text === 'without the provider');
});

test('an_expired_login_keeps_unsent_data_for_the_same_identity_only', async () => {
  await ana.close();
  await server.kill();
  await visitor.write('written offline');
  await visitor.field.fill('a draft');
  await configure({ 'accounts.max_login_age_s': 1 });
  await visitor.reads('Your login has expired');
  await logIn('carla');
  await visitor.reads('holds the data of another account');
  const loginId = await visitor.page.evaluate(() => localStorage.getItem('chasqui was here'));
  await logIn('ana');
  await until(() => visitor.page.evaluate((old) => localStorage.getItem('chasqui was here') !== old, loginId));
  // Raising the limit earlier would make the old login valid again.
  await configure({ 'accounts.max_login_age_s': 3600, 'accounts.password_login': false });
  await visitor.page.reload();
  await visitor.page.getByRole('button', { name: 'Draft: a draft' }).click();
  await visitor.sees('written offline');
  await until(async () => (await userOf(handle)).devices.map(({ id }) => id).join() === '2,3');
});

test('a_suspended_user_cannot_log_in', async () => {
  await server.admin('POST', `/v1/admin/users/${handle}/suspend`);
  await logIn('ana');
  await visitor.reads('This account is suspended');
});

test('without_password_login_only_the_provider_is_offered', async () => {
  assert.deepEqual(await visitor.page.locator('button, input').allInnerTexts(), ['Continue with Acme']);
  await assert.rejects(Account.login({ server: server.url, handle: 'ana', password, store: server.store('x') }), {
    reason: 'PASSWORD_LOGIN_DISABLED',
  });
});

test('a_linked_identity_at_the_device_limit_chooses_a_device_to_log_out', async () => {
  await server.admin('PUT', '/v1/admin/users/ana/identity', { subject: 'subject-ana.real' });
  ana = await server.open('ana');
  for (let devices = 1; devices < 10; devices++) await ana.linkDevice();
  await logIn('ana.real');
  await visitor.page.locator('li', { hasText: 'by a link' }).first().getByRole('button').click();
  await authorize('ana.real');
  await visitor.reads('1 message request');
});

test('the_console_sends_an_administrator_through_the_login_and_back', async () => {
  await server.admin('PUT', '/v1/admin/users/dora/role', { is_admin: true });
  await server.admin('POST', '/v1/admin/users/ana/suspend');
  await visitor.reads('Continue with Acme');
  await visitor.page.goto(`${server.url}/admin`, { waitUntil: 'commit' });
  await logIn('dora');
  await visitor.page.waitForURL(({ pathname }) => pathname === '/admin');
  await visitor.reads('Audit log');
});
