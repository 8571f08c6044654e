// Drives Debian's WebKitGTK, which has Safari's engine, over WebDriver. Playwright needs its own build of WebKit.
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';

import { end, start, startPiped } from '../../../tests/harness/node/processes.mjs';
import { listen } from '../../../tests/harness/proxy/tcp_proxy.mjs';
import { until } from './people.js';
import { eventually } from './random/checks.js';

const elementKey = 'element-6066-11e4-a52e-4f735466cecf';

async function freePort(): Promise<number> {
  const probe = createServer();
  const port = await listen(probe);
  await once(probe.close(), 'close');
  return port;
}

export class WebKit {
  readonly #children: ChildProcess[] = [];
  #url = '';

  // The browser needs a display, and a speaker to play and record. Its microphone is WebKit's own fake.
  async open(folder: string): Promise<void> {
    assert.ok(existsSync('/usr/bin/WebKitWebDriver'), 'WebKitGTK is not installed: run ci/install-deps webkit');
    const display = startPiped('Xvfb', ['-displayfd', '1', '-nolisten', 'tcp', '-screen', '0', '1280x900x24']);
    const [number] = (await once(display.stdout, 'data')) as [Buffer];
    const socket = join(folder, 'speaker');
    const env = {
      HOME: folder,
      XDG_RUNTIME_DIR: folder,
      DISPLAY: `:${String(number).trim()}`,
      PULSE_SERVER: `unix:${socket}`,
    };
    const modules = ['module-null-sink', `module-native-protocol-unix socket=${socket} auth-anonymous=1`];
    const speaker = start(
      'speaker',
      'pulseaudio',
      ['-n', '--exit-idle-time=-1', ...modules.map((one) => `--load=${one}`)],
      env,
    );
    const port = String(await freePort());
    const driver = start('webkit', 'WebKitWebDriver', [`--port=${port}`], {
      ...env,
      WEBKIT_DISABLE_COMPOSITING_MODE: '1',
    });
    this.#children.push(driver, speaker, display);
    this.#url = `http://127.0.0.1:${port}`;
    await until(() => existsSync(socket) && fetch(`${this.#url}/status`).catch(() => false));
    const options = { args: ['--automation', '--enable-mock-capture-devices=true', '--autoplay-policy=allow'] };
    const capabilities = { alwaysMatch: { 'webkitgtk:browserOptions': options } };
    this.#url += `/session/${(await this.#ask<{ sessionId: string }>('/session', { capabilities })).sessionId}`;
  }
  async close(): Promise<void> {
    await fetch(this.#url, { method: 'DELETE', signal: AbortSignal.timeout(10_000) }).catch(() => undefined);
    for (const child of this.#children) await end(child, 'SIGTERM');
  }

  async goTo(url: string): Promise<void> {
    await this.#ask('/url', { url });
  }
  async reload(): Promise<void> {
    await this.#ask('/refresh', {});
  }
  click(selector: string): Promise<void> {
    return this.#act(selector, 'click', {});
  }
  // For a file input, `text` is the path.
  type(selector: string, text: string): Promise<void> {
    return this.#act(selector, 'value', { text });
  }
  // Waits until `holds`, which runs in the page, is true of some element that matches.
  async expect<Target extends Element>(
    selector: string,
    holds: (element: Target) => unknown = () => true,
  ): Promise<void> {
    const script = `return [...document.querySelectorAll(arguments[0])].some(${String(holds)})`;
    await until(() => this.run(script, selector)).catch(async () => {
      assert.fail(
        `no ${selector} with ${String(holds)} in:\n${String(await this.run('return document.body.innerText'))}`,
      );
    });
  }
  async reads(selector: string, text: string): Promise<void> {
    const script =
      'return [...document.querySelectorAll(arguments[0])].some((one) => one.textContent.includes(arguments[1]))';
    await until(() => this.run(script, selector, text)).catch(() => assert.fail(`no ${selector} has "${text}"`));
  }
  run(script: string, ...args: unknown[]): Promise<unknown> {
    return this.#ask('/execute/sync', { script, args });
  }

  async #act(selector: string, action: string, body: object): Promise<void> {
    await this.expect(selector, (one) => one.ariaDisabled !== 'true' && !one.matches(':disabled'));
    await eventually(async () => {
      const element = await this.#ask<Record<string, string>>('/element', { using: 'css selector', value: selector });
      await this.#ask(`/element/${element[elementKey] ?? ''}/${action}`, body, selector);
    });
  }
  async #ask<Value>(path: string, body: object, subject = ''): Promise<Value> {
    const signal = AbortSignal.timeout(60_000);
    const response = await fetch(this.#url + path, { method: 'POST', body: JSON.stringify(body), signal });
    const { value } = (await response.json()) as { value: Value };
    assert.ok(response.ok, `${path} ${subject} failed: ${JSON.stringify(value)}`);
    return value;
  }
}
