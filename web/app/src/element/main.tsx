// <chasqui-chat>: a conversation or an inbox for another site's page (docs/using/embedded_chat.md).
//
// It shares the web client's views in chat_view/, but nothing that depends on session.ts or changes the page.
// bundle_element.js enforces that. web/sdk/element.d.ts declares its interface.
import { Account, type TokenProvider } from '@chasqui/client';
import { render } from 'preact';

import { switchLanguage } from '../i18n.js';
import { inBackground } from '../in_background.js';
import { isPermanent, lease, logOutStoredGuests, providerAt, RefusedError, type Lease } from './login.js';
import { Root, type Status } from './root.js';
import { ChatState } from './state.js';

declare const STYLE: string; // by bundle_element.js
declare const ORIGIN: string; // of the server that has served this script; empty in the npm package

const retryMsMax = 30_000;

let styleSheet: CSSStyleSheet | undefined;

export class ChasquiChat extends HTMLElement {
  static readonly observedAttributes = ['server', 'token-url', 'conversation', 'theme', 'lang'];

  readonly #root = this.attachShadow({ mode: 'open' });
  #getToken: TokenProvider | undefined;
  #givenAccount: Account | undefined;
  #state: ChatState | undefined;
  #status: Status = 'connecting';
  #run: AbortController | undefined;
  #isRestartDue = false;

  constructor() {
    super();
    // Unlike a <style> element, this needs no exception in the page's Content Security Policy.
    if (!styleSheet) (styleSheet = new CSSStyleSheet()).replaceSync(STYLE);
    this.#root.adoptedStyleSheets = [styleSheet];
    // A page can set these before this script has loaded, and they would then hide the accessors.
    for (const name of ['getToken', 'account']) {
      if (!Object.hasOwn(this, name)) continue;
      const value: unknown = Reflect.get(this, name);
      Reflect.deleteProperty(this, name);
      Reflect.set(this, name, value);
    }
  }

  get getToken(): TokenProvider | undefined {
    return this.#getToken;
  }
  // A framework may pass a new function at each render, so only the first one causes a login.
  set getToken(provider: TokenProvider | undefined) {
    if (!this.#getToken || !provider) this.#restartSoon();
    this.#getToken = provider;
  }
  get account(): Account | undefined {
    return this.#state?.account ?? this.#givenAccount;
  }
  set account(account: Account | undefined) {
    if (account !== this.#givenAccount) this.#restartSoon();
    this.#givenAccount = account;
  }

  async logOut(): Promise<void> {
    const { account } = this;
    this.#stop('loggedOut');
    const report = (error: unknown): void => this.#report(error);
    await account?.logOut().catch(report);
    await logOutStoredGuests(report);
  }
  reconnect(): void {
    this.#restartSoon();
  }

  connectedCallback(): void {
    this.#restartSoon();
  }
  disconnectedCallback(): void {
    this.#stop('connecting');
  }
  attributeChangedCallback(name: string, before: string | null, after: string | null): void {
    if (before === after || !this.#run) return;
    if (name === 'conversation' || name === 'theme') this.#render();
    else this.#restartSoon();
  }

  #render(): void {
    const attributes = { conversation: this.getAttribute('conversation'), theme: this.getAttribute('theme') };
    const onError = (error: unknown): void => this.#report(error);
    render(
      this.isConnected && <Root state={this.#state} status={this.#status} onError={onError} {...attributes} />,
      this.#root,
    );
  }
  #report(error: unknown): void {
    const event = new CustomEvent('chasqui-error', { detail: { error }, bubbles: true, cancelable: true });
    if (this.dispatchEvent(event)) console.error('<chasqui-chat>:', error);
  }
  #stop(status: Status): void {
    this.#run?.abort();
    this.#show(undefined, status);
  }
  #show(account: Account | undefined, status: Status): void {
    this.#state?.close();
    this.#state = account && new ChatState(account, this);
    this.#status = status;
    this.#render();
  }

  // The page may still be setting attributes and properties.
  #restartSoon(): void {
    if (this.#isRestartDue) return;
    this.#isRestartDue = true;
    queueMicrotask(() => {
      this.#isRestartDue = false;
      this.#stop('connecting');
      if (!this.isConnected) return;
      this.#run = new AbortController();
      inBackground(switchLanguage([this.closest('[lang]')?.getAttribute('lang') ?? '', ...navigator.languages]));
      inBackground(this.#stayConnected(this.#run.signal));
    });
  }

  // The SDK renews a login. This starts over if there is none yet, or if the application has another user by now.
  async #stayConnected(signal: AbortSignal): Promise<void> {
    for (let failures = 0; !signal.aborted; failures++) {
      const startMs = performance.now();
      const status = await this.#connectUntilEnded(signal).catch((error: unknown): Status => {
        if (!signal.aborted) this.#report(error);
        return isPermanent(error) ? 'unavailable' : 'cannotConnect';
      });
      if (signal.aborted) return;
      this.#show(undefined, status);
      if (status === 'loggedOut' || status === 'unavailable') return;
      if (performance.now() - startMs > retryMsMax) failures = 0;
      await new Promise((resolve) =>
        setTimeout(resolve, Math.min(500 * 2 ** failures, retryMsMax) * (0.5 + Math.random())),
      );
    }
  }
  async #connectUntilEnded(signal: AbortSignal): Promise<Status> {
    const given = this.#givenAccount;
    if (!given && !this.#getToken && !this.hasAttribute('token-url')) {
      await new Promise((resolve) => signal.addEventListener('abort', resolve)); // The page may set one later.
      return 'connecting';
    }
    const leased = given ? { account: given, release: () => undefined } : await this.#logIn();
    if (!leased) return 'loggedOut';
    const { account } = leased;
    try {
      if (signal.aborted) return 'connecting';
      this.#show(account, 'connecting');
      this.dispatchEvent(new CustomEvent('chasqui-ready', { detail: { account }, bubbles: true }));
      await new Promise((resolve) => {
        signal.addEventListener('abort', account.on('ended', resolve));
        signal.addEventListener('abort', resolve);
      });
    } finally {
      leased.release();
    }
    const { cause } = account.ended ?? {};
    if (given || signal.aborted) return 'loggedOut';
    if (cause !== 'revoked') return cause === 'expired' ? 'connecting' : 'cannotConnect';
    this.#show(undefined, 'loggedOut');
    await account.close({ timeoutMs: 0 });
    await Account.forget({ store: `chasqui-guest-${account.me.id}` });
    return 'loggedOut';
  }
  #logIn(): Promise<Lease | undefined> {
    const server = this.getAttribute('server') ?? ORIGIN;
    if (!server) throw new RefusedError('the attribute "server" is missing: set it to the URL of your Chasqui server');
    const url = this.getAttribute('token-url') ?? '';
    return lease(server, () => (this.#getToken ?? providerAt(url))(), this.#getToken ? undefined : url);
  }
}

if (!customElements.get('chasqui-chat')) customElements.define('chasqui-chat', ChasquiChat);

export { Account };
