// The arguments that each public method accepts. Each class applies its table with guard().
//
// These rules cover types, enumerations and numeric ranges. The core and the server enforce the size limits.
import {
  array,
  boolean,
  callback,
  either,
  integer,
  isObject,
  nullable,
  number,
  object,
  oneOf,
  optional,
  rule,
  secret,
  string,
  typeName,
  type Check,
} from './base/checks.js';
import { ClientFrameSchema, ServerFrameSchema } from './gen/proto/client_pb.js';
import { groupActions } from './groups/group_info.js';
import { httpMethods } from './net/http_request.js';
import { isWebUrl } from './previews/link_preview.js';
import { quietPeriod } from './push/quiet.js';

export const deviceLinkSecondsMax = 600;
const uint32Max = 2 ** 32 - 1;
const timerMsMax = 2 ** 31 - 1;
const isString = (value: unknown): value is string => typeof value === 'string';
const options = (fields: Record<string, Check>): Check => optional(object({}, fields));
// For security settings, where an ignored property would leave more allowed than the caller intended.
const settings = (fields: Record<string, Check>): Check => object({}, fields, { isExact: true });
const ofType = (expected: string, ...types: string[]): Check =>
  rule(expected, (value) => types.includes(typeName(value)));

const uint32 = integer(0, uint32Max);
const measure = number(0, uint32Max); // It is rounded.
const seq = integer(0, Number.MAX_SAFE_INTEGER);
const limit = integer(0, Infinity);
export const bytes = ofType('a Uint8Array', 'Uint8Array');
export const blob = ofType('a Blob', 'Blob', 'File');
const path = rule('a name or path', (value) => isString(value) && /^[^\0]+$/.test(value));
const userId = rule(
  'a decimal user ID as a string',
  (value) => isString(value) && /^\d*$/.test(value) && BigInt(value) < 2n ** 64n,
);
const message = rule('a Message', (value) => isObject(value) && 'payloadNow' in value);
const conversation = rule('a Conversation', (value) => isObject(value) && 'history' in value);
const person = object({ id: userId });
const user = either(isObject, person, string);
const position = either(isObject, message, seq);
const role = oneOf(['member', 'admin', 'owner']);
const permissions = settings({ send: role, edit: role, add: role, historyToNewcomers: boolean });
const privacy = oneOf(['everyone', 'contacts', 'nobody']);
const date = rule('a Date after 1970', (value) => typeName(value) === 'Date' && Number(value) > 0);
const servers = either(Array.isArray, array(string), string);
const frameKinds = ({ fields }: typeof ClientFrameSchema | typeof ServerFrameSchema): Check =>
  oneOf(fields.filter(({ oneof }) => oneof).map(({ localName }) => localName));

const data = ofType('a path, a Blob or a Uint8Array', 'String', 'Blob', 'File', 'Uint8Array');
const fileDetails = object(
  { data },
  {
    name: nullable(string),
    type: nullable(string),
    width: nullable(measure),
    height: nullable(measure),
    durationMs: nullable(measure),
    preview: nullable(bytes),
    rendition: nullable(blob),
  },
);
const linkPreview = object(
  { url: rule('an http or https URL', isWebUrl), title: string },
  { description: string, image: bytes },
);
const send = {
  text: string,
  options: options({
    replyTo: position,
    mentions: array(either(isObject, object({ handle: string }), string)),
    files: array(either(isObject, fileDetails, data)),
    stripMetadata: boolean,
    linkPreview: nullable(linkPreview),
  }),
};
const location = object(
  { latitude: number(-90, 90), longitude: number(-180, 180) },
  { accuracyMeters: nullable(measure), name: nullable(string) },
);
const storage = { recentFirst: boolean, historyBytesMax: measure, freeSpace: callback };
const device = { ...storage, deviceName: nullable(string), skipHistory: boolean };
const server = nullable(servers);
const newDevice = { ...device, endsDevice: uint32, reauthenticate: boolean };
const ssoAttempt = object({ state: secret, verifier: secret, servers }, { origin: string });
const identityLinkAttempt = object({ state: secret, verifier: secret, ticket: secret }, { origin: string });
const login = object(
  { handle: string, password: secret, store: path },
  { ...newDevice, server, invitation: secret, totp: secret },
);

export const accountStatics = {
  async: {
    register: { options: login },
    login: { options: login },
    loginByLink: { options: object({ link: secret, store: path }, device) },
    loginEmbedded: {
      options: object(
        { token: either((value) => typeof value === 'function', callback, secret) },
        { ...storage, store: path, server, skipHistory: boolean },
      ),
    },
    startSso: { options: options({ server, port: integer(1, 65_535), returnUrl: string }) },
    loginBySso: { options: object({ attempt: ssoAttempt, callback: secret, store: path }, newDevice) },
    serverSettings: { options: options({ server }) },
    resetPassword: { options: object({ link: secret, password: secret }, { server }) },
    open: { options: object({ store: path }, storage) },
    forget: { options: object({ store: path }) },
  },
};

const searchOptions = {
  conversation: nullable(conversation),
  limit,
  before: integer(1, Number.MAX_SAFE_INTEGER),
  has: oneOf(['media', 'files', 'links', 'mentions', 'calls']),
  from: person,
  since: date,
  until: date,
  local: boolean,
};

export const accountMethods = {
  sync: {
    export: { options: options({ files: either(isString, path, callback) }) },
    chatList: { options: options({ filter: callback, timeOf: callback, pageSize: integer(1, Infinity) }) },
    getSetting: { name: string, key: optional(string) },
  },
  async: {
    untilSynced: {},
    conversation: { who: user },
    findPeople: { text: string, options: optional(settings({ lookUp: boolean, directory: boolean })) },
    dismissRefusal: { id: string },
    createGroup: { group: object({ title: string }, { description: string, members: array(user), permissions }) },
    join: { link: secret },
    watch: { '...handles': array(user) },
    previewGroup: { link: secret },
    setPrivacy: {
      settings: optional(settings({ presence: privacy, adds: privacy, profile: privacy, readReceipts: boolean })),
    },
    setDoNotDisturb: { options: optional(settings({ until: date, seconds: integer(1, uint32Max) })) },
    endDoNotDisturb: {},
    setQuietHours: { hours: object({ periods: array(quietPeriod) }, { timeZone: string }, { isExact: true }) },
    profile: { person: object({ id: userId }) },
    setProfile: { profile: object({}, { name: string, picture: bytes }) },
    setSetting: { setting: object({ name: string, value: string }, { key: string }, { isExact: true }) },
    setNickname: { who: user, nickname: string },
    useServers: { servers },
    request: {
      body: object({ case: frameKinds(ClientFrameSchema), value: object({}) }),
      kind: frameKinds(ServerFrameSchema),
    },
    linkDevice: { options: optional(settings({ expiresInSeconds: integer(1, deviceLinkSecondsMax) })) },
    nameDevice: { number: uint32, name: string },
    endDevice: { number: uint32 },
    changePassword: {
      password: secret,
      newPassword: secret,
      options: optional(settings({ endsOthers: boolean, totp: secret })),
    },
    unregister: { password: secret, options: options({ totp: secret }) },
    search: { words: string, options: options(searchOptions) },
    searchPage: { words: string, options: options({ ...searchOptions, limit: integer(1, Infinity), cursor: string }) },
    starredMessages: { options: options({ conversation: nullable(conversation) }) },
    previewLink: { url: string },
    suspend: { options: optional(settings({ timeoutMs: number(0, timerMsMax) })) },
    resume: {},
    // A bound close() is often a signal handler, so an argument that is not an object is ignored.
    close: { options: either(isObject, options({ timeoutMs: number(0, timerMsMax) }), () => undefined) },
  },
};

export const factsMethods = { sync: { profile: { person }, chat: { conversation } }, async: {} };
export const factMethods = {
  sync: { follow: { options: optional(settings({ seconds: number(1, 86_400) })) } },
  async: { refresh: {} },
};

const apiPath = rule('a path that starts with "/v1/"', (value) => isString(value) && value.startsWith('/v1/'));
const idempotencyKey = rule(
  '1 to 255 printable ASCII characters',
  (value) => isString(value) && /^[ -~]{1,255}$/.test(value),
);

export const httpApiMethods = {
  async: {
    call: {
      method: oneOf(httpMethods),
      path: apiPath,
      options: optional(settings({ body: object({}), query: object({}), idempotencyKey })),
    },
    searchDirectory: { words: string, options: options({ limit: integer(1, 200) }) },
    directoryPage: { words: string, options: options({ limit: integer(1, 200), cursor: string }) },
    reportMessage: { message, reason: optional(string) },
    reportUser: { person: object({ id: userId }), reason: optional(string) },
    revokeGrant: { id: rule('a grant ID', (value) => isString(value) && /^\w+(\.\w+)+$/.test(value)) },
    beginIdentityLink: {
      options: object(
        { password: secret },
        { totp: secret, port: integer(1, 65_535), returnUrl: string, origin: string },
      ),
    },
    confirmIdentityLink: { options: object({ attempt: identityLinkAttempt, callback: secret }) },
    unlinkIdentity: { password: secret },
    beginTotp: { password: secret },
    confirmTotp: { code: secret },
    disableTotp: { password: secret, code: secret },
  },
};

export const callMethods = { async: { sendSignal: { data: bytes } } };

export const conversationMethods = {
  sync: {
    send,
    sendLocation: { location },
    sendContact: { contact: object({}, { name: nullable(string), phone: nullable(string), id: userId }) },
    sendPoll: { poll: object({ question: string, options: array(string) }, { choicesMax: uint32 }) },
    forward: { message },
    setTimer: { seconds: uint32 },
    timeline: {
      options: options({
        at: either(isString, oneOf(['end', 'none']), position),
        pageSize: integer(1, 1_000),
        max: integer(1, 2_000),
        changes: boolean,
        mayDrop: callback,
      }),
    },
  },
  async: {
    call: { options: optional(object({}, { video: boolean })) },
    typing: { isOver: optional(boolean) },
    cancel: { message },
    history: {
      options: options({ before: nullable(position), after: position, limit, changes: boolean, reactions: boolean }),
    },
    markRead: { message: optional(position) },
  },
};

export const timelineMethods = {
  sync: { dismiss: { message } },
  async: { goTo: { position: either(isString, oneOf(['end']), position) }, loadOlder: {}, loadNewer: {} },
};

// Whether it is in the future depends on the server's time, which the method checks.
const futureDate = rule(
  'a Date in the future',
  (value) => typeName(value) === 'Date' && Number(value) > 0,
  (value) => (typeName(value) === 'Date' ? String(value) : `of type ${typeName(value)}`),
);

export const chatControlMethods = {
  async: {
    // A misspelled duration would otherwise mute the chat indefinitely.
    muteNotifications: {
      options: optional(settings({ until: futureDate, seconds: number(1, Infinity), exceptMentions: boolean })),
    },
    markUnread: { isUnread: optional(boolean) },
    hide: { first: seq, last: seq },
  },
};

export const groupMethods = {
  sync: {
    may: { action: oneOf(groupActions), person: optional(object({ id: userId })) },
    linksOpenTo: { person: object({ id: userId }) },
  },
  async: {
    add: { '...handles': array(user) },
    remove: { handle: user, options: optional(settings({ ban: boolean })) },
    liftBan: { handle: user },
    leave: {},
    dissolve: {},
    edit: { changes: object({}, { title: string, description: string, picture: blob }) },
    setRole: { handle: user, role },
    setPermissions: { permissions },
    setEveryoneRole: { role },
    mute: { handle: user, seconds: measure },
    answer: { handle: user, isAdmitted: boolean },
    createLink: { options: optional(settings({ asksApproval: boolean, lastsSeconds: measure, usesMax: uint32 })) },
    revokeLink: { link: secret },
    shareLink: { options: optional(settings({ asksApproval: boolean })) },
    declineInvitation: {},
  },
};

export const messageMethods = {
  sync: { reply: send, matches: { words: string, options: options(searchOptions) } },
  async: {
    until: { state: oneOf(['stored', 'accepted', 'delivered', 'read']) },
    edit: { text: string, options: options({ linkPreview: nullable(linkPreview) }) },
    revise: { text: string, options: options({ linkPreview: nullable(linkPreview) }) },
    withdraw: {},
    delete: {},
    react: { emoji: string },
    pin: {},
    unpin: {},
    vote: { '...options': array(uint32) },
    hide: {},
    star: {},
    unstar: {},
    receipts: {},
  },
};

export const fileMethods = {
  sync: { stream: { progress: optional(callback) } },
  async: { url: { options: options({ downloadName: string }) }, bytes: { progress: optional(callback) } },
};
