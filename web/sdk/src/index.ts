// @chasqui/client: an account of a Chasqui server, in Node and in pages. docs/reference/sdk.md shows how.
export { Account, type SearchOptions, type SearchPage } from './account.js';
export type { AccountEvents } from './account_events.js';
export type { Action, PendingAction, Refusal } from './actions.js';
export type { GroupIntent } from './group_intent.js';
export type { ResetPasswordOptions, ServerSettings } from './anonymous_api.js';
export type { FileDetails, FileToSend } from './attach.js';
export { Call, type CallState } from './call.js';
export type { CallOutcome } from './call_outcome.js';
export type { ChatSettings, MuteOptions } from './chat_controls.js';
export type { Contact, Content, Place, Poll } from './contents.js';
export { Conversation } from './conversation.js';
export { useCore } from './core_module.js';
export type { EmbeddedLoginOptions } from './embedded.js';
export { ChasquiError, type ErrorCode, type ErrorReason, type ListedDevice } from './error.js';
export type { ExportOptions } from './export.js';
export type { Fact, Facts } from './facts.js';
export type { FindPeopleOptions, FoundPeople } from './find_people.js';
export { folded, matchRanges, type MatchRange } from './folded.js';
export type { Grant, Issuer } from './grants.js';
export { Group, type LinkOptions } from './group.js';
export type { ChangeDetails } from './group_change.js';
export type {
  GroupAction,
  GroupInfo,
  GroupInvitation,
  GroupLink,
  GroupPreview,
  Permissions,
  Role,
} from './group_info.js';
export { parseGroupLink } from './group_link.js';
export type { HistoryOptions } from './history.js';
export type { AccountDetails, DirectoryPage, HttpApi, RelayServer, TotpSetup } from './http_api.js';
export type { CallOptions } from './http_request.js';
export type { LinkPreview } from './link_preview.js';
export type { DeviceLink, DeviceOptions, LoginOptions, RegisterOptions } from './login.js';
export { Message, type MessageState, type Reach, type SendOptions } from './message.js';
export type { StrippedFile } from './metadata.js';
export type { ChatFacts, EndCause, OwnDevice } from './news.js';
export type { Person, Profile } from './person.js';
export type { Privacy, PrivacySettings } from './privacy.js';
export {
  isQuietAt,
  type DoNotDisturbOptions,
  type QuietHours,
  type QuietPeriod,
  type QuietSettings,
  type Weekday,
} from './quiet.js';
export type { RequestBody, ResponseKind, ResponseOf } from './requests.js';
export { SharedFile } from './shared_file.js';
export type {
  IdentityLinkAttempt,
  IdentityLinkCallback,
  IdentityLinkOptions,
  SsoAttempt,
  SsoLoginOptions,
} from './sso.js';
export type { StreamEvent } from './streams.js';
export { stripMetadata } from './strip_files.js';
