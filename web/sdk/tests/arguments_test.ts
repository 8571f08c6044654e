// Passes bad arguments to every public method. Set CHASQUI_SEED to make other random choices.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { after, before, test } from 'node:test';
import { inspect } from 'node:util';

import * as sdk from '@chasqui/client';

import { within } from '../src/base/within.js';
import { options } from './bot_fixture.js';
import { password, Server } from './server.js';

const seed = process.env['CHASQUI_SEED'] ?? '1';
const rounds = 100;
let draws = 0;
let server: Server;
let account: sdk.Account;
let group: sdk.Group;
let message: sdk.Message;

before(async () => {
  server = await Server.start({ 'limits.profile': 'bench' });
  account = await server.register('bot');
  group = await account.createGroup({ title: 'News' });
  message = await group.send('', { files: [{ data: Buffer.from('x'), durationMs: 1234.5 }] }).until('accepted');
});
after(() => server.stop());

function pick<Value>(values: Value[]): Value {
  return values[
    createHash('sha256')
      .update(`${seed} ${String(draws++)}`)
      .digest()
      .readUInt32LE() % values.length
  ] as Value;
}

// Returns a copy of a valid value in which one part, at any depth, is invalid.
function corrupt(value: unknown, mustDescend = false): unknown {
  const isPlain = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
  const keys = isPlain ? Object.keys(value as object) : [];
  if (keys.length > 0 && (mustDescend || pick([true, true, true, false]))) {
    const key = pick(keys);
    return Object.assign(Array.isArray(value) ? [] : {}, value, { [key]: corrupt(Reflect.get(value as object, key)) });
  }
  const invalid: unknown[] = [
    NaN,
    -Infinity,
    -1_000,
    7n,
    Symbol('bad'),
    new Date(0),
    new Map(),
    [[]],
    Promise.resolve('x'),
  ];
  if (typeof value === 'number' || typeof value === 'boolean') invalid.push('1', {});
  if (typeof value === 'string') invalid.push(42, true, Object.create(null));
  if (['admin', 'nobody', 'accepted', 'message', 'change', 'ping', 'pong'].includes(value as string))
    invalid.push(`${String(value)}s`, '', 'constructor');
  return pick(invalid);
}

// For each class: valid arguments of its public methods, and the methods that are internal or have no parameters.
function api(): { target: object; calls: Record<string, unknown[]>; others: string }[] {
  const store = server.store('unused');
  const login = { server: server.url, handle: 'bot', password, deviceName: 'x', store };
  const file = {
    data: Buffer.from('x'),
    name: 'x',
    type: 'a/b',
    width: 1,
    height: 1,
    durationMs: 1,
    preview: Buffer.from('x'),
  };
  const linkPreview = { url: server.url, title: 'x', description: 'x', image: file.data };
  const send = { mentions: ['bot'], files: [file], stripMetadata: false, linkPreview };
  const location = { latitude: 1, longitude: 1, accuracyMeters: 1, name: 'x' };
  const permissions = { send: 'admin', edit: 'admin', add: 'admin', historyToNewcomers: true };
  const listener = (): void => undefined;
  const events = (name: string): Record<string, unknown[]> => ({
    on: [name, listener],
    once: [name, listener],
    off: [name, listener],
  });
  const emitter = 'emit emitFinal hasListener lifetimeOf onListenerError toJSON';
  return [
    {
      target: sdk,
      calls: {
        isQuietAt: [{ untilMs: 1, periods: [] }, 1],
        parseGroupLink: ['x'],
        folded: ['x'],
        matchRanges: ['x', 'x'],
        useCore: ['x'],
        stripMetadata: [new Blob(['x'])],
      },
      others: 'Account Call ChasquiError Conversation Group Message SharedFile',
    },
    {
      target: sdk.Account,
      calls: {
        register: [{ ...login, invitation: 'x' }],
        login: [{ ...login, endsDevice: 1, skipHistory: true, totp: '1', reauthenticate: true }],
        startSso: [{ server: server.url, port: 1 }],
        loginBySso: [{ attempt: { state: 'x', verifier: 'x', servers: [server.url] }, callback: 'x', store }],
        serverSettings: [{ server: server.url }],
        resetPassword: [{ server: server.url, link: 'x', password }],
        loginByLink: [{ link: 'x', store }],
        loginEmbedded: [{ server: server.url, token: 'x', store, skipHistory: true }],
        open: [{ store }],
        forget: [{ store }],
      },
      others: 'load',
    },
    {
      target: account,
      calls: {
        ...events('message'),
        conversation: ['bot'],
        findPeople: ['bot', { lookUp: false }],
        dismissRefusal: ['x'],
        createGroup: [{ title: 'x', description: 'x', members: ['bot'], permissions }],
        join: [group.id],
        previewGroup: [group.id],
        watch: ['bot', 'bot'],
        setPrivacy: [{ presence: 'nobody', adds: 'nobody', profile: 'nobody', readReceipts: false }],
        setDoNotDisturb: [{ until: new Date(8e15), seconds: 1 }],
        setQuietHours: [{ periods: [{ days: ['mon'], start: '22:00', end: '07:00' }], timeZone: 'UTC' }],
        profile: [{ id: account.me.id }],
        setProfile: [{ name: 'x', picture: file.data }],
        getSetting: ['nickname', '7'],
        setSetting: [{ name: 'nickname', key: '7', value: 'x' }],
        setNickname: [{ id: '7' }, 'x'],
        useServers: [[server.url]],
        request: [{ case: 'ping', value: {} }, 'pong'],
        linkDevice: [{ expiresInSeconds: 1 }],
        nameDevice: [1, 'x'],
        endDevice: [2],
        changePassword: [password, password, { endsOthers: true, totp: '1' }],
        export: [{ files: store }],
        unregister: [password, { totp: '1' }],
        search: ['x', { conversation: group, limit: 1 }],
        chatList: [{ filter: () => true, timeOf: () => 1, pageSize: 1 }],
        searchPage: ['x', { conversation: group, limit: 1, cursor: 'x' }],
        starredMessages: [{ conversation: group }],
        previewLink: [server.url],
        suspend: [{ timeoutMs: 1 }],
        close: [{ timeoutMs: 1 }],
      },
      others: `${emitter} untilSynced devices logOut endDoNotDisturb resume
        onListenerAdded ask random person learn user users write report ticked refresh startCall`,
    },
    {
      target: account.facts,
      calls: { profile: [{ id: account.me.id }], chat: [group] },
      others: 'update replaceAll checkSoon',
    },
    { target: account.facts.privacy, calls: { follow: [{ seconds: 1 }] }, others: 'refresh' },
    {
      target: account.api,
      calls: {
        call: ['POST', '/v1/messages', { body: {}, query: {}, idempotencyKey: 'x' }],
        searchDirectory: ['x', { limit: 1 }],
        directoryPage: ['x', { limit: 1, cursor: 'x' }],
        reportMessage: [message, 'x'],
        reportUser: [{ id: account.me.id }, 'x'],
        revokeGrant: ['device.1.2'],
        beginIdentityLink: [{ password, totp: '1', port: 1, origin: server.url }],
        confirmIdentityLink: [{ attempt: { state: 'x', verifier: 'x', ticket: 'x' }, callback: 'x' }],
        unlinkIdentity: [password],
        beginTotp: [password],
        confirmTotp: ['1'],
        disableTotp: [password, '1'],
      },
      others: 'me grants relay',
    },
    {
      target: group,
      calls: {
        send: ['x', { ...send, replyTo: 1 }],
        sendLocation: [location],
        sendPlace: [location],
        sendContact: [{ name: 'x', phone: '1', id: '1' }],
        sendPoll: [{ question: 'x', options: ['a', 'b'], choicesMax: 1 }],
        forward: [message],
        setTimer: [60],
        call: [{ video: true }],
        typing: [true],
        cancel: [message],
        history: [{ before: 1, after: message, limit: 1, changes: true, reactions: true }],
        timeline: [{ at: 1, pageSize: 1, max: 1, changes: true, mayDrop: () => true }],
        markRead: [message],
        hide: [1, 1],
        muteNotifications: [{ until: new Date(8e15), seconds: 1, exceptMentions: true }],
        markUnread: [true],
        add: ['bot'],
        remove: ['bot', { ban: true }],
        liftBan: ['bot'],
        edit: [{ title: 'x', description: 'x', picture: new Blob(['x']) }],
        setRole: ['bot', 'admin'],
        setPermissions: [permissions],
        setEveryoneRole: ['admin'],
        mute: ['bot', 1],
        answer: ['bot', true],
        createLink: [{ asksApproval: true, lastsSeconds: 1, usesMax: 1 }],
        revokeLink: [group.id],
        shareLink: [{ asksApproval: true }],
        may: ['mute', { id: account.me.id }],
        linksOpenTo: [{ id: account.me.id }],
      },
      others: `toJSON standing firstUnread accept block unblock picture info leave dissolve say isHidden person links
        receiptsOf update take accepted left othersAt rewind onMarks change applyChange forget describe
        storedInfo declineInvitation readHistory onMessageChanged onArrived onSkipped onBackfilled
        unmuteNotifications archive unarchive pinChat unpinChat clearChat deleteChat hasStar changeChat`,
    },
    {
      target: message,
      calls: {
        ...events('change'),
        until: ['accepted'],
        reply: ['x', send],
        edit: ['x', { linkPreview }],
        revise: ['x', { linkPreview }],
        react: ['👍'],
        vote: [0, 1],
        matches: ['x', { has: 'links', since: new Date(1), until: new Date(2) }],
      },
      others: `${emitter} delete pin unpin star unstar hide markRead receipts cancel withdraw
        adopt complete place expireAt isReplacedBy markLost reach fail changed progress
        eraseIfBefore markRecipientSuspended onAmendment`,
    },
    {
      target: sdk.Call.prototype,
      calls: { sendSignal: [file.data] },
      others: `${emitter} on once off answer hangUp keepAlive own update endLocally takeSignal`,
    },
    {
      target: message.files[0] ?? {},
      calls: { url: [{ downloadName: 'x' }], stream: [listener], bytes: [listener] },
      others: '',
    },
  ];
}

function methodsOf(target: object | null): string[] {
  if (!target || target === Object.prototype || target === Function.prototype) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(target)).filter(
    ([name, { value }]) => typeof value === 'function' && name !== 'constructor',
  );
  return [...own.map(([name]) => name), ...methodsOf(Reflect.getPrototypeOf(target))];
}

test('this_file_lists_every_method', () => {
  for (const { target, calls, others } of api())
    assert.deepEqual(new Set(methodsOf(target)), new Set([...Object.keys(calls), ...(others.match(/\w+/g) ?? [])]));
});

test('a_bad_argument_fails_its_call_and_has_no_effect', options, async () => {
  for (const { target, calls } of api()) {
    for (const [name, valid] of Object.entries(calls)) {
      for (let round = 0; round < rounds; round++) {
        // close() ignores an argument that is not an object.
        const args = name === 'close' ? [corrupt(valid[0], true)] : (corrupt(valid, true) as unknown[]);
        const call = new Promise((resolve) =>
          resolve(Reflect.apply(Reflect.get(target, name) as () => unknown, target, args)),
        );
        await assert.rejects(
          call,
          { code: 'INVALID_ARGUMENT', message: /^\w+\(\): .* must be / },
          `CHASQUI_SEED=${seed}: ${name} ${inspect(args, { depth: 4 })}`,
        );
      }
    }
  }
  assert.equal((await group.send('still here').until('accepted')).number, Number(message.number) + 1);
});

test('plausible_mistakes_grant_nothing_and_misdirect_nothing', options, async () => {
  const invalid = { code: 'INVALID_ARGUMENT' };
  await assert.rejects(group.setPermissions({ invite: 'owner' } as never), /unknown property "invite"/);
  await group.setPermissions({ add: undefined, edit: 'owner' });
  assert.equal((await group.info()).permissions.add, 'admin');
  assert.throws(() => group.send('x', { stripMetaData: true } as never), /use stripMetadata/);
  assert.throws(() => group.send(undefined as never), invalid);
  assert.throws(() => group.setTimer(1.5), invalid);
  const elsewhere = await account.conversation('bot');
  assert.throws(() => elsewhere.send('x', { replyTo: message }), invalid);
  await assert.rejects(elsewhere.markRead(message), invalid);
  await assert.rejects(account.request({ case: 'endDevice', value: { device: -1 } }, 'pong'), invalid);
  await assert.rejects(account.unregister(123456 as never), (error: Error) => !error.message.includes('123456'));
  assert.equal(message.files[0]?.durationMs, 1235);
});

test('an_object_with_more_properties_or_of_a_built_in_class_is_valid', options, async () => {
  const coordinates = { latitude: 1, longitude: 2, altitude: null, [Symbol.toStringTag]: 'GeolocationCoordinates' };
  assert.equal((await group.sendLocation(coordinates).until('accepted')).content.kind, 'place');
});

test('extreme_values_of_the_right_type_settle_and_leave_the_account_usable', options, async () => {
  const calls: (() => Promise<unknown>)[] = [];
  for (const text of ['', '\0', '\ud800', '0'.repeat(32), 'f'.repeat(32), 'x'.repeat(2_000_000)]) {
    calls.push(
      () => group.send(text).until('accepted'),
      () => group.send('x', { files: [{ data: Buffer.from(text), name: text, type: text }] }).until('accepted'),
      () => group.sendPoll({ question: text, options: [text] }).until('accepted'),
      () => group.edit({ title: text }),
      () => message.react(text),
      () => account.nameDevice(1, text),
      () => account.setProfile({ name: text, picture: Buffer.from(text) }),
      async () => (await account.conversation(text)).send('x').until('accepted'),
    );
  }
  for (const number of [0, 2 ** 32 - 1, Number.MAX_SAFE_INTEGER]) {
    calls.push(
      () => group.history({ before: number, limit: number }),
      () => group.history({ after: number }),
      () => group.send('x', { replyTo: number }).until('accepted'),
      () => group.createLink({ lastsSeconds: number, usesMax: number }),
      () => message.vote(number),
      () => account.profile({ ...account.me, id: String(number) }),
      () => account.endDevice(number),
    );
  }
  for (const call of calls) {
    const outcome = await within(20_000, Promise.allSettled([Promise.resolve().then(call)]));
    assert(outcome, `call ${String(calls.indexOf(call))} never settles: ${String(call)}`);
    if (outcome[0].status === 'fulfilled') continue;
    const error: unknown = outcome[0].reason;
    assert(error instanceof sdk.ChasquiError && error.code !== 'INTERNAL', `${String(call)}: ${String(error)}`);
  }
  assert.equal((await group.send('still here').until('accepted')).text, 'still here');
});
