// The routes for applications and their embedded accounts. core/api/routes.h explains the columns.
#pragma once

#define CHASQUI_GUESTS_ROUTES(X)                                                                        \
  X(log_in_embedded, "POST", "/v1/embedded/logins", Embed, EmbeddedLoginRequest, EmbeddedLogin, 201,    \
    "Create or find a user by your application's ID, and get a short-lived login")                      \
  X(save_guest, "PUT", "/v1/embedded/users", Guests, SaveGuestRequest, Account, 200,                    \
    "Create or update a user by your application's ID, without a login")                                \
  X(find_guest, "GET", "/v1/embedded/users", Guests, FindGuestRequest, Account, 200,                    \
    "Find a user by your application's ID")                                                             \
  X(rename_guest, "PUT", "/v1/embedded/users/{user}/name", Guests, RenameGuestRequest, Empty, 204,      \
    "Set the display name of your application's user")                                                  \
  X(suspend_guest, "POST", "/v1/embedded/users/{user}/suspend", Guests, SuspendRequest, Empty, 204,     \
    "Suspend your application's user, and end their logins")                                            \
  X(restore_guest, "POST", "/v1/embedded/users/{user}/restore", Guests, UserRequest, Empty, 204,        \
    "End your application's suspension of a user")                                                      \
  X(log_out_guest, "POST", "/v1/embedded/users/{user}/logout", Guests, UserRequest, Empty, 204,         \
    "End all logins of your application's user")                                                        \
  X(delete_guest, "DELETE", "/v1/embedded/users/{user}", Guests, UserRequest, Empty, 204,               \
    "Delete your application's user")                                                                   \
  X(set_confinement, "PUT", "/v1/admin/bots/{user}/confinement", Admin, ConfinementRequest, Empty, 204, \
    "Make an application confined or open")
