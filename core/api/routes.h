// The route table of the HTTP API. Dispatch, authorization, JSON conversion and /v1/openapi.json are derived from it.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace google::protobuf {
class Message;
}

namespace chasqui::api {

// Who may call a route. Handlers check membership and roles in conversations.
enum class Access : std::uint8_t {
  Anonymous,
  Password,  // an account route: anyone, with a handle and a password in the body; see Route::is_account_route()
  AnyToken,
  Person,        // not a bot
  TotpSetup,     // a person, even one whom the server restricts until they have TOTP
  MessagesRead,  // this and the next three: a person, or a bot token with that scope
  MessagesWrite,
  Groups,
  Profiles,
  Embed,    // only a bot token with that scope
  Hook,     // the token of an incoming webhook, which is valid for no other route
  Scim,     // only a bot token with the scim scope
  Admin,    // an administrator, a bot token with the admin scope, or the local admin socket
  Operator  // only the local admin socket
};

// The columns: handler, method, path, access, request and response (proto/api.proto), status on success, summary.
#define CHASQUI_API_ROUTES(X)                                                                                          \
  X(send_message, "POST", "/v1/messages", MessagesWrite, SendRequest, Accepted, 201, "Send a message")                 \
  X(send_poll, "POST", "/v1/polls", MessagesWrite, PollRequest, Accepted, 201, "Send a poll")                          \
  X(list_conversations, "GET", "/v1/conversations", MessagesRead, ListConversationsRequest, ConversationPage, 200,     \
    "List your conversations, most recently changed first")                                                            \
  X(get_conversation, "GET", "/v1/conversations/{conversation}", MessagesRead, ConversationRequest, ConversationState, \
    200, "Get the pins and the timer of a conversation")                                                               \
  X(list_messages, "GET", "/v1/conversations/{conversation}/messages", MessagesRead, HistoryRequest, EventPage, 200,   \
    "Read the history of a conversation")                                                                              \
  X(get_message, "GET", "/v1/conversations/{conversation}/messages/{seq}", MessagesRead, MessageRequest, Event, 200,   \
    "Get a message")                                                                                                   \
  X(edit_message, "PATCH", "/v1/conversations/{conversation}/messages/{seq}", MessagesWrite, TextRequest, Accepted,    \
    200, "Edit your message")                                                                                          \
  X(delete_message, "DELETE", "/v1/conversations/{conversation}/messages/{seq}", MessagesWrite, MessageRequest,        \
    Accepted, 200, "Delete a message for everyone")                                                                    \
  X(set_reaction, "PUT", "/v1/conversations/{conversation}/messages/{seq}/reaction", MessagesWrite, ReactionRequest,   \
    Accepted, 200, "React to a message")                                                                               \
  X(delete_reaction, "DELETE", "/v1/conversations/{conversation}/messages/{seq}/reaction", MessagesWrite,              \
    MessageRequest, Accepted, 200, "Remove your reaction")                                                             \
  X(stream_text, "PUT", "/v1/conversations/{conversation}/stream", MessagesWrite, StreamRequest, Empty, 204,           \
    "Show that your bot is typing, or its answer so far, without storing it")                                          \
  X(cancel_stream, "DELETE", "/v1/conversations/{conversation}/stream", MessagesWrite, ConversationRequest, Empty,     \
    204, "Remove your bot's partial text without sending a message")                                                   \
  X(count_reactions, "GET", "/v1/conversations/{conversation}/messages/{seq}/reactions", MessagesRead, TallyRequest,   \
    Tally, 200, "Count the reactions to a message")                                                                    \
  X(set_vote, "PUT", "/v1/conversations/{conversation}/messages/{seq}/vote", MessagesWrite, VoteRequest, Accepted,     \
    200, "Vote in a poll")                                                                                             \
  X(delete_vote, "DELETE", "/v1/conversations/{conversation}/messages/{seq}/vote", MessagesWrite, MessageRequest,      \
    Accepted, 200, "Remove your vote")                                                                                 \
  X(count_votes, "GET", "/v1/conversations/{conversation}/messages/{seq}/votes", MessagesRead, TallyRequest, Tally,    \
    200, "Count the votes in a poll")                                                                                  \
  X(pin_message, "PUT", "/v1/conversations/{conversation}/messages/{seq}/pin", MessagesWrite, MessageRequest,          \
    Accepted, 200, "Pin a message for all members")                                                                    \
  X(unpin_message, "DELETE", "/v1/conversations/{conversation}/messages/{seq}/pin", MessagesWrite, MessageRequest,     \
    Accepted, 200, "Unpin a message")                                                                                  \
  X(get_receipts, "GET", "/v1/conversations/{conversation}/messages/{seq}/receipts", MessagesRead, MessageRequest,     \
    Receipts, 200, "See who has received and read a message")                                                          \
  X(set_timer, "PUT", "/v1/conversations/{conversation}/timer", MessagesWrite, TimerRequest, Accepted, 200,            \
    "Set the timer for disappearing messages")                                                                         \
  X(accept_chat, "POST", "/v1/conversations/{conversation}/accept", MessagesWrite, ConversationRequest, BlockState,    \
    200, "Accept a message request")                                                                                   \
  X(block_user, "PUT", "/v1/conversations/{conversation}/block", MessagesWrite, ConversationRequest, BlockState, 200,  \
    "Block the other member of a direct conversation")                                                                 \
  X(unblock_user, "DELETE", "/v1/conversations/{conversation}/block", MessagesWrite, ConversationRequest, BlockState,  \
    200, "End a block")                                                                                                \
  X(mark_read, "POST", "/v1/conversations/{conversation}/read", MessagesRead, MessageRequest, Empty, 204,              \
    "Mark a conversation as read up to a message")                                                                     \
  X(poll_events, "GET", "/v1/events", MessagesRead, PollEventsRequest, PolledEvents, 200,                              \
    "Wait for a bot's events, and confirm the earlier ones")                                                           \
  X(get_chat, "GET", "/v1/conversations/{conversation}/settings", MessagesRead, ConversationRequest, ChatSettings,     \
    200, "Get your settings of a chat")                                                                                \
  X(edit_chat, "PATCH", "/v1/conversations/{conversation}/settings", MessagesWrite, EditChatRequest, ChatSettings,     \
    200, "Mute, archive or pin a chat, or mark it as unread")                                                          \
  X(clear_chat, "POST", "/v1/conversations/{conversation}/clear", MessagesWrite, ConversationRequest, Empty, 204,      \
    "Delete all messages of a chat for yourself")                                                                      \
  X(delete_chat, "DELETE", "/v1/conversations/{conversation}", MessagesWrite, ConversationRequest, Empty, 204,         \
    "Clear a chat and remove it from your chat list")                                                                  \
  X(star_message, "PUT", "/v1/conversations/{conversation}/messages/{seq}/star", MessagesWrite, MessageRequest, Empty, \
    204, "Star a message")                                                                                             \
  X(unstar_message, "DELETE", "/v1/conversations/{conversation}/messages/{seq}/star", MessagesWrite, MessageRequest,   \
    Empty, 204, "Remove your star from a message")                                                                     \
  X(preview_link, "POST", "/v1/link-previews", MessagesWrite, LinkPreviewRequest, LinkPreview, 200,                    \
    "Fetch the title, description and image of a web page")                                                            \
  X(get_relay, "POST", "/v1/calls/relay", Person, Empty, RelayCredentials, 200,                                        \
    "Get credentials for the TURN relay of calls")                                                                     \
  X(post_hook, "POST", "/v1/hooks/{token}", Hook, HookRequest, Accepted, 200,                                          \
    "Post to an incoming webhook in Slack's format")                                                                   \
  X(create_group, "POST", "/v1/groups", Groups, CreateGroupRequest, Accepted, 201, "Create a group")                   \
  X(get_group, "GET", "/v1/groups/{conversation}", Groups, ConversationRequest, Group, 200,                            \
    "Get a group and its members")                                                                                     \
  X(edit_group, "PATCH", "/v1/groups/{conversation}", Groups, EditGroupRequest, Accepted, 200, "Edit a group")         \
  X(delete_group, "DELETE", "/v1/groups/{conversation}", Groups, ConversationRequest, Accepted, 200, "Delete a group") \
  X(join_group, "POST", "/v1/groups/{conversation}/join", Groups, JoinGroupRequest, Accepted, 200,                     \
    "Join a group by an invitation or an invite link")                                                                 \
  X(preview_group, "POST", "/v1/groups/{conversation}/preview", Groups, JoinGroupRequest, GroupPreview, 200,           \
    "Describe the group of an invitation or an invite link without joining it")                                        \
  X(decline_invitation, "POST", "/v1/groups/{conversation}/decline", Groups, ConversationRequest, Empty, 204,          \
    "Decline an invitation to a group")                                                                                \
  X(set_group_permissions, "PUT", "/v1/groups/{conversation}/permissions", Groups, SetPermissionsRequest, Accepted,    \
    200, "Set the permissions of a group")                                                                             \
  X(create_group_link, "POST", "/v1/groups/{conversation}/links", Groups, CreateGroupLinkRequest, GroupLink, 201,      \
    "Create an invite link")                                                                                           \
  X(revoke_group_link, "DELETE", "/v1/groups/{conversation}/links/{id}", Groups, GroupLinkRequest, Accepted, 200,      \
    "Revoke an invite link")                                                                                           \
  X(answer_join_request, "POST", "/v1/groups/{conversation}/join-requests/{user}", Groups, AnswerJoinRequest,          \
    Accepted, 200, "Admit or decline a user who has asked to join")                                                    \
  X(lift_ban, "DELETE", "/v1/groups/{conversation}/bans/{user}", Groups, LiftBanRequest, Accepted, 200, "Lift a ban")  \
  X(add_members, "POST", "/v1/groups/{conversation}/members", Groups, AddMembersRequest, Accepted, 200, "Add members") \
  X(set_member_role, "PATCH", "/v1/groups/{conversation}/members/{user}", Groups, SetRoleRequest, Accepted, 200,       \
    "Change a member's role")                                                                                          \
  X(remove_member, "DELETE", "/v1/groups/{conversation}/members/{user}", Groups, RemoveMemberRequest, Accepted, 200,   \
    "Remove a member, withdraw an invitation, or leave the group")                                                     \
  X(get_me, "GET", "/v1/me", AnyToken, Empty, Account, 200, "Get your account")                                        \
  X(log_out, "POST", "/v1/logout", AnyToken, Empty, Empty, 204, "Revoke the token of this request")                    \
  X(log_in_embedded, "POST", "/v1/embedded/logins", Embed, EmbeddedLoginRequest, EmbeddedLogin, 201,                   \
    "Create or find a user by your application's ID, and get a short-lived login")                                     \
  X(edit_profile, "PATCH", "/v1/me", Profiles, EditProfileRequest, Empty, 204, "Change your display name or picture")  \
  X(search_directory, "GET", "/v1/users", Profiles, SearchRequest, ProfilePage, 200, "Search the user directory")      \
  X(get_profile, "GET", "/v1/users/{user}", Profiles, UserRequest, Profile, 200, "Get a user's profile")               \
  X(begin_totp, "POST", "/v1/me/totp", TotpSetup, BeginTotpRequest, TotpSetup, 200, "Begin to set up TOTP")            \
  X(confirm_totp, "POST", "/v1/me/totp/confirm", TotpSetup, ConfirmTotpRequest, RecoveryCodes, 200, "Turn TOTP on")    \
  X(disable_totp, "POST", "/v1/me/totp/disable", Person, DisableTotpRequest, Empty, 204, "Turn TOTP off")              \
  X(begin_identity_link, "POST", "/v1/me/identity", Person, BeginIdentityLinkRequest, IdentityLink, 200,               \
    "Begin to link your single sign-on identity")                                                                      \
  X(confirm_identity_link, "POST", "/v1/me/identity/confirm", Person, ConfirmIdentityLinkRequest, Empty, 204,          \
    "Link the identity that has logged in at the provider")                                                            \
  X(unlink_own_identity, "POST", "/v1/me/identity/unlink", Person, UnlinkOwnIdentityRequest, Empty, 204,               \
    "Unlink your identity, and log out the other devices that used it")                                                \
  X(list_own_grants, "GET", "/v1/me/grants", Person, Empty, GrantPage, 200, "List the ways into your account")         \
  X(revoke_own_grant, "DELETE", "/v1/me/grants/{id}", Person, GrantRequest, Empty, 204,                                \
    "Revoke one of your devices, device links or push subscriptions, or a reset link")                                 \
  X(get_do_not_disturb, "GET", "/v1/me/do-not-disturb", Person, Empty, QuietStatus, 200,                               \
    "Get your do-not-disturb and quiet hours")                                                                         \
  X(set_do_not_disturb, "PUT", "/v1/me/do-not-disturb", Person, DoNotDisturbRequest, QuietStatus, 200,                 \
    "Stop notifications on all your devices")                                                                          \
  X(end_do_not_disturb, "DELETE", "/v1/me/do-not-disturb", Person, Empty, QuietStatus, 200, "Turn do-not-disturb off") \
  X(set_quiet_hours, "PUT", "/v1/me/quiet-hours", Person, QuietHoursRequest, QuietStatus, 200,                         \
    "Replace your weekly quiet hours")                                                                                 \
  X(delete_quiet_hours, "DELETE", "/v1/me/quiet-hours", Person, Empty, QuietStatus, 200, "Remove your quiet hours")    \
  X(get_push, "GET", "/v1/me/push", Person, Empty, PushStatus, 200, "Get the push key and this device's subscription") \
  X(set_push, "PUT", "/v1/me/push", Person, SetPushRequest, Empty, 204, "Subscribe this device to push notifications") \
  X(delete_push, "DELETE", "/v1/me/push", Person, Empty, Empty, 204, "Unsubscribe this device")                        \
  X(test_push, "POST", "/v1/me/push/test", Person, Empty, PushResult, 200, "Send a test notification to this device")  \
  X(create_report, "POST", "/v1/reports", Person, CreateReportRequest, Report, 201, "Report a message or a person")    \
  X(get_settings, "GET", "/v1/settings", Anonymous, Empty, ServerSettings, 200, "Get the ways to register and log in") \
  X(sign_up, "POST", "/v1/accounts", Password, RegisterRequest, Login, 201, "Register an account")                     \
  X(log_in, "POST", "/v1/login", Password, LoginRequest, Login, 200, "Log in with a password")                         \
  X(change_password, "POST", "/v1/password", Password, ChangePasswordRequest, Login, 200, "Change your password")      \
  X(delete_account, "POST", "/v1/deletion", Password, DeleteAccountRequest, Login, 200, "Delete your account")         \
  X(reset_password, "POST", "/v1/password-reset", Anonymous, ResetPasswordRequest, User, 200,                          \
    "Set a password with a reset link")                                                                                \
  X(start_sso, "POST", "/v1/sso/start", Anonymous, SsoStartRequest, Redirect, 200,                                     \
    "Get the identity provider's login URL")                                                                           \
  X(sso_callback, "GET", "/v1/sso/callback", Anonymous, SsoCallbackRequest, Redirect, 303,                             \
    "Return from the identity provider")                                                                               \
  X(sso_login, "POST", "/v1/sso/login", Anonymous, SsoLoginRequest, Login, 200, "Log in with an authorization code")   \
  X(list_scim_users, "GET", "/v1/scim/v2/Users", Scim, ScimListRequest, ScimUserPage, 200,                             \
    "List or find the users of this SCIM client")                                                                      \
  X(create_scim_user, "POST", "/v1/scim/v2/Users", Scim, ScimCreateRequest, ScimUser, 201, "Provision a user")         \
  X(get_scim_user, "GET", "/v1/scim/v2/Users/{id}", Scim, ScimIdRequest, ScimUser, 200, "Get a provisioned user")      \
  X(replace_scim_user, "PUT", "/v1/scim/v2/Users/{id}", Scim, ScimUpdateRequest, ScimUser, 200,                        \
    "Replace the attributes of a provisioned user")                                                                    \
  X(patch_scim_user, "PATCH", "/v1/scim/v2/Users/{id}", Scim, ScimUpdateRequest, ScimUser, 200,                        \
    "Change, deactivate or reactivate a provisioned user")                                                             \
  X(delete_scim_user, "DELETE", "/v1/scim/v2/Users/{id}", Scim, ScimIdRequest, Empty, 204,                             \
    "Suspend a provisioned user, and hide the account from this SCIM client")                                          \
  X(get_scim_features, "GET", "/v1/scim/v2/ServiceProviderConfig", Scim, Empty, JsonObject, 200,                       \
    "Get the supported features of SCIM")                                                                              \
  X(list_scim_types, "GET", "/v1/scim/v2/ResourceTypes", Scim, Empty, JsonObject, 200, "List the SCIM resource types") \
  X(get_scim_type, "GET", "/v1/scim/v2/ResourceTypes/{id}", Scim, ScimIdRequest, JsonObject, 200,                      \
    "Get a SCIM resource type")                                                                                        \
  X(list_scim_schemas, "GET", "/v1/scim/v2/Schemas", Scim, Empty, JsonObject, 200, "List the SCIM schemas")            \
  X(get_scim_schema, "GET", "/v1/scim/v2/Schemas/{id}", Scim, ScimIdRequest, JsonObject, 200, "Get a SCIM schema")     \
  X(list_users, "GET", "/v1/admin/users", Admin, ListUsersRequest, AccountPage, 200, "List or find users and bots")    \
  X(create_user, "POST", "/v1/admin/users", Admin, CreateUserRequest, CreatedUser, 201, "Create a user")               \
  X(get_user, "GET", "/v1/admin/users/{user}", Admin, UserRequest, Account, 200, "Get a user or bot with its devices") \
  X(delete_user, "DELETE", "/v1/admin/users/{user}", Admin, UserRequest, Empty, 204, "Delete a user or bot")           \
  X(suspend_user, "POST", "/v1/admin/users/{user}/suspend", Admin, SuspendRequest, Empty, 204,                         \
    "Suspend a user or bot, and revoke all of its tokens")                                                             \
  X(restore_user, "POST", "/v1/admin/users/{user}/restore", Admin, UserRequest, Empty, 204, "End a suspension")        \
  X(set_admin, "PUT", "/v1/admin/users/{user}/role", Admin, SetAdminRequest, Empty, 204,                               \
    "Grant or revoke the administrator role")                                                                          \
  X(set_user_name, "PUT", "/v1/admin/users/{user}/name", Admin, SetUserNameRequest, Empty, 204,                        \
    "Correct a display name")                                                                                          \
  X(issue_reset, "POST", "/v1/admin/users/{user}/password-reset", Admin, UserRequest, Link, 201,                       \
    "Issue a single-use password reset link")                                                                          \
  X(link_identity, "PUT", "/v1/admin/users/{user}/identity", Admin, LinkIdentityRequest, Empty, 204,                   \
    "Link an account to a single sign-on identity")                                                                    \
  X(unlink_identity, "DELETE", "/v1/admin/users/{user}/identity", Admin, UserRequest, Empty, 204,                      \
    "Unlink an account from single sign-on, and revoke its devices")                                                   \
  X(assign_scim, "PUT", "/v1/admin/users/{user}/scim", Admin, AssignScimRequest, Empty, 204,                           \
    "Let a SCIM client manage an existing account")                                                                    \
  X(unassign_scim, "DELETE", "/v1/admin/users/{user}/scim", Admin, UserRequest, Empty, 204,                            \
    "Take an account away from its SCIM client")                                                                       \
  X(remove_totp, "DELETE", "/v1/admin/users/{user}/totp", Operator, UserRequest, Empty, 204, "Remove a user's TOTP")   \
  X(revoke_device, "DELETE", "/v1/admin/users/{user}/devices/{device}", Admin, DeviceRequest, Empty, 204,              \
    "Revoke a device, a bot token or an incoming webhook")                                                             \
  X(list_managed_groups, "GET", "/v1/admin/groups", Admin, ListGroupsRequest, ManagedGroupPage, 200,                   \
    "List all groups")                                                                                                 \
  X(get_managed_group, "GET", "/v1/admin/groups/{conversation}", Admin, ManagedGroupRequest, ManagedGroup, 200,        \
    "Get any group and its members")                                                                                   \
  X(add_managed_members, "POST", "/v1/admin/groups/{conversation}/members", Admin, AddMembersRequest, Empty, 204,      \
    "Add members to any group, regardless of their privacy settings")                                                  \
  X(remove_managed_member, "DELETE", "/v1/admin/groups/{conversation}/members/{user}", Admin, ManagedMemberRequest,    \
    Empty, 204, "Remove a member from any group, or withdraw an invitation")                                           \
  X(set_group_owner, "PUT", "/v1/admin/groups/{conversation}/owner", Admin, ManagedMemberRequest, Empty, 204,          \
    "Make a member the owner of a group")                                                                              \
  X(set_default_group, "PUT", "/v1/admin/groups/{conversation}/default", Admin, ManagedGroupRequest, Empty, 204,       \
    "Add every new account to a group")                                                                                \
  X(unset_default_group, "DELETE", "/v1/admin/groups/{conversation}/default", Admin, ManagedGroupRequest, Empty, 204,  \
    "Stop adding new accounts to a group")                                                                             \
  X(set_group_claim, "PUT", "/v1/admin/groups/{conversation}/claim", Admin, GroupClaimRequest, Empty, 204,             \
    "Let a group's members follow a claim of the identity provider")                                                   \
  X(unset_group_claim, "DELETE", "/v1/admin/groups/{conversation}/claim", Admin, ManagedGroupRequest, Empty, 204,      \
    "Stop following a claim, and keep the members")                                                                    \
  X(list_invitations, "GET", "/v1/admin/invitations", Admin, PageRequest, InvitationPage, 200, "List invitations")     \
  X(create_invitation, "POST", "/v1/admin/invitations", Admin, CreateInvitationRequest, Invitation, 201,               \
    "Create an invitation")                                                                                            \
  X(revoke_invitation, "DELETE", "/v1/admin/invitations/{id}", Admin, IdRequest, Empty, 204, "Revoke an invitation")   \
  X(list_grants, "GET", "/v1/admin/grants", Admin, ListGrantsRequest, GrantPage, 200,                                  \
    "List the grants of an account or an issuer, or else those of all bots and all invitations")                       \
  X(keep_grant, "POST", "/v1/admin/grants/{id}/keep", Admin, GrantRequest, Grant, 200,                                 \
    "Make a grant depend on you instead of its issuer")                                                                \
  X(revoke_grant, "DELETE", "/v1/admin/grants/{id}", Admin, GrantRequest, Empty, 204, "Revoke a grant")                \
  X(create_bot, "POST", "/v1/admin/bots", Admin, CreateBotRequest, Account, 201, "Create a bot")                       \
  X(create_token, "POST", "/v1/admin/bots/{user}/tokens", Admin, CreateTokenRequest, Token, 201, "Create a bot token") \
  X(create_hook, "POST", "/v1/admin/bots/{user}/hooks", Admin, CreateHookRequest, Token, 201,                          \
    "Create an incoming webhook")                                                                                      \
  X(set_webhook, "PUT", "/v1/admin/bots/{user}/webhook", Admin, SetWebhookRequest, Webhook, 200,                       \
    "Set a bot's outgoing webhook")                                                                                    \
  X(delete_webhook, "DELETE", "/v1/admin/bots/{user}/webhook", Admin, UserRequest, Empty, 204,                         \
    "Remove a bot's outgoing webhook")                                                                                 \
  X(list_backlog, "GET", "/v1/admin/bots/{user}/backlog", Admin, BacklogRequest, BacklogPage, 200,                     \
    "List the conversations whose events a bot has yet to receive")                                                    \
  X(retry_event, "POST", "/v1/admin/bots/{user}/backlog/{conversation}/retry", Admin, RetryEventRequest, Empty, 204,   \
    "Try now to deliver a conversation's first waiting event")                                                         \
  X(skip_events, "POST", "/v1/admin/bots/{user}/backlog/{conversation}/skip", Admin, SkipEventsRequest, Empty, 204,    \
    "Discard a conversation's waiting events up to one of them")                                                       \
  X(list_reports, "GET", "/v1/admin/reports", Admin, ListReportsRequest, ReportPage, 200,                              \
    "List reports, newest first")                                                                                      \
  X(open_report_files, "POST", "/v1/admin/reports/{id}/file-access", Admin, IdRequest, Empty, 204,                     \
    "Allow yourself to download a reported message's files for ten minutes")                                           \
  X(resolve_report, "POST", "/v1/admin/reports/{id}/resolve", Admin, ResolveReportRequest, Empty, 204,                 \
    "Resolve a report")                                                                                                \
  X(get_retention, "GET", "/v1/admin/retention", Admin, Empty, Retention, 200, "Get the retention period")             \
  X(set_retention, "PUT", "/v1/admin/retention", Admin, Retention, Retention, 200, "Set the retention period")         \
  X(preview_retention, "GET", "/v1/admin/retention/preview", Admin, RetentionPreviewRequest, RetentionPreview, 200,    \
    "Count what a retention period would erase")                                                                       \
  X(list_audit, "GET", "/v1/admin/audit", Admin, ListAuditRequest, AuditPage, 200, "Read the audit log, newest first") \
  X(get_health, "GET", "/v1/admin/health", Admin, Empty, Health, 200, "Get the health of the cluster")

// The cluster operations, with the same columns and the messages of proto/cluster_api.proto. They must work while the
// cluster does not, so the process serves them outside the core (runtime/operations/cluster_admin.h). That is possible
// only for the admin socket, which needs no token. Over HTTP, the core refuses them like any other route of the
// operator.
#define CHASQUI_CLUSTER_ROUTES(X)                                                                                  \
  X(get_cluster, "GET", "/v1/admin/cluster", Operator, Empty, ClusterStatus, 200, "Get the status of the cluster") \
  X(invite_node, "POST", "/v1/admin/cluster/invitations", Operator, InviteNodeRequest, NodeInvitation, 201,        \
    "Create a join token for a new node")                                                                          \
  X(drain_node, "POST", "/v1/admin/cluster/nodes/{node}/drain", Operator, NodeRequest, NodeChange, 200,            \
    "Move all shards off a node")                                                                                  \
  X(undrain_node, "POST", "/v1/admin/cluster/nodes/{node}/undrain", Operator, NodeRequest, NodeChange, 200,        \
    "Let a drained node hold shards again")                                                                        \
  X(remove_node, "POST", "/v1/admin/cluster/nodes/{node}/remove", Operator, NodeRequest, NodeChange, 200,          \
    "Permanently remove a drained node")                                                                           \
  X(replace_node, "POST", "/v1/admin/cluster/nodes/{node}/replace", Operator, NodeRequest, NodeReplacement, 200,   \
    "Accept the new, empty stores of a node that has lost its data")                                               \
  X(move_shard, "POST", "/v1/admin/cluster/shards/{shard}/move", Operator, MoveShardRequest, NodeChange, 200,      \
    "Move a replica to another node")                                                                              \
  X(add_cell, "POST", "/v1/admin/cluster/cells", Operator, AddCellRequest, CellChange, 201, "Add a cell")          \
  X(close_cell, "POST", "/v1/admin/cluster/cells/{cell}/close", Operator, CellRequest, CellChange, 200,            \
    "Stop giving a cell new accounts")                                                                             \
  X(open_cell, "POST", "/v1/admin/cluster/cells/{cell}/open", Operator, CellRequest, CellChange, 200,              \
    "Let a closed cell get new accounts again")                                                                    \
  X(upgrade_cluster, "POST", "/v1/admin/cluster/upgrade", Operator, DryRunRequest, ClusterUpgrade, 200,            \
    "Finalize an upgrade by raising the feature level")                                                            \
  X(rescue_map, "POST", "/v1/admin/cluster/rescue", Operator, DryRunRequest, MapRescue, 200,                       \
    "Recreate a cluster map that has lost its majority")                                                           \
  X(start_verification, "POST", "/v1/admin/cluster/verification", Operator, Empty, ClusterVerification, 200,       \
    "Start to verify all shards and stores, unless a verification is running")                                     \
  X(get_verification, "GET", "/v1/admin/cluster/verification", Operator, Empty, ClusterVerification, 200,          \
    "Get the progress of this node's latest verification")                                                         \
  X(get_stats, "GET", "/v1/admin/node/stats", Operator, Empty, JsonObject, 200, "Get this node's statistics")      \
  X(confirm_clock, "POST", "/v1/admin/node/confirm-clock", Operator, Empty, ClockConfirmation, 200,                \
    "Confirm that this node's clock is right")                                                                     \
  X(get_backup_info, "GET", "/v1/admin/node/backup", Operator, Empty, NodeBackup, 200,                             \
    "Get this node's backup settings and progress")                                                                \
  X(create_checkpoints, "POST", "/v1/admin/node/checkpoints", Operator, Empty, NodeBackup, 201,                    \
    "Create a checkpoint of each of this node's stores for a backup")

enum class Operation : std::uint8_t {
#define CHASQUI_API_ROUTE(name, ...) name,
  CHASQUI_API_ROUTES(CHASQUI_API_ROUTE) CHASQUI_CLUSTER_ROUTES(CHASQUI_API_ROUTE)
#undef CHASQUI_API_ROUTE
};

struct Route {
  Operation operation;
  std::string_view name;
  std::string_view method;
  std::string_view path;
  Access access;
  const google::protobuf::Message* request;  // prototypes
  const google::protobuf::Message* response;
  unsigned status;
  std::string_view summary;

  // Whether the route appends an event to a conversation. These routes honour Idempotency-Key.
  [[nodiscard]] bool appends_event() const;
  [[nodiscard]] bool needs_token() const { return access != Access::Anonymous && access != Access::Password; }
  // These routes are older than the table, and their released clients rely on other conventions: unknown members, the
  // query and Idempotency-Key are ignored, ABORTED is 409, and a timeout is 504. They also require a JSON content type.
  [[nodiscard]] bool is_account_route() const { return access == Access::Password; }
  // The operationId in /v1/openapi.json.
  [[nodiscard]] std::string_view id() const { return operation == Operation::sign_up ? "register" : name; }
};

[[nodiscard]] std::span<const Route> routes();
[[nodiscard]] const Route& route_of(Operation operation);
[[nodiscard]] bool is_cluster_operation(Operation operation);  // whether it is a row of CHASQUI_CLUSTER_ROUTES

// The scope that a bot token needs; empty if no scope grants this access.
[[nodiscard]] std::string_view scope_of(Access access);

}  // namespace chasqui::api
