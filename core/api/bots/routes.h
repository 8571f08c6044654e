// The routes for bots, their tokens and their events. core/api/routes.h explains the columns.
#pragma once

#define CHASQUI_BOTS_ROUTES(X)                                                                                         \
  X(poll_events, "GET", "/v1/events", MessagesRead, PollEventsRequest, PolledEvents, 200,                              \
    "Wait for a bot's events, and confirm the earlier ones")                                                           \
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
    "Discard a conversation's waiting events up to one of them")
