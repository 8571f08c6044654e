// Registers the phone for pushes with plain previews. The server must name its apps "ios" and "android".
import type { Account } from '@chasqui/client';
import { registerPush } from '@chasqui/client/native';
import * as Notifications from 'expo-notifications';
import { Platform } from 'react-native';

// This handles only the pushes that arrive while the app is on the screen, where the chat already shows the message.
const silent = { shouldShowBanner: false, shouldShowList: false, shouldPlaySound: false, shouldSetBadge: false };
Notifications.setNotificationHandler({ handleNotification: () => Promise.resolve(silent) });

// It registers even without the permission to notify, because that takes the token from the phone's previous user.
export function followPushToken(account: Account, report: (error: Error) => void): () => void {
  const register = ({ data }: { data: unknown }): void =>
    void registerPush(account, { app: Platform.OS, token: String(data) }).catch(report);
  Notifications.requestPermissionsAsync().then(Notifications.getDevicePushTokenAsync).then(register, report);
  const listener = Notifications.addPushTokenListener(register);
  return () => listener.remove();
}

export const stopPushes = Notifications.unregisterForNotificationsAsync;
