// The routes for push subscriptions, do-not-disturb and quiet hours. core/api/routes.h explains the columns.
#pragma once

#define CHASQUI_PUSH_ROUTES(X)                                                                                         \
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
  X(test_push, "POST", "/v1/me/push/test", Person, Empty, PushResult, 200, "Send a test notification to this device")
