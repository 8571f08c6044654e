// The call buttons of an application's guest. The page has no login for guests, but accepts a token as a device link.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { Server } from '../../sdk/tests/server.js';
import { Relay } from './call_tools.js';
import { laptop, openBrowser, until, Visitor } from './people.js';

test('a_guest_has_call_buttons_only_while_the_application_is_open', async (context) => {
  const server = await Server.create({ 'limits.profile': 'bench' });
  const relay = new Relay(server.folder);
  const browser = await openBrowser();
  context.after(async () => {
    await browser.close();
    relay.stop();
    await server.stop();
  });
  await server.configure(relay.settings);
  await server.admin('POST', '/v1/admin/bots', { handle: 'shop' });
  const newToken = (): Promise<{ token: string }> =>
    server.admin('POST', '/v1/admin/bots/shop/tokens', { scopes: ['embed'], confine: true });
  const shop = await until(() => newToken().catch(() => undefined)); // It fails until the feature level has risen.
  const login = { external_id: '1' };
  const guest = await server.callAs<{ handle: string; token: string }>(
    shop.token,
    'POST',
    '/v1/embedded/logins',
    login,
  );
  const agent = await server.register('agent');
  await (await agent.conversation(guest.handle)).send('How can we help?').until('accepted');
  await server.callAs(guest.token, 'POST', '/v1/messages', { to: 'agent', text: 'Where is my order?' });

  const { page } = await Visitor.arrive(browser, `${server.url}/#device=${guest.token}.${guest.handle}`, laptop);
  await page.locator('nav .row', { hasText: 'Where is my order?' }).click();
  const buttons = page.getByRole('button', { name: /^(Voice|Video) call$/ }).or(page.locator('.to-calls'));
  for (const isConfined of [false, true]) {
    await server.admin('PUT', '/v1/admin/bots/shop/confinement', { is_confined: isConfined });
    await until(async () => (await buttons.count()) === (isConfined ? 0 : 3));
  }
  assert.ok(await page.getByRole('textbox', { name: 'Message' }).isVisible());
});
