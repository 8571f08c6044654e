// Keeps a guest's account open while its logins expire (docs/decisions/0080-logins-are-renewed-by-reopening.md).
//
// A new login is a new device to the client core, so this holder closes the device and opens the store again. To the
// accounts in all tabs, that looks like a takeover by another tab, after which they keep all their objects.
//
//   valid     The device runs. Shortly before the login expires, a new one is fetched in the background.
//   expired   The device is open, but does not connect. It queues messages until the provider has returned a token.
//   ended     The provider has no token for this user, or the account has ended for another reason.
import { asError, ChasquiError } from '../base/error.js';
import { within } from '../base/within.js';
import type { Device } from '../device/device.js';
import type { News, Overview } from '../device/news.js';
import { EmbeddedLogin, fetchToken, type TokenProvider } from './embedded.js';
import type { Holder, Login, Store } from '../platform.js';
import { endOtherSubscribers } from './subscribers.js';

const leadMsMax = 120_000; // Timers of a hidden page can be a minute late.
const idleCheckMs = 100;
const retryMsMax = 30_000;
const shortLifeMs = 5_000; // If logins keep ending sooner, they are fetched less and less often.
const requestWaitMsMax = 10_000;

export type OpenDevice = (store: Store, staysOffline: boolean) => Promise<Device>;

export class RenewingDevice implements Holder {
  readonly #open: OpenDevice;
  readonly #provider: TokenProvider;
  #hearers: ((news: News) => void)[] = [];
  #store: Store;
  #device: Device;
  #state: 'valid' | 'expired' | 'ended' = 'valid';
  #reopening: Promise<void> | undefined;
  #renewing: Promise<void> | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #retryNow: () => void = () => undefined;
  #attempts = 0;
  #renewedAtMs = -Infinity;
  #trouble = '';
  #isSuspended = false;

  constructor(store: Store, device: Device, open: OpenDevice, provider: TokenProvider) {
    this.#store = store;
    this.#device = device;
    this.#open = open;
    this.#provider = provider;
    this.#follow(device);
  }

  listen(hear: (news: unknown) => void): void {
    this.#hearers.push(hear);
  }

  // Like a tab, it repeats what a replaced device has left unanswered.
  async ask(name: string, args: unknown): Promise<unknown> {
    if (name === 'logOut') this.#stop();
    if (name === 'setSuspended') this.#isSuspended = args === true;
    while (this.#reopening) await this.#reopening;
    if (name === 'checkConnection' && this.#state === 'expired') return this.#retryNow();
    const device = this.#device;
    try {
      const result = await device.ask(name, args);
      return name === 'overview' && this.#state === 'expired'
        ? { ...(result as Overview), trouble: this.#trouble }
        : result;
    } catch (thrown) {
      const { code, reason } = asError(thrown);
      if (reason === 'LOGIN_EXPIRED' && device === this.#device) {
        this.#onExpired();
        await within(requestWaitMsMax, this.#renewing ?? Promise.resolve());
      }
      await this.#untilOpen();
      // An HTTP request does not depend on its device, and may have taken effect.
      if (device === this.#device || (name === 'http' && code !== 'UNAUTHENTICATED')) throw thrown;
      return this.ask(name, args);
    }
  }

  async close(): Promise<void> {
    this.#hearers = [];
    this.#stop();
    while (this.#reopening) await this.#reopening;
    await this.#device.close();
  }

  async #untilOpen(): Promise<void> {
    while (this.#reopening) await this.#reopening;
  }
  #stop(): void {
    this.#state = 'ended';
    clearTimeout(this.#timer);
    this.#retryNow();
  }
  #tell(news: News): void {
    for (const hear of this.#hearers) hear(news);
  }
  #follow(device: Device): void {
    device.listen((heard) => {
      const news = heard as News;
      if (news.kind === 'ended' && this.#reopening) return; // The device is being retired.
      if (news.kind === 'ended' && news.cause === 'expired' && this.#state !== 'ended') return this.#onExpired();
      if (news.kind === 'ended') this.#stop();
      if (news.kind === 'connection' && news.isOnline) this.#planRenewal();
      this.#tell(news);
    });
  }

  get #remainingMs(): number {
    return (this.#device.login.expiresMs ?? Infinity) - this.#device.serverTimeMs;
  }
  // Messages that are in flight during a renewal wait for ten seconds, so it prefers a moment without any.
  get #isWorthWaiting(): boolean {
    return this.#state === 'valid' && this.#device.hasUnsent && this.#remainingMs > 0;
  }
  #planRenewal(): void {
    clearTimeout(this.#timer);
    if (this.#state !== 'valid' || this.#remainingMs === Infinity) return;
    this.#timer = setTimeout(() => this.#renew(), this.#remainingMs - Math.min(leadMsMax, this.#remainingMs / 4));
  }
  #onExpired(): void {
    if (this.#state !== 'valid' || this.#reopening) return;
    this.#state = 'expired';
    this.#trouble = 'the login has expired, and is being renewed';
    this.#reopen(undefined);
    this.#renew();
  }

  #renew(): void {
    clearTimeout(this.#timer);
    this.#renewing ??= this.#renewWithRetries().finally(() => (this.#renewing = undefined));
  }
  async #renewWithRetries(): Promise<void> {
    if (performance.now() - this.#renewedAtMs > shortLifeMs) this.#attempts = 0;
    for (let isDone = false; !isDone;) {
      await this.#pause(this.#attempts++);
      isDone = await this.#tryRenewal().then(
        () => true,
        (error: unknown) => {
          this.#trouble = `cannot renew the login: ${asError(error).message}`;
          if (this.#state === 'expired')
            this.#tell({ kind: 'connection', isOnline: false, isSynced: false, trouble: this.#trouble });
          return this.#state === 'ended';
        },
      );
    }
  }
  #pause(attempts: number): Promise<void> {
    const delayMs = attempts === 0 ? 0 : (Math.min(250 * 2 ** attempts, retryMsMax) * (1 + Math.random())) / 2;
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, delayMs);
      this.#retryNow = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
  async #tryRenewal(): Promise<void> {
    if (this.#hasEnded) return;
    const previous = this.#device.login;
    const token = await fetchToken(this.#provider);
    const next = token === undefined ? undefined : new EmbeddedLogin(previous.servers, token);
    if (next?.user !== previous.user) {
      next?.discard();
      if (next) await endOtherSubscribers({ user: next.user, application: previous.application });
      return this.#end(
        next ? 'the token provider has returned a login of another user' : 'the token provider has no token',
      );
    }
    const login = await next.succeed(previous);
    while (this.#isWorthWaiting) await new Promise((resolve) => setTimeout(resolve, idleCheckMs));
    while (this.#reopening) await this.#reopening;
    if (this.#hasEnded) return next.discard();
    this.#state = 'valid';
    this.#renewedAtMs = performance.now();
    this.#reopen(login);
  }
  get #hasEnded(): boolean {
    return this.#state === 'ended';
  }
  async #end(why: string): Promise<void> {
    this.#stop();
    while (this.#reopening) await this.#reopening;
    this.#device.endWith(new ChasquiError('UNAUTHENTICATED', `${why}: log in again`), 'expired');
  }

  // Without a new login, the device stays offline.
  #reopen(login: Login | undefined): void {
    const replace = async (): Promise<void> => {
      await Promise.resolve(); // The old device may be in the middle of its own call.
      await this.#device.retire();
      const store = await this.#store.reopen();
      try {
        if (login) await store.saveLogin({ ...this.#device.login, ...login });
        this.#device = await this.#open(store, !login);
        if (this.#isSuspended) await this.#device.setSuspended(true);
      } catch (error) {
        await store.close();
        throw error;
      }
      this.#store = store;
      this.#follow(this.#device);
    };
    this.#reopening = replace().then(
      () => {
        this.#reopening = undefined;
        this.#tell({ kind: 'moved' });
      },
      (thrown: unknown) => {
        this.#reopening = undefined;
        this.#stop();
        const { code, message: reason } = asError(thrown);
        this.#tell({ kind: 'ended', code, reason, cause: 'storage' });
      },
    );
  }
}
