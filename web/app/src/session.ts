// Who is logged in here, and what of it the views watch.
import type { Account, Conversation, Message } from '@chasqui/client';
import { signal } from '@preact/signals';

import { loadClient } from './client.js';
import { texts } from './i18n.js';
import { notify } from './notifications.js';
import { isRefusal, reasonOf, refusalText } from './reason.js';

export type Session = { state: 'opening' } | { state: 'out'; reason: string } | { state: 'in'; account: Account };

export const session = signal<Session>({ state: 'opening' });
export const connection = signal({ isOnline: false, isSynced: false, isWebSocketBlocked: false });
// Raised when something has changed that the list of conversations shows.
export const listVersion = signal(0);

const store = 'me';
const memory = 'chasqui was here';
let isRaising = false;
let remains: (() => Promise<void>) | undefined; // of an account that was ended elsewhere: in the way of the next one

export function raiseList(): void {
  if (isRaising) return;
  isRaising = true;
  // Not by the next frame: there is none while the page is hidden, and its title counts what is unread.
  setTimeout(() => {
    isRaising = false;
    listVersion.value++;
  }, 30);
}

export function account(): Account {
  if (session.value.state !== 'in') throw new Error('You are not logged in.');
  return session.value.account;
}

// Somebody has logged in with this browser.
export function wasHere(): boolean {
  return localStorage.getItem(memory) !== null;
}

function enter(opened: Account): void {
  let knowsServers = false;
  const update = (): void => {
    const { isOnline, isSynced, isWebSocketBlocked } = opened;
    connection.value = { isOnline, isSynced, isWebSocketBlocked };
    if (knowsServers) return;
    knowsServers = true;
    learnServers(opened).catch(() => (knowsServers = false)); // retried when the connection next changes
  };
  update();
  opened.on('connection', () => {
    update();
    raiseList();
  });
  opened.on('ended', ({ reason, code }) => {
    if (session.value.state !== 'in') return;
    session.value = { state: 'out', reason: refusalText({ act: 'session', code, message: reason }) };
    remains = () => opened.close();
  });
  for (const event of ['sent', 'receipt', 'update', 'group', 'request', 'unread'] as const) opened.on(event, raiseList);
  opened.on('message', (message) => {
    raiseList();
    notify(message);
  });
  session.value = { state: 'in', account: opened };
  void opened.profile(opened.me).then(raiseList, () => undefined);
  void navigator.storage?.persist?.();
}

// Where the page can go on when its own server is gone.
async function learnServers(opened: Account): Promise<void> {
  const answer = (await (await fetch('/v1/servers')).json()) as { servers: string[] };
  if (answer.servers.length > 0) await opened.useServers([...new Set([location.origin, ...answer.servers])]);
}

let opening: Promise<void> | undefined;
let hasLooked = false; // whether an account is here

// Who is new can begin to type meanwhile.
export function openSession(): void {
  const isPossible = isSecureContext;
  if (!isPossible || !wasHere()) session.value = { state: 'out', reason: isPossible ? '' : texts.value.needsHttps };
  if (isPossible) opening = open();
  // A link that is pasted into the address of this very page does not load it.
  addEventListener('hashchange', () => {
    if (location.hash.startsWith('#device=')) location.reload();
  });
}

async function open(): Promise<void> {
  // From another device of theirs, by a code that it shows. It stays in no history.
  const link = location.hash.startsWith('#device=') ? location.href : undefined;
  if (link) history.replaceState(null, '', '/');
  try {
    const { Account } = await loadClient();
    const found = Account.open({ store });
    found.catch(() => undefined); // heard below
    await Account.load(); // without a connection nobody knows yet whether an account is here
    hasLooked = true;
    enter(
      await found.catch((error: unknown) => {
        const isNobody = isRefusal(error) && error.code === 'NOT_FOUND';
        if (!link || !isNobody) throw error; // whoever is logged in stays
        return Account.loginByLink({ link, store, deviceName: deviceName() });
      }),
    );
    localStorage.setItem(memory, 'yes');
    if (link)
      void found.then(
        (kept) => linkIfEnded(kept, link),
        () => undefined,
      );
  } catch (error) {
    const isNobody = isRefusal(error) && error.code === 'NOT_FOUND';
    if (hasLooked && !isNobody) remains = () => Promise.resolve();
    if (!isNobody || session.value.state === 'opening')
      session.value = { state: 'out', reason: isNobody ? '' : reasonOf(error) };
  }
  dispatchEvent(new Event('usable')); // to boot.js
}

// What is kept here may have been logged out from elsewhere, which only the server can say.
async function linkIfEnded(kept: Account, link: string): Promise<void> {
  if (!(await Promise.race([kept.once('ended'), kept.untilSynced()]))) return;
  try {
    await clearRemains();
    const { Account } = await loadClient();
    enter(await Account.loginByLink({ link, store, deviceName: deviceName() }));
  } catch (error) {
    session.value = { state: 'out', reason: reasonOf(error) };
  }
}

async function clearRemains(): Promise<void> {
  if (!remains) return;
  await remains();
  await (await loadClient()).Account.forget({ store });
  await forgetTraces();
  remains = undefined;
}

export interface Credentials {
  handle: string;
  password: string;
  endsDevice?: number;
}

export async function logIn(kind: 'register' | 'login', credentials: Credentials): Promise<void> {
  await opening;
  if (!hasLooked) await open();
  if (session.value.state === 'in') return; // somebody was logged in after all
  const { Account } = await loadClient();
  await clearRemains();
  enter(await Account[kind]({ ...credentials, store, deviceName: deviceName() }));
  localStorage.setItem(memory, 'yes');
}

export async function logOut(): Promise<void> {
  if (!connection.value.isOnline) throw new Error(texts.value.stillLoggedIn);
  const leaving = account();
  session.value = { state: 'out', reason: '' };
  await leaving.logOut();
  await forgetTraces();
}

// With a wrong password nothing has changed.
export async function unregister(password: string): Promise<void> {
  await account().unregister(password);
  session.value = { state: 'out', reason: '' };
  await forgetTraces();
}

async function forgetTraces(): Promise<void> {
  for (const key of Object.keys(localStorage)) if (key.startsWith('draft ')) localStorage.removeItem(key);
  await caches.delete('pictures');
}

// As the owner of an account finds it among their devices.
function deviceName(): string {
  const agent = navigator.userAgent;
  // In this order: Edge also says "Chrome", and Android "Linux".
  const first = (...names: string[]): string | undefined => names.find((name) => agent.includes(name));
  const browser = first('Edg', 'OPR', 'Firefox', 'Chrome', 'Safari') ?? 'browser';
  const system = first('Android', 'iPhone', 'iPad', 'Windows', 'Mac OS', 'Linux');
  const names: Record<string, string> = { Edg: 'Edge', OPR: 'Opera' };
  return [names[browser] ?? browser, system].filter(Boolean).join(', ');
}

// What the list shows, the latest first. Those of people who are not known yet are asked for apart.
export function conversations(of: 'known' | 'requests'): Conversation[] {
  const isAsked = (one: Conversation): boolean => one.isRequest || one.isInvitation;
  return account()
    .conversations.filter((one) => (of === 'requests') === isAsked(one) && !one.isBlocked)
    .filter((one) => one.last !== undefined || one.isGroup || one.isRequest)
    .map((one) => ({ one, time: one.last?.time.getTime() ?? 0 }))
    .sort((a, b) => b.time - a.time)
    .map(({ one }) => one);
}

export function unsent(conversation: Conversation): Message[] {
  return account().sending.filter((message) => message.conversation === conversation);
}
