// The browser's permission and the user's notification choices. All tabs share them, and logging out resets them.
import { batch, computed, signal } from '@preact/signals';

import { notificationsPrefix, onErase } from '../local_data.js';
import { serverSettings } from '../login/server_settings.js';

const choiceKey = notificationsPrefix; // "on" or "off"; absent until the user has decided
const previewsKey = `${notificationsPrefix} previews`;
const soundKey = `${notificationsPrefix} sound`;

// "unsupported" includes a browser tab on iOS, where only an installed app can notify.
export const permission = signal<NotificationPermission | 'unsupported'>('unsupported');
export const choice = signal<string | null>(null);
export const showsPreviews = signal(true);
export const playsSound = signal(true);
export const notifies = computed(() => choice.value === 'on' && permission.value === 'granted');
export const serverHasPush = computed(() => serverSettings.value?.push === true);

export function reloadPreferences(): void {
  batch(() => {
    permission.value = 'Notification' in window && navigator.serviceWorker ? Notification.permission : 'unsupported';
    choice.value = localStorage.getItem(choiceKey);
    showsPreviews.value = localStorage.getItem(previewsKey) !== 'off';
    playsSound.value = localStorage.getItem(soundKey) !== 'off';
  });
}

// Call this directly from a click, because browsers ask for permission only then.
export async function setNotifies(isOn: boolean): Promise<void> {
  if (isOn && Notification.permission !== 'granted') await Notification.requestPermission();
  localStorage.setItem(choiceKey, isOn ? 'on' : 'off');
  reloadPreferences();
}

export function setShowsPreviews(isOn: boolean): void {
  localStorage.setItem(previewsKey, isOn ? 'on' : 'off');
  reloadPreferences();
}

export function setPlaysSound(isOn: boolean): void {
  localStorage.setItem(soundKey, isOn ? 'on' : 'off');
  reloadPreferences();
}

reloadPreferences();
onErase(() => {
  choice.value = null;
  showsPreviews.value = playsSound.value = true;
});
addEventListener('storage', ({ key }) => key?.startsWith(notificationsPrefix) && reloadPreferences());
// The user may return from the browser's or the system's settings.
for (const event of ['focus', 'visibilitychange']) addEventListener(event, reloadPreferences);
