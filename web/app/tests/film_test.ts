// The page that the simulator makes of a run (sim/film/).
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

import { programPath } from '../../../tests/harness/node/processes.mjs';
import { laptop, openBrowser, Visitor } from './people.js';

test('a_run_can_be_looked_at_as_a_page', { timeout: 60_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'chasqui-film-'));
  const film = join(folder, 'run.html');
  const simulator = programPath('chasqui-sim');
  execFileSync(simulator, ['run', '--seed', '5', '--nodes', '3', '--devices', '6', '--seconds', '20', '--html', film]);
  const browser = await openBrowser();
  try {
    const visitor = await Visitor.arrive(browser, `file://${film}`, laptop);
    const { page } = visitor;
    assert.equal(await page.locator('#nodes g').filter({ hasText: /^node/ }).count(), 3);
    await page.getByLabel('Message').selectOption({ index: 3 });
    await page.getByText('receives the acknowledgement').waitFor();
    assert.ok((await page.locator('#nodes line.way').count()) > 0, 'its way is drawn');
    await visitor.picture('simulator_film');
    assert.deepEqual(visitor.faults, []);
  } finally {
    await browser.close();
    rmSync(folder, { recursive: true, force: true });
  }
});
