// Keeps this device's push subscription, in the browser and on the server, in line with the user's preferences.
import type { Account } from '@chasqui/client';
import { computed, signal } from '@preact/signals';

import { language } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { unsubscribeBrowser } from '../local_data.js';
import { isRefusal } from '../reason.js';
import { connection } from '../session.js';
import { workerChannel, type WorkerEvent } from './display.js';
import { labelsIn } from './labels.js';
import { choice, notifies, reloadPreferences, serverHasPush, showsPreviews } from './preferences.js';
import { forgetRecipient, save, withNotificationLock } from './store.js';

// PushStatus and PushResult of proto/api.proto.
export interface PushStatus {
  public_key: string;
  is_subscribed: boolean;
  previews?: boolean;
  last_success_ms?: number;
  last_error?: string;
  last_error_ms?: number;
  pending: number;
}
export interface PushResult {
  outcome: 'retry' | 'accepted' | 'gone' | 'rejected';
  status?: number;
  error?: string;
}

export interface PushState {
  kind: 'off' | 'pending' | 'offline' | 'active' | 'serverOff' | 'serverFailed' | 'browserFailed';
  error?: unknown;
}

export const pushRoute = '/v1/me/push';
const browserWaitMsMax = 30_000;
const retryMsMin = 5_000;
const retryMsMax = 3_600_000;
const renewMs = 86_400_000; // The server drops a subscription that is not renewed for 90 days.

export const pushState = signal<PushState>({ kind: 'off' });
const renewals = signal(0);
// Whether the latest push that this page knows of has succeeded. A subscription alone does not prove that.
const hasPushSucceeded = signal(false);
export const isPushWorking = computed(() => pushState.value.kind === 'active' && hasPushSucceeded.value);

export function renewSubscription(): void {
  renewals.value++;
}

// A browser that cannot install the worker or reach its push service may never respond.
function inTime<Value>(work: Promise<Value>): Promise<Value> {
  const timeout = AbortSignal.timeout(browserWaitMsMax);
  return new Promise((resolve, reject) => {
    timeout.onabort = () => reject(timeout.reason as Error);
    work.then(resolve, reject);
  });
}

async function subscribeBrowser(status: PushStatus): Promise<PushSubscription> {
  const { pushManager } = await navigator.serviceWorker.ready;
  const binary = atob(status.public_key.replaceAll('-', '+').replaceAll('_', '/'));
  const key = Uint8Array.from(binary, (character) => character.charCodeAt(0));
  const existing = await pushManager.getSubscription();
  const existingKey = existing?.options.applicationServerKey;
  // If the server has no subscription, the push service may have reported the browser's one as expired.
  if (status.is_subscribed && existingKey && new Uint8Array(existingKey).join() === key.join()) return existing;
  await existing?.unsubscribe();
  return pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
}

class Subscriber {
  readonly #account: Account;
  #registered = { body: '', timeMs: 0 }; // the last PUT, which a mere reconnect does not repeat
  #timer: ReturnType<typeof setTimeout> | undefined;
  #retryMs = retryMsMin;
  #isQueued = false;
  #isStopped = false;

  constructor(account: Account) {
    this.#account = account;
  }

  // One update runs at a time in all tabs, and at most one more waits in each.
  update(): void {
    if (notifies.peek() && pushState.peek().kind === 'off') pushState.value = { kind: 'pending' };
    // This does not wait for the network, so that a push in flight already follows the new preferences.
    inBackground(this.#informWorker()); // #reconcile() repeats it and reports a failure.
    if (this.#isQueued) return;
    this.#isQueued = true;
    void navigator.locks.request('chasqui push', async () => {
      this.#isQueued = false;
      const state = await this.#reconcile().catch((error: unknown): PushState => {
        return { kind: isRefusal(error) ? 'serverFailed' : 'browserFailed', error };
      });
      if (this.#isStopped) return;
      pushState.value = state;
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.update(), state.error ? this.#retryMs : renewMs);
      this.#retryMs = state.error ? Math.min(this.#retryMs * 2, retryMsMax) : retryMsMin;
    });
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    pushState.value = { kind: 'off' };
  }

  #informWorker(): Promise<void> {
    return withNotificationLock(async () => {
      if (this.#isStopped) return;
      reloadPreferences(); // Another tab may have logged out.
      const recipient = { user: this.#account.me.id, language: language.peek(), previews: showsPreviews.peek() };
      await (notifies.peek() ? save('recipient', recipient) : forgetRecipient());
    });
  }

  async #reconcile(): Promise<PushState> {
    await this.#informWorker();
    if (this.#isStopped || choice.peek() === null) return { kind: 'off' };
    if (!notifies.peek()) return this.#unsubscribe();
    if (!this.#account.isOnline) return { kind: 'offline' };
    return serverHasPush.peek() ? this.#subscribe() : { kind: 'serverOff' };
  }

  async #subscribe(): Promise<PushState> {
    const { api } = this.#account;
    const status = await api.call<PushStatus>('GET', pushRoute);
    hasPushSucceeded.value = (status.last_success_ms ?? 0) > (status.last_error_ms ?? 0);
    const { endpoint, keys } = (await inTime(subscribeBrowser(status))).toJSON();
    const previews = showsPreviews.peek();
    const body = { endpoint, keys, previews, generic_text: labelsIn(language.peek()).message, origin: location.origin };
    const isCurrent = this.#registered.body === JSON.stringify(body) && Date.now() - this.#registered.timeMs < renewMs;
    if (!isCurrent || !status.is_subscribed || status.previews !== previews) {
      await api.call('PUT', pushRoute, { body });
      this.#registered = { body: JSON.stringify(body), timeMs: Date.now() };
    }
    return { kind: 'active' };
  }

  async #unsubscribe(): Promise<PushState> {
    const { api, isOnline } = this.#account;
    const unsubscribeServer = async (): Promise<void> => {
      if (isOnline && serverHasPush.peek() && (await api.call<PushStatus>('GET', pushRoute)).is_subscribed)
        await api.call('DELETE', pushRoute);
    };
    await Promise.all([inTime(unsubscribeBrowser()), unsubscribeServer()]);
    return { kind: 'off' };
  }
}

// Returns the function that stops following. The subscription itself stays until the user logs out.
export function followSubscription(account: Account): () => void {
  const subscriber = new Subscriber(account);
  const inputs = [notifies, showsPreviews, language, serverHasPush, renewals];
  const summary = computed(() => [connection.value.isOnline, ...inputs.map(({ value }) => value)].join());
  const stop = summary.subscribe(() => subscriber.update());
  const worker = new BroadcastChannel(workerChannel);
  worker.onmessage = ({ data }: MessageEvent<WorkerEvent>) => {
    hasPushSucceeded.value = data === 'pushed';
    if (data === 'subscriptionChanged') subscriber.update();
  };
  return () => {
    stop();
    worker.close();
    subscriber.stop();
  };
}
