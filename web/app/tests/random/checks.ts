// Compares the page, its storage and Beto's messages with the model.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

import { texts } from '../../src/i18n.js';
import { findStored, type Scene } from '../scene.js';
import { summaryOf, tokenPattern, tokensIn, withoutMarkers, type Chat, type Model } from './model.js';

const patienceMs = 30_000;

// Repeats `attempt` until it stops throwing.
export async function eventually<T>(attempt: () => Promise<T> | T): Promise<T> {
  const endMs = Date.now() + patienceMs;
  for (let pauseMs = 10; ; pauseMs = Math.min(pauseMs * 1.5, 250)) {
    try {
      return await attempt();
    } catch (error) {
      if (Date.now() > endMs) throw error;
    }
    await sleep(pauseMs);
  }
}

interface Screen {
  open: string;
  layers: number;
  isOnline: boolean;
  rows: { title: string; preview: string; unread: number }[];
  composer: { text: string; files: string[]; isEdit: boolean; target: string };
  bubbles: { text: string; files: string[]; quote: string; isSending: boolean }[];
  allText: string;
}

// Runs in the page. One JSON string crosses to the test much faster than nested objects.
function readScreen({ pattern, editing }: { pattern: string; editing: string }): string {
  const all = (selector: string, root: ParentNode = document): Element[] => [...root.querySelectorAll(selector)];
  const text = (selector: string, root: ParentNode = document): string =>
    root.querySelector(selector)?.textContent ?? '';
  const files = (selector: string, root: ParentNode = document): string[] => [
    ...new Set(root.querySelector(selector)?.innerHTML.match(new RegExp(pattern, 'g'))),
  ];
  return JSON.stringify({
    open: text('.chat h1'),
    layers: (history.state as { depth: number }).depth,
    isOnline: text('nav h1 small') === '',
    rows: all('nav .row').map((row) => ({
      title: text('.row-title', row),
      preview: text('.row-last', row),
      unread: parseInt(text('.badge', row)) || 0,
    })),
    composer: {
      text: document.querySelector('textarea')?.value ?? '',
      files: files('.tray'),
      isEdit: text('.about strong') === editing,
      target: text('.about span'),
    },
    bubbles: all('.bubble').map((bubble) => ({
      text: text('.text', bubble),
      files: files('.files', bubble),
      quote: text('.quote span', bubble),
      isSending: all('.tick.is-sending', bubble).length > 0,
    })),
    allText: document.body.textContent,
  } satisfies Screen);
}

function checkOpenChat(chat: Chat, screen: Screen): void {
  const { text, files, replyTo, edit } = chat.draft;
  const target = edit?.item ?? replyTo;
  const composer = {
    text: edit?.text ?? text,
    files: edit ? [] : files,
    isEdit: !!edit,
    target: target ? summaryOf(target) : '',
  };
  assert.deepEqual({ composer: screen.composer }, { composer });
  // The page shows at least the last ten messages, without gaps.
  const bubbles = chat.bubbles.slice(-Math.max(10, screen.bubbles.length)).map((item) =>
    item.state === 'visible'
      ? {
          text: withoutMarkers(item.text),
          files: item.files,
          quote: item.replyTo ? summaryOf(item.replyTo) : '',
          isSending: chat.queued.includes(item),
        }
      : { text: summaryOf(item), files: [], quote: '', isSending: false },
  );
  assert.deepEqual({ bubbles: screen.bubbles }, { bubbles });
}

export async function checkScreen({ page }: Scene, model: Model): Promise<void> {
  const screen = JSON.parse(
    await page.evaluate(readScreen, { pattern: tokenPattern, editing: texts.value.editing }),
  ) as Screen;
  const { open, layers, isOnline, rows } = screen;
  assert.deepEqual(
    { open, layers, isOnline },
    { open: model.open?.title ?? '', layers: model.open ? 1 : 0, isOnline: model.isOnline },
  );
  if (model.open) checkOpenChat(model.open, screen);
  assert.equal(rows.length, model.chats.length, 'the number of chats in the list');
  for (const chat of model.chats) {
    const row = rows.find(({ title }) => title === chat.title);
    const preview = chat.preview(chat === model.open);
    assert.ok(row?.preview.endsWith(preview), `the row ${JSON.stringify(row)} must end with "${preview}"`);
    assert.deepEqual({ title: chat.title, unread: row?.unread }, { title: chat.title, unread: chat.unread.length });
  }
  const erasedButShown = tokensIn(screen.allText).filter((token) => model.erased.has(token));
  assert.deepEqual({ erasedButShown }, { erasedButShown: [] });
}

// Beto has each of Ana's messages once, in order and in the right chat, and no receipt for what she has not seen.
function checkPeer({ received }: Scene, model: Model): void {
  for (const chat of model.chats) {
    for (const { remote, text } of chat.unread) assert.notEqual(remote?.state, 'read', `unseen but read: ${text}`);
    const mine = chat.items.filter(({ isMine }) => isMine);
    const copies = received.filter(({ conversation }) => conversation === chat.remote);
    assert.deepEqual(
      {
        delivered: copies.map(
          ({ content, text, files, replyTo }) =>
            content.kind === 'deleted' || [text, files.map(({ name }) => name), replyTo],
        ),
      },
      {
        delivered: mine.map(
          ({ state, text, files, replyTo }) => state === 'deleted' || [text, files, replyTo?.remote?.number],
        ),
      },
    );
    mine.forEach((item, i) => (item.remote = copies[i]));
  }
}

async function checkStorage({ page }: Scene, model: Model): Promise<void> {
  const stored = new Set(await page.evaluate(findStored, `(?:bytes of )?${tokenPattern}`));
  const erasedButStored = tokensIn(...stored).filter((token) => model.erased.has(token));
  const unsentButLost = model.chats
    .flatMap(({ draft, queued }) => [draft, ...queued, { text: draft.edit?.text ?? '', files: [] }])
    .flatMap(({ text, files }) => [...tokensIn(text), ...files.map((file) => `bytes of ${file}`)])
    .filter((token) => !stored.has(token));
  assert.deepEqual({ erasedButStored, unsentButLost }, { erasedButStored: [], unsentButLost: [] });
}

export async function checkAll(scene: Scene, model: Model): Promise<void> {
  await eventually(() => checkPeer(scene, model));
  await eventually(() => checkScreen(scene, model));
  await eventually(() => checkStorage(scene, model));
  assert.deepEqual(scene.ana.faults, []);
}

// The first unread message is on the screen under the divider, and those below the screen still count as unread.
export async function checkUnreadPosition({ page }: Scene, { unread }: Chat): Promise<void> {
  const { divider, isOnScreen, lastOnScreen, count } = await page.evaluate(() => {
    const { top, bottom } = document.querySelector('.messages')?.getBoundingClientRect() ?? new DOMRect();
    const rows = [...document.querySelectorAll<HTMLElement>('.messages li[data-number]')].filter((row) => {
      const box = row.getBoundingClientRect();
      return box.top >= top - 1 && box.top < bottom;
    });
    const first = document.querySelector('.unread-from')?.parentElement;
    return {
      divider: Number(first?.dataset['number']),
      isOnScreen: !!first && rows.includes(first),
      lastOnScreen: Number(rows.at(-1)?.dataset['number']),
      count: parseInt(document.querySelector('[aria-current=true] .badge')?.textContent ?? '0'),
    };
  });
  assert.deepEqual({ divider, isOnScreen }, { divider: unread[0]?.remote?.number, isOnScreen: true });
  const below = unread.filter(({ remote }) => (remote?.number ?? 0) > lastOnScreen).length;
  assert.ok(count >= below, `${String(below)} messages are below the screen, but only ${String(count)} are unread`);
}
