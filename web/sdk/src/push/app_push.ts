// Registers a phone's APNs or FCM token (docs/operating/phone_apps.md).
import { boolean, object, rule, string } from '../base/checks.js';
import { ChasquiError } from '../base/error.js';
import type { HttpApi } from '../net/http_api.js';
import { Backoff, isTransientOrRateLimited } from '../net/retry.js';

export interface PushRegistration {
  /** The `NAME` of the server's table `[push.apps.NAME]`. */
  app: string;
  /** The token from APNs, in hexadecimal, or from FCM. */
  token: string;
  /** The public key and the secret for RFC 8291, in Base64url. Omit them only if the app has `plain_previews`. */
  keys?: { p256dh: string; auth: string };
  /** If false, notifications contain neither names nor text. The default is true. */
  previews?: boolean;
  /** What the phone shows if it cannot show a preview. The default is "New message". */
  genericText?: string;
}

interface Subscriber {
  readonly api: HttpApi;
  untilSynced(): Promise<void>;
}

// Registering is idempotent, so it is repeated whenever the device has a connection again.
async function callWhenOnline(account: Subscriber, method: 'PUT' | 'DELETE', body?: object): Promise<void> {
  await new Backoff(Infinity, undefined, isTransientOrRateLimited).run(async () => {
    await account.untilSynced();
    await account.api.call(method, '/v1/me/push', { body });
  });
}

// Only the latest call may take effect, so each waits for the one before it.
const turns = new WeakMap<Subscriber, Promise<unknown>>();

function inTurn(account: Subscriber, method: 'PUT' | 'DELETE', body?: object): Promise<void> {
  rule('an Account', (value) => 'untilSynced' in Object(value))(account, 'account');
  const done = Promise.allSettled([turns.get(account)]).then(() => callWhenOnline(account, method, body));
  turns.set(account, done);
  return done;
}

/**
 * Has the server wake this device through APNs or FCM. Call it at each start, and whenever the token changes. It waits
 * for a connection, and so for `resume()`, and resolves once the server has stored the token.
 */
export async function registerPush(account: Subscriber, registration: PushRegistration): Promise<void> {
  const optionals = { keys: object({ p256dh: string, auth: string }), previews: boolean, genericText: string };
  object({ app: string, token: string }, optionals, { isExact: true })(registration, 'registerPush(): registration');
  const { app, token, keys: { p256dh = '', auth = '' } = {}, previews, genericText } = registration;
  if (/^\s*Expo(nent)?PushToken\[/.test(token))
    throw new ChasquiError('INVALID_ARGUMENT', "this is a token of Expo's service: call getDevicePushTokenAsync()");
  const endpoint = `app://${app.trim()}/${token.trim()}`;
  await inTurn(account, 'PUT', { endpoint, keys: { p256dh, auth }, previews, generic_text: genericText });
}

/** Ends this device's pushes. Like `registerPush()`, it waits for a connection. */
export async function unregisterPush(account: Subscriber): Promise<void> {
  await inTurn(account, 'DELETE');
}
