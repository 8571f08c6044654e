// Replaces the browser's PushManager in every test page, so that no test contacts a vendor's push service.
// Subscribing fails unless the test exposes `subscribeForTest`, as PushService.serve() does.
export const stubKey = 'test subscription'; // in localStorage, so that it survives a reload like a real one

// Runs in the page.
export function stubPushManager(storageKey: string): void {
  if (!('PushManager' in window)) return;
  const test = window as { subscribeForTest?: (key: number[]) => Promise<PushSubscriptionJSON> };
  const current = (): object | null => {
    const stored = JSON.parse(localStorage.getItem(storageKey) ?? 'null') as { key: number[]; json: object } | null;
    return (
      stored && {
        options: { applicationServerKey: Uint8Array.from(stored.key).buffer },
        toJSON: () => stored.json,
        unsubscribe: () => Promise.resolve(localStorage.removeItem(storageKey)),
      }
    );
  };
  Object.assign(PushManager.prototype, {
    getSubscription: () => Promise.resolve(current()),
    async subscribe(options: { userVisibleOnly: boolean; applicationServerKey: Uint8Array }) {
      if (!test.subscribeForTest || !options.userVisibleOnly) throw new DOMException('no push service', 'AbortError');
      if (current()) throw new DOMException('already subscribed', 'InvalidStateError');
      const key = [...options.applicationServerKey];
      localStorage.setItem(storageKey, JSON.stringify({ key, json: await test.subscribeForTest(key) }));
      return current();
    },
  });
}
