// Runs in Chromium, for browser_test.ts: each "tab" is a frame with the package of its own.
import type * as Package from '@chasqui/client';

const password = 'a long password';

interface Tab {
  sdk: typeof Package;
  close(): void;
  // Runs `action` when the tab next opens a database, and resolves when it has finished.
  onNextDatabaseOpen(action: () => Promise<void>): Promise<void>;
}

async function openTab(): Promise<Tab> {
  const frame = document.createElement('iframe');
  frame.src = '/tab.html';
  document.body.append(frame);
  await new Promise((resolve) => {
    frame.onload = resolve;
  });
  const { sdk } = frame.contentWindow as unknown as { sdk: Promise<typeof Package> };
  return {
    sdk: await sdk,
    close: () => {
      frame.remove();
    },
    onNextDatabaseOpen: (action) =>
      new Promise((resolve) => {
        const factory = (frame.contentWindow as Window).indexedDB;
        const open = factory.open.bind(factory);
        factory.open = (...args) => {
          factory.open = open;
          resolve(action());
          return open(...args);
        };
      }),
  };
}

function holds(condition: boolean, what: string): void {
  if (!condition) throw new Error(`not so: ${what}`);
}

function journalOf(store: string): Promise<Uint8Array[]> {
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open(`chasqui/${store}`);
    opening.onerror = reject;
    opening.onsuccess = () => {
      const reading = opening.result.transaction('journal').objectStore('journal').getAll();
      reading.onsuccess = () => {
        opening.result.close();
        resolve((reading.result as Uint8Array[][]).flat());
      };
    };
  });
}

type Texts = (account: Package.Account, text: string) => Promise<Package.Message>;
const hears: Texts = (account, text) => account.once('message', (message) => message.text === text);

async function run(log: (line: string) => void): Promise<void> {
  const [first, second, other] = await Promise.all([openTab(), openTab(), openTab()]);
  const ana = await first.sdk.Account.register({ handle: 'ana', password, store: 'ana' });
  const beto = await other.sdk.Account.register({ handle: 'beto', password, store: 'beto' });
  const again = await second.sdk.Account.open({ store: 'ana' });
  log('two tabs have one account, a third has another');

  const heard = hears(beto, 'from the second tab');
  const told = ana.once('sent');
  const message = (await again.conversation('beto')).send('from the second tab');
  const received = await heard;
  holds((await told).text === 'from the second tab', 'the other tab shows it, too');
  const both = [hears(ana, 'hola'), hears(again, 'hola')];
  received.reply('hola');
  await Promise.all(both);
  await message.until('delivered');
  log('what one tab sends the other shows, and both hear the answer');

  const changed = ana.once('fact', (fact) => fact === ana.facts.privacy);
  await again.setPrivacy({ presence: 'nobody' });
  await changed;
  const listed = ana.once('refusals');
  await message.unpin().catch(() => undefined);
  holds((await listed)[0]?.action === 'unpin', 'the other tab lists the refusal');
  holds(again.facts.privacy.value?.presence === 'nobody', 'both tabs have the fact');
  const page = await again.searchPage('o', { limit: 1 });
  const rest = await again.searchPage('o', { limit: 1, cursor: page.next });
  const found = [...page.messages, ...rest.messages].map(({ text }) => text).join('|');
  holds(found === 'hola|from the second tab' && !rest.next, `the search continues to its end: ${found}`);
  log('tabs share facts and refusals');

  first.close();
  const after = hears(beto, 'after the first tab');
  const sent = (await again.conversation('beto')).send('after the first tab');
  await Promise.all([after, sent.until('delivered')]);
  log('the tab that held the account is gone, and the next one goes on');

  const picture = new Blob([new Uint8Array(700_000).fill(7)], { type: 'image/png' });
  const brought = beto.once('message', ({ content }) => content.kind === 'files');
  (await again.conversation('beto')).send('', { files: [picture] });
  const { content } = await brought;
  const bytes = content.kind === 'files' ? await content.files[0]?.bytes() : undefined;
  holds(bytes?.length === 700_000 && bytes.every((byte) => byte === 7), 'the picture is whole');
  log('a picture arrives');

  second.close();
  const third = await openTab();
  const back = await third.sdk.Account.open({ store: 'ana' });
  const texts = (await (await back.conversation('beto')).history()).map(({ text }) => text);
  holds(
    texts.join('|') === 'from the second tab|hola|after the first tab|',
    `everything is there once: ${texts.join('|')}`,
  );
  holds(back.facts.privacy.value?.presence === 'nobody' && back.refusals.length === 1, 'facts and refusals are stored');
  const stored = await journalOf('ana');
  const isAlone = ({ length, buffer }: Uint8Array): boolean => length === buffer.byteLength;
  holds(stored.length > 0 && stored.every(isAlone), 'a record is stored without those that came with it');
  await back.logOut();
  await back.close();
  let refused = '';
  await third.sdk.Account.open({ store: 'ana' }).catch((error: unknown) => {
    refused = String(error);
  });
  holds(refused.includes('no account is logged in'), `the store is gone: ${refused}`);
  log('a page that is opened later goes on, and is logged out');

  const carla = await other.sdk.Account.register({ handle: 'carla', password, store: 'frozen' });
  await carla.close();
  await new Promise((onGranted) => {
    navigator.locks.request('chasqui/frozen', () => new Promise(onGranted)).catch(() => undefined); // never released
  });
  const robber = await third.sdk.Account.open({ store: 'frozen' });
  await robber.untilSynced();
  holds(robber.me.handle === 'carla', 'who it is');
  log('a tab that holds an account and answers nobody is robbed of it');

  // The follower is closed after it has obtained the lock, but before it has opened the store.
  const leader = await third.sdk.Account.register({ handle: 'dora', password, store: 'dora' });
  const follower = await other.sdk.Account.open({ store: 'dora' });
  const closed = other.onNextDatabaseOpen(() => follower.close({ timeoutMs: 0 }));
  await leader.close();
  await closed;
  const isFree = await Promise.race([
    navigator.locks.request('chasqui/dora', () => true),
    new Promise<boolean>((resolve) => setTimeout(resolve, 20_000, false)),
  ]);
  holds(isFree, 'a closed account has released its store');
  log('a tab that is closed during a takeover does not keep the account');

  holds(await answersEarlyRequest(), 'a request is answered that arrived while the first tab was opening');

  const { StoreBrowser } = await import('../src/storage/store_browser.js');
  const displaced = await StoreBrowser.open('two');
  const holder = await StoreBrowser.open('two');
  await displaced.append([new Uint8Array([1])], []).then(
    () => {
      throw new Error('a displaced tab has written');
    },
    (error: unknown) => {
      holds(String(error).includes('another tab'), String(error));
    },
  );
  await holder.append([new Uint8Array([2])], []);
  await holder.close();
  const { records } = await StoreBrowser.open('two');
  holds(records.length === 1 && records[0]?.[0] === 2, 'only the holder has written');
  log('a displaced tab writes nothing');
}

const lines: string[] = [];
await run((line) => lines.push(line)).then(
  () => lines.push('ok'),
  (error: unknown) =>
    lines.push(error instanceof Error ? `failed: ${error.message}\n${error.stack ?? ''}` : String(error)),
);
await fetch('/done', { method: 'POST', body: lines.join('\n') });

// The first tab's news shows that it is alive, so the second one does not take over.
async function answersEarlyRequest(): Promise<boolean> {
  const [{ Tab }, { StoreBrowser }] = await Promise.all([
    import('../src/device/tabs.js'),
    import('../src/storage/store_browser.js'),
  ]);
  const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
  const open = () => StoreBrowser.open('early');
  const holder = {
    ask: () => Promise.resolve(true),
    listen: (hear: (news: unknown) => void) => hear({ kind: 'synced', conversations: [] }),
    close: () => Promise.resolve(),
  };
  const join = () => Tab.join('early', open, () => pause(500).then(() => holder), {});
  const first = join();
  const second = await join();
  const answer = await Promise.race([second.ask('overview', {}), pause(10_000)]);
  await second.close();
  await (await first).close();
  return answer === true;
}
