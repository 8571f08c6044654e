// Opens, locks and closes the session: logging in and out, retrying and erasing. This module sets the state in
// session.ts and starts background.ts, so the modules that background.ts uses must not import it.
//
// Only erase() deletes an account's data, and only after an explicit revocation by the server or a confirmed action of
// the user. Every other failure locks the page, keeps the data and retries.
import type { Account, AccountEvents, DeviceOptions } from '@chasqui/client';

import { loadClient } from './client.js';
import { texts } from './i18n.js';
import { inBackground } from './in_background.js';
import { eraseLocalData } from './local_data.js';
import { hasSecretLink, isDeviceLinkIgnored, takeLink } from './login/link.js';
import { loadServerSettings } from './login/server_settings.js';
import { freeSpace } from './media/cache.js';
import { isSavingData } from './media/data_saver.js';
import { isRefusal, reasonOf, refusalText } from './reason.js';
import { account, connection, isStorageEvictable, raiseList, session, type LockCause } from './session.js';

const store = 'me';
const storeOptions = { store, recentFirst: true, freeSpace, ...(isSavingData() && { historyBytesMax: 0 }) };
const loginKey = 'chasqui was here'; // its value changes with each login
const userKey = 'chasqui user'; // the ID of the user who owns the drafts and caches
const lockedKey = 'chasqui locked'; // has the cause while the server refuses this device
const erasingKey = 'chasqui erasing'; // set while erase() runs, so that a reload finishes it
const retryMsMin = 1_000;
const retryMsMax = 30_000;

let current: { account: Account; stops: (() => void)[] } | undefined; // also behind the lock screen, during a retry
let loginId: string | null = null; // the value of loginKey when this page opened the store
let deviceLink: string | undefined; // used as soon as the store is empty
let retryMs = retryMsMin;
let retryTimer: ReturnType<typeof setTimeout> | undefined;
let transitions: Promise<unknown> = Promise.resolve();

// Somebody has logged in with this browser.
export function wasHere(): boolean {
  return localStorage.getItem(loginKey) !== null;
}

// Opening, closing and erasing run one at a time.
function inTurn(transition: () => Promise<void>): Promise<void> {
  const done = transitions.then(transition);
  transitions = done.catch(() => undefined);
  return done;
}

// A full localStorage must not prevent locking, erasing or logging in.
function remember(key: string, value = 'yes'): void {
  try {
    localStorage.setItem(key, value);
  } catch (error) {
    console.warn(`cannot store "${key}"`, error);
  }
}

async function enter(opened: Account): Promise<void> {
  const recovered = opened.sending;
  const stops: (() => void)[] = [];
  current = { account: opened, stops };
  opened.on('ended', () => undefined); // Otherwise, the SDK logs an end that occurs before or after onEnded listens.
  if (!wasHere()) remember(loginKey);
  loginId = localStorage.getItem(loginKey);
  if ((localStorage.getItem(userKey) ?? opened.me.id) !== opened.me.id) await eraseLocalData();
  remember(userKey, opened.me.id);
  const { startBackground, followChatList } = await import('./background.js'); // The login page does not need it.

  const unlock = (): void => {
    localStorage.removeItem(lockedKey);
    stops.push(followChatList(opened));
    session.value = { state: 'in', account: opened };
    stops.push(startBackground(opened, recovered));
    inBackground(opened.profile(opened.me).then(raiseList));
    inBackground(navigator.storage?.persist?.().then((isGranted) => (isStorageEvictable.value = !isGranted)));
  };
  let knowsServers = false;
  const update = (): void => {
    const { isOnline, isSynced, isWebSocketBlocked } = opened;
    connection.value = { isOnline, isSynced, isWebSocketBlocked };
    if (isOnline && deviceLink) {
      deviceLink = undefined; // whoever is logged in stays
      isDeviceLinkIgnored.value = true;
    }
    const opensConsole = location.hash === '#admin'; // /admin has sent the user here to log in
    if (isOnline && opensConsole) return location.replace('/admin');
    if (session.value.state !== 'in') {
      const locked = localStorage.getItem(lockedKey);
      const cause = locked === 'expired' ? locked : 'unknown-device';
      if (!isOnline && locked !== null)
        session.value = { state: 'locked', cause, detail: '', handle: opened.me.handle };
      else if (!opensConsole || opened.trouble) unlock();
    }
    raiseList();
    if (knowsServers) return;
    knowsServers = true;
    learnServers(opened).catch(() => (knowsServers = false)); // retried when the connection next changes
  };
  update();
  stops.push(opened.on('connection', update), opened.on('ended', onEnded));
}

function onEnded({ cause, code, reason }: AccountEvents['ended']): void {
  void loadServerSettings(); // for the login form
  if (cause === 'revoked') void erase(refusalText({ act: 'session', code, message: reason }));
  else if (cause === 'totp-setup') awaitTotpSetup();
  else lock(cause, cause === 'storage' || cause === 'other' ? reason : '');
}

function stopListening(): void {
  clearTimeout(retryTimer);
  for (const stop of current?.stops.splice(0) ?? []) stop();
  isDeviceLinkIgnored.value = false;
  connection.value = { isOnline: false, isSynced: false, isWebSocketBlocked: false };
}
async function close(): Promise<void> {
  const closing = current?.account;
  current = undefined;
  await closing?.close({ timeoutMs: 0 }).catch(() => undefined); // a broken store fails to close, too
}

function lock(cause: LockCause, detail: string): void {
  if (cause === 'unknown-device' || cause === 'expired') remember(lockedKey, cause);
  const locked = current;
  session.value = { state: 'locked', cause, detail, handle: locked?.account.me.handle };
  stopListening();
  void inTurn(async () => {
    if (current === locked) await close(); // A login that was already waiting for its turn may have replaced it.
  });
  if (cause === 'expired') return; // only a new login helps
  if (cause === 'replaced') return; // two copies that both retry would disconnect each other forever
  retryTimer = setTimeout(() => void retrySession(), retryMs);
  retryMs = Math.min(retryMs * 2, retryMsMax);
}

// Unlike lock(), this leaves the account open for the setup's requests. The setup calls retrySession() when it is done.
function awaitTotpSetup(): void {
  if (!current) return;
  session.value = { state: 'totp-setup', account: current.account };
  stopListening();
}

export function retrySession(): Promise<void> {
  return inTurn(async () => {
    if (session.value.state === 'locked' || session.value.state === 'totp-setup') await open();
  });
}

// Deletes the account's data from this browser, and then shows the login form with `reason`.
export function erase(reason = ''): Promise<void> {
  const erased = loginId;
  // A suspended tab may learn of a revocation after somebody has logged in again in another tab.
  const isSameLogin = (): boolean => localStorage.getItem(loginKey) === erased;
  if (isSameLogin()) remember(erasingKey);
  session.value = { state: 'opening' };
  stopListening();
  return inTurn(() => open(reason, isSameLogin));
}

// Where the page can go on when its own server is gone.
async function learnServers(opened: Account): Promise<void> {
  const answer = (await (await fetch('/v1/servers')).json()) as { servers: string[] };
  if (answer.servers.length > 0) await opened.useServers([...new Set([location.origin, ...answer.servers])]);
}

let hasLooked = false; // whether an account is here

// Who is new can begin to type meanwhile.
export function openSession(): void {
  const isPossible = isSecureContext;
  if (!isPossible || !wasHere()) session.value = { state: 'out', reason: isPossible ? '' : texts.value.needsHttps };
  if (isPossible) deviceLink = takeLink('device');
  if (isPossible) void inTurn(open);
  // A link that is pasted into the address of this very page does not load it.
  addEventListener('hashchange', () => {
    if (hasSecretLink()) location.reload();
  });
  addEventListener('storage', ({ key }) => {
    // Another tab has logged in again, or erased the data.
    if (key === loginKey && (isExpired() || session.value.state === 'totp-setup')) void retrySession();
  });
}

async function open(reason = '', mustErase = (): boolean => false): Promise<void> {
  if ('account' in session.value) session.value = { state: 'opening' };
  stopListening();
  await close();
  loginId = localStorage.getItem(loginKey);
  try {
    const { Account } = await loadClient();
    await navigator.locks.request(erasingKey, async () => {
      if (!mustErase() && localStorage.getItem(erasingKey) === null) return;
      await Promise.all([eraseLocalData(), Account.forget({ store })]);
      for (const key of [userKey, lockedKey, erasingKey]) localStorage.removeItem(key);
      remember(loginKey, crypto.randomUUID());
    });
    const found = Account.open(storeOptions).catch((error: unknown) => {
      if (!isRefusal(error) || error.code !== 'NOT_FOUND') throw error;
      return undefined;
    });
    inBackground(found); // heard below
    await Account.load(); // without a connection nobody knows yet whether an account is here
    hasLooked = true;
    const opened = await found;
    if (opened) await enter(opened);
    else if (deviceLink) await logInByLink(deviceLink);
    else if (session.value.state !== 'out') session.value = { state: 'out', reason };
  } catch (error) {
    if (hasLooked || wasHere())
      lock(hasLooked && !current ? 'storage' : 'other', error instanceof Error ? error.message : String(error));
    else session.value = { state: 'out', reason: reasonOf(error) };
  }
  dispatchEvent(new Event('usable')); // to boot.js
}

async function enterNewLogin(opened: Account): Promise<void> {
  remember(loginKey, crypto.randomUUID());
  localStorage.removeItem(lockedKey);
  await enter(opened).catch((error: unknown) => lock('other', reasonOf(error)));
}

async function logInByLink(link: string): Promise<void> {
  deviceLink = undefined;
  const { Account } = await loadClient();
  await Account.loginByLink({ link, ...storeOptions, deviceName: deviceName() }).then(
    enterNewLogin,
    (error: unknown) => {
      session.value = { state: 'out', reason: reasonOf(error) };
    },
  );
}

function isExpired(): boolean {
  return session.value.state === 'locked' && session.value.cause === 'expired';
}

// `start` signs up or logs in with the given options. After an expired login, they keep the account's data.
export function logIn(start: (client: typeof Account, device: DeviceOptions) => Promise<Account>): Promise<void> {
  return inTurn(async () => {
    if (!hasLooked || localStorage.getItem(loginKey) !== loginId) await open();
    const reauthenticate = isExpired();
    if (session.value.state !== 'out' && !reauthenticate) return; // somebody was logged in after all
    const { Account } = await loadClient();
    stopListening();
    await close();
    await enterNewLogin(await start(Account, { ...storeOptions, deviceName: deviceName(), reauthenticate }));
  });
}

// Runs `end`, which revokes this device, and erases the data. If the server refuses, nothing changes.
async function leave(end: (leaving: Account) => Promise<void>): Promise<void> {
  const leaving = account();
  leaving.off('ended', onEnded);
  try {
    await end(leaving);
  } catch (error) {
    current?.stops.push(leaving.on('ended', onEnded));
    throw error;
  }
  await erase();
}

export async function logOut(): Promise<void> {
  if (!connection.value.isOnline) throw new Error(texts.value.stillLoggedIn);
  await leave((leaving) => leaving.logOut());
}

// With a wrong password nothing has changed.
export function unregister(password: string, totp: string): Promise<void> {
  return leave((leaving) => leaving.unregister(password, { totp }));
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
