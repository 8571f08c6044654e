// @chasqui/client: an account of a Chasqui server, in Node and in pages. docs/reference/sdk.md shows how.
export { Account } from './account.js';
export type { AccountEvents } from './account_events.js';
export type { FileDetails, FileToSend } from './attach.js';
export type { Contact, Content, Place, Poll } from './contents.js';
export { Conversation } from './conversation.js';
export { useCore } from './core_module.js';
export { ChasquiError, type ErrorCode, type ListedDevice } from './error.js';
export type { ExportOptions } from './export.js';
export { folded, matchRanges, type MatchRange } from './folded.js';
export { Group, type GroupInfo, type LinkOptions, type Permissions, type Role } from './group.js';
export type { HistoryOptions } from './history.js';
export type { LoginOptions, RegisterOptions } from './login.js';
export { Message, type MessageState, type Reach, type SendOptions } from './message.js';
export type { EndCause, OwnDevice } from './news.js';
export type { Person } from './person.js';
export type { Privacy, PrivacySettings } from './privacy.js';
export type { RequestBody, ResponseKind, ResponseOf } from './requests.js';
export { SharedFile } from './shared_file.js';
