// The simulator's replay page (sim/film/).
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';

import type { BrowserContextOptions } from 'playwright-core';

import { programPath } from '../../../tests/harness/node/processes.mjs';
import { laptop, openBrowser, phone, Visitor } from './people.js';

const folder = mkdtempSync(join(tmpdir(), 'chasqui-film-'));
const browser = await openBrowser();
after(async () => {
  await browser.close();
  rmSync(folder, { recursive: true, force: true });
});

function simulate(name: string, options: string[], exitCode = 0): string {
  const file = join(folder, `${name}.html`);
  const { status, stdout } = spawnSync(programPath('chasqui-sim'), ['run', ...options, '--html', file]);
  assert.equal(status, exitCode, String(stdout));
  return `file://${file}`;
}

function play(name: string, scenario: string): string {
  const file = join(folder, `${name}.toml`);
  writeFileSync(file, scenario);
  return simulate(name, [file, '--seed', '1']);
}

async function look(address: string, screen: BrowserContextOptions, check: (visitor: Visitor) => Promise<void>) {
  const visitor = await Visitor.arrive(browser, address, screen);
  await check(visitor);
  await visitor.isAccessible(address);
  assert.ok(await visitor.page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), 'the page fits');
  assert.deepEqual(visitor.faults, []);
}

const cardTexts = ({ page }: Visitor) => page.locator('.card > title').allTextContents();

test('a_slow_message_shows_its_path_and_its_cause', { timeout: 120_000 }, async () => {
  const address = play(
    'zone',
    `title = "A zone fails while a server drains"
     servers = [{zone = "lima", count = 2}, {zone = "cusco", count = 2}, {zone = "piura", count = 2}]
     steps = ["20s drain piura-1", "21s power-off zone lima for 30s"]`,
  );
  await look(address, { viewport: { width: 1280, height: 1150 } }, async (visitor) => {
    const { page } = visitor;
    await visitor.picture('simulator_film');
    assert.equal(await page.locator('#chart .fault').filter({ hasText: 'power-off zone lima' }).count(), 1);
    await page.locator('.point.slow').first().dispatchEvent('click');
    await page.locator('#causes').getByText('lima-').first().waitFor();
    await page.locator('#message').getByText('✓ accepted').waitFor();

    await page.getByRole('slider').fill('45');
    const cards = await cardTexts(visitor);
    assert.equal(cards.filter((text) => /^lima-\d: down; leads 0 of/.test(text)).length, 2, String(cards));
    assert.equal(await page.locator('.replica.leader').count(), 64);
  });
});

test('the_page_works_by_keyboard_in_the_dark_and_on_a_phone', { timeout: 120_000 }, async () => {
  const address = play('cut', `servers = ["a", "b", "</script><b>c"]\nshards = 6\nsteps = ["20s isolate a for 20s"]`);
  await look(address, { ...laptop, colorScheme: 'dark' }, async (visitor) => {
    const { page } = visitor;
    const selected = () => page.locator('#message > p').textContent();
    const slowest = await selected();
    await page.keyboard.press('Tab');
    await page.keyboard.press('Tab');
    await page.keyboard.press('ArrowRight');
    assert.notEqual(await selected(), slowest);
    await page.keyboard.press('ArrowLeft');
    assert.equal(await selected(), slowest);

    assert.equal(await page.locator('#cluster .link.cut').count(), 2);
    await page.keyboard.press('Tab');
    await page.keyboard.press('End');
    assert.equal(await page.locator('#cluster .link').count(), 0);
    assert.match(String(await cardTexts(visitor)), /<\/script><b>c: running/);
  });
  await look(address, phone, (visitor) => visitor.picture('simulator_film_phone'));
});

test('a_large_cluster_is_summarized_by_zone', { timeout: 120_000 }, async () => {
  const address = play(
    'large',
    `servers = [{zone = "lima", count = 12}, {zone = "cusco", count = 12}, {zone = "piura", count = 12}]
     shards = 36\nduration = "20s"\nsteps = ["10s crash cusco-7 for 8s"]`,
  );
  await look(address, laptop, async (visitor) => {
    await visitor.page.getByRole('slider').fill('15');
    const cards = (await cardTexts(visitor)).map((text) => text.split(';')[0]);
    assert.deepEqual(cards, ['zone lima: 12 servers', 'zone cusco: 12 servers, 1 down', 'zone piura: 12 servers']);
  });
});

test('a_violation_links_to_its_causes', { timeout: 120_000 }, async () => {
  const address = simulate('violation', ['--seed', '6', '--nodes', '1', '--canary', 'linger_lost'], 1);
  await look(address, laptop, async ({ page }) => {
    await page.getByRole('link', { name: 'See what led to the violation' }).click();
    const event = page.locator('#explanation button').first();
    await event.click();
    const clock = parseFloat((await page.locator('#clock').textContent()) ?? '');
    assert.ok(Math.abs(clock - Number(await event.textContent())) < 0.002, String(clock));
  });
});
