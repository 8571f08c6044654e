// Runs in Chromium, for browser_test.ts: the suite of all stores, on IndexedDB.
import { StoreBrowser } from '../src/storage/store_browser.js';
import { archiveCases, runCase, storeCases, type Stores } from './store_suite.js';

const stores: Stores = { open: (name) => StoreBrowser.open(name), forget: (name) => StoreBrowser.forget(name) };
const lines: string[] = [];
try {
  for (const [name, play] of Object.entries({ ...storeCases, ...archiveCases })) {
    lines.push(name);
    await runCase(stores, name, play);
  }
  lines.push('ok');
} catch (error) {
  lines.push(`failed: ${String(error instanceof Error ? error.stack : error)}`);
}
await fetch('/done', { method: 'POST', body: lines.join('\n') });
