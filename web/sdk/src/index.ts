// @chasqui/client: an account of a Chasqui server, in Node.js, browsers and React Native. See docs/reference/sdk.md.
export { Account } from './account.js';
export type { AccountEvents } from './account_events.js';
export type { Action, PendingAction, Refusal } from './chat/actions.js';
export type { GroupIntent } from './groups/group_intent.js';
export type { ResetPasswordOptions, ServerSettings } from './accounts/anonymous_api.js';
export type { FileDetails, FileToSend } from './files/attach.js';
export { Call, type CallState } from './calls/call.js';
export type { CallOutcome } from './calls/call_outcome.js';
export type { ChatSettings, MuteOptions } from './chat/chat_controls.js';
export type { ChatList, ChatListOptions, ChatListSnapshot } from './chat/chat_list.js';
export type { Contact, Content, Place, Poll } from './chat/contents.js';
export { Conversation } from './chat/conversation.js';
export { useCore } from './core_module.js';
export type { EmbeddedLoginOptions, TokenProvider } from './identity/embedded.js';
export { ChasquiError, type ErrorCode, type ErrorReason, type ListedDevice } from './base/error.js';
export type { ExportOptions } from './accounts/export.js';
export type { Fact, Facts } from './accounts/facts.js';
export type { FindPeopleOptions, FoundPeople } from './people/find_people.js';
export { folded, matchRanges, type MatchRange } from './base/folded.js';
export type { Grant, Issuer } from './accounts/grants.js';
export { Group, type LinkOptions } from './groups/group.js';
export type { ChangeDetails } from './groups/group_change.js';
export type {
  GroupAction,
  GroupInfo,
  GroupInvitation,
  GroupLink,
  GroupPreview,
  Permissions,
  Role,
} from './groups/group_info.js';
export { parseGroupLink } from './groups/group_link.js';
export type { HistoryOptions } from './chat/history.js';
export type { AccountDetails, DirectoryPage, HttpApi, RelayServer, TotpSetup } from './net/http_api.js';
export type { CallOptions } from './net/http_request.js';
export type { LinkPreview } from './previews/link_preview.js';
export type { DeviceLink, DeviceOptions, LoginOptions, RegisterOptions, StoreOptions } from './accounts/login.js';
export { Message, type MessageState, type Reach, type SendOptions } from './chat/message.js';
export type { StrippedFile } from './files/metadata.js';
export type { ChatFacts, EndCause, OwnDevice } from './device/news.js';
export type { Person, Profile } from './people/person.js';
export type { Privacy, PrivacySettings } from './accounts/privacy.js';
export {
  isQuietAt,
  type DoNotDisturbOptions,
  type QuietHours,
  type QuietPeriod,
  type QuietSettings,
  type Weekday,
} from './push/quiet.js';
export type { SearchOptions, SearchPage } from './search/message_search.js';
export type { Setting } from './accounts/setting.js';
export type { RequestBody, ResponseKind, ResponseOf } from './device/requests.js';
export { SharedFile } from './files/shared_file.js';
export type {
  IdentityLinkAttempt,
  IdentityLinkCallback,
  IdentityLinkOptions,
  SsoAttempt,
  SsoLoginOptions,
} from './identity/sso.js';
export type { StreamEvent } from './bots/streams.js';
export { stripMetadata } from './files/strip_files.js';
export type { Timeline, TimelineOptions, TimelineSnapshot } from './chat/timeline.js';
