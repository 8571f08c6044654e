// Makes Chromium's service worker treat notifications as WebKit does on iOS. Both functions run in the browser.
export function claimToBeSafari(isSafari: boolean): void {
  const value = 'Mozilla/5.0 (iPhone) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/18.4 Safari/604.1';
  if (isSafari) Object.defineProperty(navigator, 'userAgent', { value, configurable: true });
  else Reflect.deleteProperty(navigator, 'userAgent');
}

// There is no `renotify`, a tag replaces nothing, and close() does nothing until age() has made a notification old.
export function imitateWebKit(): void {
  const { registration } = globalThis as unknown as { registration: ServiceWorkerRegistration };
  const renotify = Object.getOwnPropertyDescriptor(Notification.prototype, 'renotify') ?? {};
  const shown = new Set<{ body?: string; isOld: boolean }>();
  Reflect.deleteProperty(Notification.prototype, 'renotify');
  Object.assign(registration, {
    getNotifications: () => Promise.resolve([...shown]),
    showNotification(title: string, options: NotificationOptions): Promise<void> {
      const one = { ...options, title, isOld: false, close: (): boolean => one.isOld && shown.delete(one) };
      shown.add(one);
      return Promise.resolve();
    },
  });
  const webKit = {
    bodies: () => [...shown].map(({ body = '' }) => body),
    age: () => shown.forEach((one) => (one.isOld = true)),
    restore() {
      for (const name of ['getNotifications', 'showNotification']) Reflect.deleteProperty(registration, name);
      Object.defineProperty(Notification.prototype, 'renotify', renotify);
    },
  };
  Object.assign(globalThis, { webKit });
}
