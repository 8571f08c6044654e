// What the server refuses is said in the language of the page, and says what to do.
import { after, before, test } from 'node:test';

import type { Account, Group } from '@chasqui/client';
import type { Browser } from 'playwright-core';

import { password, Server } from '../../sdk/tests/server.js';
import { laptop, openBrowser, Visitor } from './people.js';

let server: Server;
let browser: Browser;
let carla: Account;
let group: Group;
let ana: Visitor;

const says = (text: string): Promise<void> => ana.page.getByText(text).first().waitFor();

before(async () => {
  server = await Server.start();
  browser = await openBrowser();
  carla = await server.register('carla');
  ana = await Visitor.arrive(browser, server.url, { ...laptop, locale: 'es-AR' });
});
after(async () => {
  await browser.close();
  await server.stop();
});

test('a_refused_account_says_what_it_lacks', async () => {
  const create = async (handle: string, secret: string): Promise<void> => {
    await ana.page.getByLabel('Nombre de usuario').fill(handle);
    await ana.page.getByLabel('Contraseña').fill(secret);
    await ana.page.getByRole('button', { name: 'Registrarse' }).click();
  };
  await create('ana', 'corta');
  await says('La contraseña debe tener entre 15 y 250 caracteres');
  await create('ana maría', password);
  await says('no puede empezar ni terminar con «.»');
  await create('carla', password);
  await says('Este nombre de usuario ya está en uso');
  await create('ana', password);
  await ana.page.getByRole('searchbox').waitFor();
});

test('a_refused_message_and_a_refused_act_say_why', async () => {
  group = await carla.createGroup({ title: 'Avisos', members: ['ana'], permissions: { edit: 'member' } });
  group.send('nada nuevo');
  await ana.page
    .getByRole('navigation')
    .getByRole('button', { name: /Avisos/ })
    .click();
  await ana.page.getByRole('textbox', { name: 'Mensaje' }).fill('una errata');
  await ana.page.keyboard.press('Enter');
  await ana.page.locator('.bubble .tick:not(.is-sending)').waitFor();
  await ana.page.locator('.bubble', { hasText: 'nada nuevo' }).click({ button: 'right' });
  await ana.page.getByRole('button', { name: 'Fijar', exact: true }).waitFor();
  await ana.page.keyboard.press('Escape');
  await ana.page.evaluate(() => navigator.serviceWorker.ready.then(() => true));
  await ana.page.context().setOffline(true);
  await ana.page.reload();
  await group.setPermissions({ edit: 'admin' });
  await group.mute('ana', 3_600);
  await ana.choose('nada nuevo', 'Fijar'); // The offline page still has the earlier permissions.
  await ana.page.getByRole('textbox', { name: 'Mensaje' }).fill('¿por qué?');
  await ana.page.keyboard.press('Enter');
  await ana.choose('una errata', 'Editar');
  await ana.page.getByRole('textbox', { name: 'Mensaje' }).fill('corregida');
  await ana.page.keyboard.press('Enter');
  await ana.page.context().setOffline(false);
  await says('Solo los administradores pueden fijar mensajes en este grupo.');
  await says('Un administrador te ha silenciado hasta');
  await says('No puedes enviar mensajes: ya no eres miembro, te han silenciado');
  await says('No puedes editar mensajes: ya no eres miembro, te han silenciado');
});

test('who_comes_too_late_or_finds_nobody_is_told_so', async () => {
  const other = await carla.createGroup({ title: 'Otro' });
  const link = await other.createLink();
  const find = ana.page.getByRole('searchbox');
  await find.fill(link);
  await find.press('Enter');
  await ana.page.getByRole('heading', { name: 'Otro' }).waitFor();
  await other.revokeLink(link);
  await ana.page.getByRole('button', { name: 'Unirme' }).click();
  await says('Este enlace de invitación ya no es válido. Pide uno nuevo.');
  await ana.page.keyboard.press('Escape');
  await find.fill('@nadie_asi');
  await find.press('Enter');
  await says('No se encontró ese nombre de usuario.');
});
