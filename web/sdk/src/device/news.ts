// What the holder of an account (device.ts) and those who use it (account.ts) say to each other: plain data, since they
// may live in different tabs. Conversations go by 32 hexadecimal digits.
import type { MessageInitShape } from '@bufbuild/protobuf';

import type { ErrorCode, PlainError } from '../base/error.js';
import type {
  CallCommandSchema,
  CallUpdate,
  ChangeChat,
  Event,
  Gate,
  GroupDescription,
  HistoryPage,
  MarksPage,
  PrivacySet,
  ReceiptsOf,
  SetPrivacy,
} from '../gen/proto/client_pb.js';
import type { Gap } from '../chat/gaps.js';
import type { GroupIntent } from '../groups/group_intent.js';
import type { HttpRequest } from '../net/http_request.js';
import type { Person } from '../people/person.js';
import type { QuietSettings } from '../push/quiet.js';
import type { Setting } from '../accounts/setting.js';
import type { RequestBody, ResponseBody } from './requests.js';

export interface Place {
  conversation: string;
  outboxSeq: number; // what send() of the core returned: counts per conversation
}

export interface Sent extends Place {
  key: string; // whoever sent it drew it
  amends?: number; // the outboxSeq of the unsent message that it edits or deletes
  isUnstored?: boolean; // It has a number, but is not on disk yet, so it is lost if the device's tab closes now.
  payload: Uint8Array;
}

/**
 * Why an account stopped working on this device. Only `revoked` justifies erasing its data.
 * - `revoked`: The cluster logged the device out.
 * - `unknown-device`: The server has no record of the device, for example after a restore.
 * - `expired`: The login is older than the server allows. A guest also gets this cause if its application's token has
 *   ended, and instead of `unknown-device`.
 * - `totp-setup`: The server requires two-factor authentication, which the account lacks. Pending calls reject with
 *   `PERMISSION_DENIED` and the `reason` `TOTP_SETUP_REQUIRED`. If only administrators need it, the account does not
 *   end, and only calls to `/v1/admin/` fail with that `reason`.
 * - `replaced`: Another client connected with a copy of the store.
 * - `storage`: The store is full (`RESOURCE_EXHAUSTED`) or cannot be written.
 */
export type EndCause = 'revoked' | 'unknown-device' | 'expired' | 'totp-setup' | 'replaced' | 'storage' | 'other';
export interface Ended {
  reason: string;
  code: ErrorCode;
  cause: EndCause;
}

// A message whose content was removed from the archive.
export interface Erasure {
  conversation: string;
  seq: number;
  fileIds: string[];
}

// The restored server lacks the events of a conversation above `lastNumber`.
export interface Restore {
  conversation: string;
  lastNumber: number;
  lostCount: number;
  generation: number; // increases with each entry of the log (restore_log.ts)
  isHandled: boolean; // by a `restored` listener
}
// An event's number as of a generation of the restore log. Tabs that run an older version pass no generation.
export interface Position {
  conversation: string;
  seq: number;
  generation?: number;
}

// See fact_store.ts. `error` belongs to the last read, and is not stored.
export interface FactState {
  key: string;
  value?: unknown;
  error?: PlainError;
}
export interface ChatFacts {
  /** New messages disappear after this time, unless it is 0. */
  timerSeconds: number;
  /** Message numbers, oldest pin first. They can include a message that is hidden or has just expired. */
  pins: number[];
  /** The values include the events up to this number. */
  asOf: number;
}
export interface Wanted {
  key: string;
  ageMsMax: number;
}

// See Refusal in actions.ts.
export interface StoredRefusal {
  change?: GroupIntent;
  id: string;
  action: string;
  conversation?: string | undefined;
  number?: number | undefined;
  timeMs: number;
  error: PlainError;
}

// See ChatSettings in client.proto.
export interface StoredChatSettings {
  mutedUntilMs: number;
  allowsMentions: boolean;
  isArchived: boolean;
  isPinned: boolean;
  isMarkedUnread: boolean;
  deletedSeq: number;
  starred: number[];
  joinRequest?: bigint;
}
export type ChatChange = Partial<Omit<ChangeChat, '$typeName' | '$unknown' | 'conversation' | 'ifHides'>>;

// What the device has stored about a group (group_store.ts).
export interface StoredGroup {
  description?: string; // a GroupDescription, in hexadecimal
  isRefused?: boolean; // The server does not describe the group to this user.
  invitation?: { title: string; by: string };
  links?: Record<string, string>; // those that this device has created, by their IDs
}

export type News =
  | { kind: 'connection'; isOnline: boolean; isSynced: boolean; trouble: string; isWebSocketBlocked?: boolean }
  | { kind: 'event'; conversation: string; event: Event }
  | ({ kind: 'sent' } & Sent)
  | ({ kind: 'replaced'; payload: Uint8Array } & Place)
  // `payload` has the hashes of its files.
  | ({ kind: 'accepted'; seq: number; timeMs: number; payload?: Uint8Array; recipientIsSuspended?: boolean } & Place)
  | ({ kind: 'refused'; code: ErrorCode; reason: string; recipientIsDeleted?: boolean; isConfined?: boolean } & Place)
  | { kind: 'expires'; conversation: string; seq: number; timeMs: number } // what this device has sent
  | { kind: 'marks'; conversation: string; user: bigint; deliveredSeq: number; readSeq: number }
  | { kind: 'passive'; conversation: string; users: bigint[] }
  | { kind: 'counts'; conversation: string; seq: number; delivered: number; read: number; of: number }
  | { kind: 'unread'; conversation: string; unread: number; mentions: number }
  | { kind: 'presence'; user: bigint; isOnline: boolean; lastSeenMs: number }
  | { kind: 'typing'; conversation: string; user: bigint; isOver: boolean }
  | { kind: 'stream'; conversation: string; user: bigint; text: string; afterSeq: number; isOver: boolean }
  | { kind: 'gate'; conversation: string; gate: Gate; isInvitation: boolean }
  | { kind: 'call'; update: CallUpdate }
  | { kind: 'hidden'; conversation: string }
  | { kind: 'skipped'; conversation: string; gaps: Gap[] } // The events above the last gap follow.
  // `last` is set if it is now the conversation's last stored message.
  | { kind: 'backfilled'; conversation: string; gaps: Gap[]; remarks: Event[]; last: Event | undefined }
  | { kind: 'titled'; conversation: string; title: string } // from a skipped event
  | { kind: 'quiet'; quiet: QuietSettings }
  | { kind: 'settings'; settings: Setting[] } // all of them
  | { kind: 'clock'; serverAheadMs: number } // the server's time minus this device's
  | { kind: 'fact'; fact: FactState }
  | { kind: 'refusals'; refusals: StoredRefusal[] }
  // `requesters` are new. With `isBacklog`, they have asked before this connection.
  | { kind: 'group'; conversation: string; group: StoredGroup | undefined; requesters: string[]; isBacklog?: boolean }
  | { kind: 'ownChange'; conversation: string; event: Event } // The server has added to what this device has sent.
  | {
      kind: 'chat';
      conversation: string;
      settings: StoredChatSettings | undefined;
      isConfirmed: boolean;
      refusal: { action: string; code: ErrorCode; reason: string; id?: string } | undefined;
    }
  | ({ kind: 'progress'; place: number; doneBytes: number; ofBytes: number } & Place)
  | { kind: 'moved' } // another tab holds the account from now on: look at its overview
  | { kind: 'restored'; restore: Restore }
  | { kind: 'synced'; conversations: ConversationState[] } // without the archive's fields
  | { kind: 'erased'; erasures: Erasure[] }
  | { kind: 'retention'; beforeMs: number } // The server's retention period erases the older messages here too.
  | ({ kind: 'ended' } & Ended);

// What a page keeps of a conversation beside its messages (archive.ts).
export interface KeptConversation {
  conversation: string;
  lastSeq?: number;
  lastEventSeq?: number; // also counts edits and reactions
  last?: Uint8Array[]; // the last message, and its last edit; empty if they must be read from the archive
  lastExpires?: number; // ms
  erasedUpTo?: number; // The retention period has erased the messages up to this one.
  hidden?: number[]; // as in ConversationState
  gaps?: Gap[];
  accepted?: Uint8Array[]; // own messages that the server has accepted, until their events arrive
  backfilledBytes?: number; // counts towards the budget for history
  title?: string; // of a group
  picture?: string; // likewise: its hash; "": none
  marks?: { user: bigint; deliveredSeq: number; readSeq: number }[];
}
// Below `before`, or above `after`.
export interface Stretch {
  conversation: string;
  before: number | undefined;
  after: number | undefined;
  limit: number;
  isReceived?: boolean; // The device has this range, even if it is still syncing.
  needsRemarks?: boolean; // The device asks the server even without `recentFirst`, instead of returning undefined.
  omitsReactions?: boolean; // The server need not be scanned for reactions, votes and the steps of calls.
}
export interface SearchQuery {
  words: string;
  conversation: string | undefined;
  limit: number;
  before: number | undefined;
  has: 'media' | 'files' | 'links' | 'mentions' | 'calls' | undefined;
  from?: string | undefined; // a user ID
  sinceMs?: number | undefined;
  untilMs?: number | undefined;
  isLocal?: boolean | undefined; // The server is not asked.
  cursor?: string | undefined;
}
export interface KeptEvents {
  messages: Event[]; // and changes of a group, ascending
  remarks: Event[]; // edits, reactions, ... about them
  isPartial?: boolean; // The device is offline, and the page ends at messages that it does not have.
}

export interface ConversationState {
  conversation: string;
  taken: number;
  unread: number;
  mentions: number;
  gate: Gate;
  isInvitation: boolean;
  wasInvitation?: boolean; // The invitation was accepted or has ended, since the account was opened.
  hidden: number[]; // first, last, first, last, ...
  settings?: StoredChatSettings | undefined;
  lastSeq?: number; // of the last message or group change; without an archive, of the last event of any kind
  // As far as it is kept here.
  title?: string | undefined;
  picture?: string | undefined;
  group?: StoredGroup | undefined;
  gaps?: Gap[];
  last?: Event[];
  marks?: KeptConversation['marks'];
}

// What somebody shows of themselves.
export interface Shown extends Omit<Person, 'id'> {
  picture: Uint8Array; // JPEG, PNG or WebP; empty: none, or not asked for
}

export interface Overview {
  user: string;
  application?: string; // see Login
  device: number;
  handle: string;
  servers: string[];
  isOnline: boolean;
  isSynced: boolean;
  trouble: string;
  isWebSocketBlocked?: boolean; // absent if the tab that holds the store runs an older version
  name?: string; // the user's display name
  skipsHistory?: boolean | undefined;
  ended?: Ended | undefined;
  restores?: Restore[];
  quiet?: QuietSettings;
  settings?: Setting[];
  serverAheadMs?: number;
  refusals?: StoredRefusal[];
  conversations: ConversationState[];
  sending: Sent[]; // without an answer, also from earlier lives
}

export interface Found {
  conversation: string;
  events: Event[]; // the message, and its last edit
}

export interface SearchResult {
  found: Found[];
  isComplete: boolean;
}

// A message that is forwarded.
export interface Original {
  conversation: string;
  seq: number;
}

export interface Attached {
  file: Blob | string;
  name: string;
  type: string;
  width: number;
  height: number;
  durationMs: number;
  preview: Uint8Array;
  rendition?: Blob | undefined;
}

/** A device that is logged in to the account, or an unused device link. */
export interface OwnDevice {
  number: number;
  name: string;
  /** When the device logged in. */
  since: Date;
  /** Rounded down to the hour. */
  lastSeen: Date;
  /** The network of its last connection, such as `192.0.2.0/24`, or `''` if that is unknown. */
  network: string;
  isOnline: boolean;
  isThis: boolean;
  /** Present only for an unused device link. */
  linkExpires?: Date;
  /** The number of the device link with which it logged in. */
  fromLink?: number;
}

// What can be asked of the holder.
export interface Operations {
  overview(): Promise<Overview>;
  // The same key twice is one message. `handles`: of explicit mentions, as typed. `original`: its files are those of
  // that message.
  send(message: {
    conversation: string;
    key: string;
    payload: Uint8Array;
    handles: string[];
    files: Attached[];
    original?: Original | undefined;
    amends?: number; // The payload edits or deletes this unsent message. A local change returns that message's place.
    generation?: number;
  }): Promise<Place>;
  // Returns the place of a recent message once it is on disk, or nothing if this device has no record of the key.
  storedPlace(key: string): Promise<Place | undefined>;
  giveUp(message: Place): Promise<boolean>;
  shown(upTo: Position): Promise<void>;
  notShown(): Promise<{ conversation: string; event: Event }[]>;
  // The server time of this device's login. The first call waits for a connection.
  loginTimeMs(): Promise<number>;
  pendingErasures(): Promise<Erasure[]>;
  confirmErasure(erasure: Erasure): Promise<void>;
  confirmRestore(generation: number): Promise<void>;
  facts(): Promise<FactState[]>;
  readFact(key: string): Promise<unknown>;
  revalidate(wanted: Wanted[]): Promise<void>;
  addRefusal(refusal: StoredRefusal): Promise<void>;
  dismissRefusal(id: string): Promise<void>;
  markRead(upTo: Position): Promise<void>;
  hide(stretch: { conversation: string; first: number; last: number; generation?: number }): Promise<void>;
  changeChat(request: { conversation: string; change: ChatChange; generation?: number }): Promise<void>;
  // Covers all events that the core has, and at least those up to `seq`.
  clearChat(request: Position & { deletes: boolean }): Promise<void>;
  type(where: { conversation: string; isOver: boolean }): Promise<void>;
  call(command: MessageInitShape<typeof CallCommandSchema>): Promise<bigint>; // returns the ID of a call that it starts
  watch(users: bigint[]): Promise<void>;
  history(page: { conversation: string; afterSeq: number; limit: number; newest: boolean }): Promise<HistoryPage>;
  // undefined: the server knows more, or nothing is kept.
  kept(stretch: Stretch): Promise<KeptEvents | undefined>;
  // How far the user has read, if the device knows that.
  readMark(conversation: string): Promise<number | undefined>;
  findMessages(what: SearchQuery): Promise<SearchResult>;
  // The tabs of older versions call these two, and offer only them. The second supports `from` and `cursor`.
  search(what: SearchQuery): Promise<Found[]>;
  searchPage(what: SearchQuery): Promise<Found[]>;
  receipts(of: { conversation: string; seq: number }): Promise<ReceiptsOf>;
  marks(conversation: string): Promise<MarksPage>;
  describe(group: string): Promise<GroupDescription>;
  keepLink(link: { group: string; id: string; link: string }): Promise<void>;
  drawGroup(): Promise<string>;
  // Returns the resulting gate, unless the tab that holds the store runs an older version.
  setGate(towards: { conversation: string; user: bigint; gate: Gate }): Promise<Gate | undefined>;
  setPrivacy(set: Pick<SetPrivacy, 'presence' | 'adds' | 'profile' | 'readReceipts'>): Promise<PrivacySet>;
  user(handle: string): Promise<bigint>;
  knownUser(handle: string): Promise<bigint | undefined>; // makes no request
  meet(people: Person[]): Promise<void>;
  person(user: bigint): Promise<Omit<Person, 'id'>>;
  profile(user: bigint): Promise<Shown>;
  setProfile(set: { name?: string; picture?: Uint8Array }): Promise<void>;
  // A `handle` stands for that user's ID.
  setSetting(change: Omit<Setting, 'key'> & { key: string | { handle: string } }): Promise<void>;
  request(body: RequestBody): Promise<ResponseBody>;
  http(request: HttpRequest): Promise<unknown>;
  devices(): Promise<OwnDevice[]>;
  // All others are ended, if it says so.
  changePassword(to: { password: string; newPassword: string; endsOthers: boolean; totp?: string }): Promise<void>;
  nameDevice(to: { number: number; name: string }): Promise<void>;
  endDevice(number: number): Promise<void>;
  useServers(servers: string[]): Promise<void>;
  // `linkS` is the link's lifetime. In the result, it is 0 or absent if the server or the holder does not enforce it.
  addDevice(device: { name: string; linkS: number }): Promise<{ number: number; link: string; linkS?: number }>;
  // Names the device and replaces its secret. Resolves once the new secret is stored and in use.
  takeNewSecret(name: string): Promise<void>;
  // For good; a trial only tells whether the password is right.
  deleteAccount(by: { password: string; isTrial: boolean; totp?: string }): Promise<void>;
  // For what no message names: a group's picture. Returns its hash.
  bring(file: { conversation: string; file: Blob }): Promise<Uint8Array>;
  link(file: {
    conversation: string;
    seq: number;
    hash: Uint8Array;
    direct?: boolean;
    failedUrl?: string | undefined;
  }): Promise<string>;
  setSuspended(isSuspended: boolean): Promise<void>;
  checkConnection(): Promise<void>;
  logOut(): Promise<void>;
}
