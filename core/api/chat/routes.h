// The routes for messages, conversations, groups and profiles. core/api/routes.h explains the columns.
#pragma once

#define CHASQUI_CHAT_ROUTES(X)                                                                                         \
  X(send_message, "POST", "/v1/messages", MessagesWrite, SendRequest, Accepted, 201, "Send a message")                 \
  X(send_poll, "POST", "/v1/polls", MessagesWrite, PollRequest, Accepted, 201, "Send a poll")                          \
  X(list_conversations, "GET", "/v1/conversations", MessagesRead, ListConversationsRequest, ConversationPage, 200,     \
    "List your conversations, most recently changed first")                                                            \
  X(get_conversation, "GET", "/v1/conversations/{conversation}", MessagesRead, ConversationRequest, ConversationState, \
    200, "Get the pins and the timer of a conversation")                                                               \
  X(list_messages, "GET", "/v1/conversations/{conversation}/messages", MessagesRead, HistoryRequest, EventPage, 200,   \
    "Read the history of a conversation")                                                                              \
  X(search_messages, "GET", "/v1/search", MessagesRead, MessageSearchRequest, MessageSearchPage, 200,                  \
    "Search the messages that you can read")                                                                           \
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
  X(find_group, "GET", "/v1/groups", Groups, FindGroupRequest, Group, 200,                                             \
    "Find a group that you have created by your own ID of it")                                                         \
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
  X(edit_profile, "PATCH", "/v1/me", Profiles, EditProfileRequest, Empty, 204, "Change your display name or picture")  \
  X(search_directory, "GET", "/v1/users", Profiles, SearchRequest, ProfilePage, 200, "Search the user directory")      \
  X(get_profile, "GET", "/v1/users/{user}", Profiles, UserRequest, Profile, 200, "Get a user's profile")
