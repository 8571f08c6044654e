// Ends the push notifications of a guest who has left this browser.
//
// They can outlive the login by weeks, and a guest who only closes the page never logs out. The browser therefore
// remembers the subscribed logins, and revokes them when another guest of the same application logs in.
import { platform } from '#platform';
import { asError, ChasquiError } from '../base/error.js';
import { within } from '../base/within.js';
import { authorization } from '../net/authorization.js';
import { sendRequest } from '../net/http_request.js';
import { Backoff, isTransientOrRateLimited } from '../net/retry.js';
import { Servers } from '../net/servers.js';
import type { Login, Subscriber } from '../platform.js';

const logoutMsMax = 10_000;
const subscribersMax = 20;

// Resolves to false if the server has not confirmed in time that the login is over.
async function revoke({
  servers: urls,
  authorization,
}: Pick<Subscriber, 'servers' | 'authorization'>): Promise<boolean> {
  const servers = new Servers(urls);
  const attempts = new Backoff(logoutMsMax, undefined, isTransientOrRateLimited)
    .run(() => sendRequest(servers, { method: 'POST', path: '/v1/logout' }, authorization))
    .then(
      () => true,
      (error: unknown) => asError(error).code === 'UNAUTHENTICATED',
    );
  return (await within(logoutMsMax, attempts)) ?? false;
}

// Call this whenever `login.push` or the login itself has changed.
export async function noteSubscription(login: Login, isLoggedOut = false): Promise<void> {
  const { servers, user, application, push } = login;
  const own = push ? [{ servers, user, application, authorization: authorization(login), isLoggedOut }] : [];
  await platform.updateSubscribers?.((all) =>
    [...all.filter((one) => one.user !== user || one.isLoggedOut), ...own].slice(-subscribersMax),
  );
}

// A failed revocation is repeated at the next login.
export async function endOtherSubscribers({ user, application }: Pick<Login, 'user' | 'application'>): Promise<void> {
  const all = (await platform.updateSubscribers?.((stored) => stored)) ?? [];
  for (const other of all.filter((one) => one.isLoggedOut || (one.application === application && one.user !== user))) {
    if (await revoke(other)) await forgetSubscriber(other.authorization);
  }
}

async function forgetSubscriber(authorization: string): Promise<void> {
  await platform.updateSubscribers?.((all) => all.filter((one) => one.authorization !== authorization));
}

// This uses HTTP, which also accepts a login that has expired and still gets pushes.
export async function logOutGuest(login: Login): Promise<void> {
  if (login.push) await noteSubscription(login, true);
  if (await revoke({ servers: login.servers, authorization: authorization(login) }))
    return login.push ? forgetSubscriber(authorization(login)) : undefined;
  throw new ChasquiError(
    'UNAVAILABLE',
    'the local data is deleted, but the server did not confirm the logout: let your backend log the user out',
  );
}
