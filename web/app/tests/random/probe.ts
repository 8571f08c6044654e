// Records what a page shows only briefly: banners, sounds, notifications and reports of failure.
import type { BrowserContext } from 'playwright-core';

export interface Probe {
  alerts: { kind: 'banner' | 'notification'; text: string; atMs: number }[];
  soundsMs: number[]; // when each sound was requested
  silentSounds: number; // those that were requested, but have not started
  failures: { isNotice: boolean; text: string }[];
  storedRefusals: number[]; // how many the SDK has stored, after each write
  keepsBanner: boolean; // A banner is normally dismissed at once, but that click would end an idle period.
}
export type Probed = typeof window & { probe: Probe };

// Runs in the page.
function record(): void {
  const probe: Probe = {
    alerts: [],
    soundsMs: [],
    silentSounds: 0,
    failures: [],
    storedRefusals: [],
    keepsBanner: false,
  };
  Object.assign(window, { probe });
  const observe = (prototype: object, name: string, note: (...args: never[]) => unknown): void => {
    const apply = (method: () => unknown, self: unknown, args: never[]): unknown => {
      note(...args);
      return Reflect.apply(method, self, args);
    };
    Reflect.set(prototype, name, new Proxy(Reflect.get(prototype, name) as () => unknown, { apply }));
  };
  if (!isSecureContext) return; // the empty page of a new tab
  observe(AudioContext.prototype, 'resume', () => {
    probe.soundsMs.push(performance.now());
    probe.silentSounds++;
  });
  observe(OscillatorNode.prototype, 'start', () => (probe.silentSounds = 0));
  observe(
    ServiceWorkerRegistration.prototype,
    'showNotification',
    (title: string, { body, silent }: NotificationOptions) => {
      if (!silent)
        probe.alerts.push({ kind: 'notification', text: `${title} ${String(body)}`, atMs: performance.now() });
    },
  );
  observe(IDBObjectStore.prototype, 'put', (text: string, key: unknown) => {
    if (key === 'note refusals') probe.storedRefusals.push((JSON.parse(text) as unknown[]).length);
  });

  let banner: Element | null = null;
  let shown = new Set<string>();
  new MutationObserver(() => {
    const previous = banner;
    banner = document.querySelector('.alert-banner');
    if (banner && banner !== previous) {
      const text = banner.querySelector('.alert-text')?.textContent ?? '';
      probe.alerts.push({ kind: 'banner', text, atMs: performance.now() });
    }
    if (!probe.keepsBanner) banner?.querySelector<HTMLElement>('.icon-button')?.click();
    const before = shown;
    shown = new Set();
    for (const { classList, textContent: text } of document.querySelectorAll('.notice, .refusal p, .trouble')) {
      if (text && !before.has(text) && !shown.has(text))
        probe.failures.push({ isNotice: classList.contains('notice'), text });
      shown.add(text);
    }
  }).observe(document, { subtree: true, childList: true, characterData: true });
}

export async function installProbe(context: BrowserContext): Promise<void> {
  await context.addInitScript(record);
}
