// Pushes to phone apps, from a real server to imitations of APNs and FCM. The vendors' usual libraries send to the same
// imitations, and are installed only for this test.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createECDH, randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connect } from 'node:tls';

import type { Account } from '@chasqui/client';
import { registerPush, unregisterPush } from '@chasqui/client/native';

import { until } from '../../../tests/harness/node/until.mjs';
import { Server } from '../../sdk/tests/server.js';
import type { PushPayload } from '../src/push/message.js';
import type { PushResult, PushStatus } from '../src/push/subscription.js';
import { accessToken, apple, partsOf, VendorServices, type Answer, type VendorRequest } from './vendor_services.js';

const vendors = new VendorServices();
await vendors.start();
writeFileSync(join(vendors.folder, 'package.json'), '{"private": true}');
const packages = ['@parse/node-apn@8.2.0', 'firebase-admin@13.9.0', 'http_ece@1.2.1'];
execFileSync(
  'npm',
  [
    'install',
    '--ignore-scripts',
    '--omit=optional',
    '--no-audit',
    '--no-fund',
    '--loglevel=error',
    '--prefer-offline',
    ...packages,
  ],
  { cwd: vendors.folder },
);
const load = createRequire(join(vendors.folder, 'package.json'));

const ios = { service: 'apns', key_file: vendors.appleKey, url: vendors.origin, ...apple };
const android = { service: 'fcm', key_file: vendors.serviceAccount, url: vendors.origin };
const server = await Server.start({
  'limits.profile': 'bench',
  'outbound.allow': [vendors.origin],
  'outbound.ca': vendors.certificate,
  'push.apps': {
    ios,
    android,
    plain_ios: { ...ios, plain_previews: true },
    plain_android: { ...android, plain_previews: true },
  },
});
after(async () => {
  await server.stop();
  vendors.stop();
});
const ana = await server.register('ana');
const route = '/v1/me/push';
let users = 0;

class Phone {
  readonly #key = createECDH('prime256v1');
  readonly #auth = randomBytes(16).toString('base64url');
  readonly keys = { p256dh: this.#key.generateKeys('base64url'), auth: this.#auth };

  private constructor(
    readonly account: Account,
    readonly app: string,
    readonly token: string,
  ) {}

  static async create(
    app: string,
    token = (app.endsWith('ios') ? '' : 'id:APA91b-') + randomBytes(32).toString('hex'),
  ): Promise<Phone> {
    const phone = new Phone(await server.register(`user${String(++users)}`), app, token);
    await phone.account.api.call('POST', '/v1/messages', { body: { to: 'ana', text: 'hi' } });
    await until('the feature level', () =>
      registerPush(phone.account, { app, token, keys: phone.keys }).then(
        () => true,
        () => false,
      ),
    );
    return phone;
  }
  subscribe(changes = {}): Promise<unknown> {
    return this.account.api.call('PUT', route, {
      body: { endpoint: `app://${this.app}/${this.token}`, keys: this.keys, ...changes },
    });
  }
  status(): Promise<PushStatus> {
    return this.account.api.call('GET', route);
  }
  test(): Promise<PushResult> {
    return this.account.api.call('POST', `${route}/test`);
  }
  async write(text: string): Promise<void> {
    await ana.api.call('POST', '/v1/messages', { body: { to: this.account.me.handle, text } });
  }
  async receive(text: string): Promise<VendorRequest> {
    const before = vendors.to(this.token).length;
    await this.write(text);
    return until('a push', () => vendors.to(this.token)[before]);
  }
  decrypt({ body }: VendorRequest): PushPayload {
    const { chasqui = '' } = ((body['message'] as { data: object } | undefined)?.data ?? body) as { chasqui?: string };
    const { decrypt } = load('http_ece') as { decrypt: (bytes: Buffer, options: object) => Buffer };
    const options = { version: 'aes128gcm', privateKey: this.#key, authSecret: this.#auth };
    return JSON.parse(decrypt(Buffer.from(chasqui, 'base64url'), options).toString()) as PushPayload;
  }
}

test('only_the_phone_can_read_a_push', async () => {
  for (const app of ['ios', 'android']) {
    const phone = await Phone.create(app);
    const push = await phone.receive(`a secret ${'long '.repeat(500)}`);
    assert.match(phone.decrypt(push).notification.body, /^a secret long/);
    assert.doesNotMatch(JSON.stringify(push.body), /secret|@ana|"ana"|badge|conversation/);
  }
});

test('plain_previews_need_no_keys_and_obey_the_user', async () => {
  for (const app of ['plain_ios', 'plain_android']) {
    const phone = await Phone.create(app);
    await phone.subscribe({ keys: { p256dh: '', auth: '' } });
    assert.match(
      JSON.stringify((await phone.receive('in the clear')).body),
      /"body":"in the clear",(.*)"title":"@ana"/,
    );
    await phone.subscribe({ previews: false });
    assert.doesNotMatch(JSON.stringify((await phone.receive('not shown')).body), /not shown|@ana|"ana"/);
  }
});

test('a_registration_waits_for_a_connection_and_the_last_one_wins', async () => {
  const { account, keys, token } = await Phone.create('ios');
  await account.suspend();
  const calls = [unregisterPush(account), registerPush(account, { app: 'plain_ios', token: ` ${token}\n` })];
  await account.resume();
  await Promise.all(calls);
  await account.api.call('POST', `${route}/test`);
  assert.doesNotMatch(JSON.stringify(vendors.to(token).at(-1)?.body), /"chasqui"/);
  await assert.rejects(registerPush(account, { app: 'watch', token, keys }), /knows no app "watch"/);
  await assert.rejects(
    registerPush(account, { app: 'android', token: 'ExponentPushToken[x]' }),
    /getDevicePushTokenAsync/,
  );
  await unregisterPush(account);
  await assert.rejects(account.api.call('POST', `${route}/test`));
});

test('an_unusable_subscription_is_refused', async () => {
  const phone = await Phone.create('ios');
  for (const [changes, message] of [
    [{ endpoint: 'app://watch/00ff' }, /knows no app "watch"/],
    [{ endpoint: 'app://ios/<00ff 00ff>' }, /hexadecimal/],
    [{ endpoint: 'app://ios/../../x' }, /hexadecimal/],
    [{ endpoint: 'app://ios' }, /app:\/\/NAME\/TOKEN/],
    [{ keys: { p256dh: '', auth: '' } }, /p256dh/],
  ] as const)
    await assert.rejects(phone.subscribe(changes), { code: 'INVALID_ARGUMENT', message });
});

test('node_apn_sends_the_same_request', async () => {
  interface Apn {
    Provider: new (options: object) => {
      send: (note: object, token: string) => Promise<unknown>;
      shutdown: () => Promise<void>;
    };
    Notification: new (fields: object) => object;
  }
  const phone = await Phone.create('plain_ios');
  const ours = await phone.receive('hello');
  const { Provider, Notification } = load('@parse/node-apn') as Apn;
  const { hostname: address, port } = new URL(vendors.origin);
  const token = { key: vendors.appleKey, keyId: apple.key_id, teamId: apple.team_id };
  const provider = new Provider({
    token,
    address,
    port: Number(port),
    ca: [readFileSync(vendors.certificate)],
    rejectUnauthorized: false,
  });
  const { chasqui, conversation } = ours.body;
  const expiry = Number(ours.headers['apns-expiration']);
  assert(Math.abs(expiry - Date.now() / 1_000 - 86_400) < 60);
  const alert = {
    title: '@ana',
    body: 'hello',
    sound: 'default',
    badge: 1,
    mutableContent: true,
    threadId: conversation,
  };
  await provider.send(
    new Notification({ ...alert, topic: apple.topic, pushType: 'alert', expiry, payload: { chasqui, conversation } }),
    phone.token,
  );
  await provider.shutdown();

  const essentials = ({ version, path, headers, body }: VendorRequest): unknown => {
    const [scheme, jwt = ''] = headers.authorization?.split(' ') ?? [];
    const [{ alg, kid } = {}, { iss, iat } = {}] = partsOf(jwt);
    const own = Object.entries({ 'apns-priority': '10', ...headers }).filter(([name]) => name.startsWith('apns-'));
    return { version, path, body, scheme, alg, kid, iss, iat: typeof iat, headers: Object.fromEntries(own) };
  };
  assert.equal(ours.version, '2.0');
  assert.deepEqual(vendors.to(phone.token).map(essentials), [essentials(ours), essentials(ours)]);
});

test('firebase_admin_sends_the_same_request', async () => {
  const phone = await Phone.create('plain_android');
  const ours = await phone.receive('hello');
  const { data, apns } = ours.body['message'] as { data: { conversation: string }; apns: { headers: object } };
  assert.deepEqual(Object.keys(data), ['chasqui', 'conversation']);
  const httpAgent = new Agent();
  const { hostname: host, port } = new URL(vendors.origin);
  Object.assign(httpAgent, {
    createConnection: () => connect({ host, port: Number(port), ca: readFileSync(vendors.certificate) }),
  });
  const credential = { getAccessToken: () => Promise.resolve({ access_token: accessToken, expires_in: 3_600 }) };
  const { initializeApp } = load('firebase-admin/app') as { initializeApp: (options: object) => object };
  const { getMessaging } = load('firebase-admin/messaging') as {
    getMessaging: (app: object) => { send: (message: object) => Promise<string> };
  };
  const alert = { title: '@ana', body: 'hello' };
  await getMessaging(initializeApp({ projectId: 'chat-1', credential, httpAgent })).send({
    token: phone.token,
    data,
    android: { priority: 'high', ttl: 86_400_000, notification: { ...alert, tag: data.conversation } },
    apns: {
      headers: apns.headers,
      payload: { aps: { alert, sound: 'default', badge: 1, mutableContent: true, threadId: data.conversation } },
    },
  });
  const essentials = ({ path, headers, body }: VendorRequest): unknown => [path, headers.authorization, body];
  assert.deepEqual(vendors.to(phone.token).map(essentials), [essentials(ours), essentials(ours)]);
  assert.equal(vendors.tokenRequests, 2, 'one for each app');
});

test('only_an_ended_token_loses_its_subscription', async () => {
  const ofApple = (status: number, reasons: string): [Answer, string][] =>
    reasons.split(' ').map((reason) => [[status, { reason }], reason]);
  const ofGoogle = (status: number, errorCode: string): [Answer, string] => [
    [status, { error: { status: 'OTHER', details: [{ errorCode }] } }],
    errorCode,
  ];
  const answers: Record<string, [Answer, string][]> = {
    ios: [
      ...ofApple(
        400,
        'BadCollapseId BadDeviceToken BadExpirationDate BadMessageId BadPriority BadTopic DeviceTokenNotForTopic',
      ),
      ...ofApple(
        400,
        'DuplicateHeaders IdleTimeout InvalidPushType MissingDeviceToken MissingTopic PayloadEmpty TopicDisallowed',
      ),
      ...ofApple(403, 'BadCertificate BadCertificateEnvironment ExpiredProviderToken Forbidden InvalidProviderToken'),
      ...ofApple(403, 'MissingProviderToken UnrelatedKeyIdInToken BadEnvironmentKeyIdInToken'),
      ...ofApple(404, 'BadPath'),
      ...ofApple(405, 'MethodNotAllowed'),
      ...ofApple(413, 'PayloadTooLarge'),
      ...ofApple(429, 'TooManyProviderTokenUpdates TooManyRequests'),
      ...ofApple(500, 'InternalServerError'),
      ...ofApple(503, 'ServiceUnavailable Shutdown'),
      ...ofApple(410, 'ExpiredToken Unregistered'),
      [[410, '<html>a proxy</html>'], 'HTTP 410:'],
    ],
    android: [
      ofGoogle(400, 'INVALID_ARGUMENT'),
      ofGoogle(401, 'THIRD_PARTY_AUTH_ERROR'),
      ofGoogle(403, 'SENDER_ID_MISMATCH'),
      ofGoogle(429, 'QUOTA_EXCEEDED'),
      ofGoogle(500, 'INTERNAL'),
      ofGoogle(500, 'UNSPECIFIED_ERROR'),
      ofGoogle(503, 'UNAVAILABLE'),
      ofGoogle(404, 'UNREGISTERED'),
      [[404, { error: { status: 'NOT_FOUND' } }], 'NOT_FOUND'],
      [[403, { error: { status: 'PERMISSION_DENIED' } }], 'PERMISSION_DENIED'],
    ],
  };
  for (const [app, all] of Object.entries(answers)) {
    const phone = await Phone.create(app);
    for (const [answer, reason] of all) {
      vendors.answers.set(phone.token, [answer, answer]);
      const { outcome, error = '' } = await phone.test();
      const isGone = /^(ExpiredToken|Unregistered)$/i.test(reason);
      assert.deepEqual([outcome, (await phone.status()).is_subscribed], [isGone ? 'gone' : 'retry', !isGone], reason);
      assert(error.includes(reason) && !error.includes(phone.token), error);
      await phone.subscribe();
    }
    vendors.answers.clear();
    assert.equal((await phone.test()).outcome, 'accepted');
  }
});

test('the_next_user_of_a_phone_gets_nothing_of_the_previous_one', async () => {
  const previous = await Phone.create('plain_ios');
  const next = await Phone.create('ios', previous.token); // the same app under another name
  await previous.write('private');
  await until('the end of the subscription', async () => !(await previous.status()).is_subscribed);
  await next.receive('welcome');
  assert.equal(vendors.to(next.token).length, 1);
});

test('wrong_keys_warn_the_operator_and_lose_nothing', async () => {
  const phones = [await Phone.create('ios'), await Phone.create('android')];
  vendors.areKeysRevoked = true;
  for (const phone of phones) await phone.write('kept');
  const isWarned = async (): Promise<boolean> => /cannot notify a phone app/.test(await server.command('cluster'));
  await until('the warning', isWarned, 60_000);
  assert.match((await phones[0]?.status())?.last_error ?? '', /InvalidProviderToken.*check key_file/);
  vendors.areKeysRevoked = false;
  for (const phone of phones) {
    const push = await until('the waiting push', () => vendors.to(phone.token)[0], 90_000);
    assert.equal(phone.decrypt(push).notification.body, 'kept');
  }
  await until('the end of the warning', async () => !(await isWarned()));
});
