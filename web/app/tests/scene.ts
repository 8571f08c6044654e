// A test scene: Ana uses the page, and has a chat and the group "Choir" with Beto, who uses the SDK.
import type { Account, Conversation, Group, Message } from '@chasqui/client';
import type { Browser, Locator, Page } from 'playwright-core';

import type { Server } from '../../sdk/tests/server.js';
import { laptop, until, Visitor, type VisitOptions } from './people.js';

export class Scene {
  readonly received: Message[] = []; // by Beto
  readonly page: Page;

  private constructor(
    readonly ana: Visitor,
    readonly anaElsewhere: Account,
    readonly beto: Account,
    readonly direct: Conversation, // Beto's side
    readonly choir: Group, // Beto's side
  ) {
    this.page = ana.page;
    beto.on('message', (message) => this.received.push(message));
  }

  // `suffix` makes the usernames unique. The page connects to `url`, which may be a proxy.
  static async create(
    server: Server,
    browser: Browser,
    { suffix = '', url = server.url, ...options }: VisitOptions & { suffix?: string; url?: string } = {},
  ): Promise<Scene> {
    const [elsewhere, beto] = [await server.register(`ana${suffix}`), await server.register(`beto${suffix}`)];
    const direct = await beto.conversation(`ana${suffix}`);
    await direct.accept();
    await (await elsewhere.conversation(`beto${suffix}`)).send('hello').until('delivered');
    const choir = await beto.createGroup({ title: 'Choir', members: [`ana${suffix}`] });
    const link = (await elsewhere.linkDevice()).link.replace(server.url, url);
    const permissions = ['microphone', 'notifications'];
    const ana = await Visitor.arrive(browser, link, { ...laptop, permissions, ...options });
    const scene = new Scene(ana, elsewhere, beto, direct, choir);
    await scene.row('Choir').waitFor();
    await ana.page.evaluate(() => navigator.serviceWorker.ready.then(() => true));
    return scene;
  }

  row(text: string): Locator {
    return this.page.locator('nav .row', { hasText: text });
  }
  bubble(text: string): Locator {
    return this.page.locator('.bubble', { has: this.page.locator('.text').getByText(text, { exact: true }) });
  }
  async open(title: string): Promise<void> {
    await this.page.locator('nav .row-title', { hasText: title }).click();
    await this.page.locator(`.chat[aria-label^="${title}"] .messages[aria-busy=false]`).waitFor();
  }
  async attach(name: string, content: string | Buffer, mimeType = 'text/plain'): Promise<void> {
    await this.page
      .locator('.composer input[type=file]')
      .setInputFiles({ name, mimeType, buffer: Buffer.from(content) });
  }
  betoGets(text: string): Promise<Message> {
    return until(() => this.received.find((message) => message.text === text));
  }
  // A headless page always has the focus, so the test overrides it.
  setLooking(isLooking: boolean): Promise<void> {
    return this.page.evaluate((isLooking) => {
      document.hasFocus = () => isLooking;
      dispatchEvent(new Event(isLooking ? 'focus' : 'blur'));
    }, isLooking);
  }
  // Presses Back once the history has caught up with the page's `layers` open layers.
  async back(layers: number): Promise<void> {
    await until(() => this.page.evaluate((depth) => (history.state as { depth: number }).depth === depth, layers));
    await this.page.evaluate(() => history.back());
  }
  async revoke(): Promise<void> {
    for (const { number, isThis } of await this.anaElsewhere.devices())
      if (!isThis) await this.anaElsewhere.endDevice(number);
  }
  async stores(text: string): Promise<boolean> {
    return (await this.page.evaluate(findStored, text)).length > 0;
  }
}

// Runs in the page. Returns the distinct matches of a regular expression in web storage, caches and databases.
export async function findStored(pattern: string): Promise<string[]> {
  const result = <T>(request: IDBRequest<T>): Promise<T> =>
    new Promise((resolve, reject) => {
      request.onsuccess = () => resolve(request.result);
      request.onerror = () => reject(new Error(String(request.error)));
    });
  const decoder = new TextDecoder();
  const texts: string[] = [];
  const reads: Promise<unknown>[] = [];
  const collect = (value: unknown): void => {
    // A file that is deleted during the scan cannot be read.
    if (value instanceof Blob || value instanceof Response) reads.push(value.text().then(collect, () => undefined));
    else if (value instanceof Uint8Array || value instanceof ArrayBuffer) texts.push(decoder.decode(value));
    else if (value && typeof value === 'object') Object.values(value).forEach(collect);
    else if (typeof value === 'string') texts.push(value);
  };
  collect([localStorage, sessionStorage]);
  for (const name of await caches.keys())
    if (!name.startsWith('build ')) collect(await (await caches.open(name)).matchAll());
  for (const { name = '' } of await indexedDB.databases()) {
    const opening = indexedDB.open(name);
    opening.onupgradeneeded = () => opening.transaction?.abort(); // the page has just deleted it
    const database = await result(opening).catch(() => undefined);
    if (!database) continue;
    const stores = [...database.objectStoreNames];
    const transaction = database.transaction(stores);
    collect(await Promise.all(stores.map((store) => result(transaction.objectStore(store).getAll()))));
    database.close();
  }
  await Promise.all(reads);
  return [...new Set(texts.join('\n').match(new RegExp(pattern, 'g')))];
}
