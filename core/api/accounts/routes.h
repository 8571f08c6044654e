// The routes for registration, logins, grants and the administration of users. core/api/routes.h explains the columns.
#pragma once

#define CHASQUI_ACCOUNTS_ROUTES(X)                                                                                     \
  X(log_out, "POST", "/v1/logout", AnyToken, Empty, Empty, 204, "Revoke the token of this request")                    \
  X(begin_totp, "POST", "/v1/me/totp", TotpSetup, BeginTotpRequest, TotpSetup, 200, "Begin to set up TOTP")            \
  X(confirm_totp, "POST", "/v1/me/totp/confirm", TotpSetup, ConfirmTotpRequest, RecoveryCodes, 200, "Turn TOTP on")    \
  X(disable_totp, "POST", "/v1/me/totp/disable", Person, DisableTotpRequest, Empty, 204, "Turn TOTP off")              \
  X(list_own_grants, "GET", "/v1/me/grants", Person, Empty, GrantPage, 200, "List the ways into your account")         \
  X(revoke_own_grant, "DELETE", "/v1/me/grants/{id}", Person, GrantRequest, Empty, 204,                                \
    "Revoke one of your devices, device links or push subscriptions, or a reset link")                                 \
  X(get_settings, "GET", "/v1/settings", Anonymous, Empty, ServerSettings, 200, "Get the ways to register and log in") \
  X(sign_up, "POST", "/v1/accounts", Password, RegisterRequest, Login, 201, "Register an account")                     \
  X(log_in, "POST", "/v1/login", Password, LoginRequest, Login, 200, "Log in with a password")                         \
  X(change_password, "POST", "/v1/password", Password, ChangePasswordRequest, Login, 200, "Change your password")      \
  X(delete_account, "POST", "/v1/deletion", Password, DeleteAccountRequest, Login, 200, "Delete your account")         \
  X(reset_password, "POST", "/v1/password-reset", Anonymous, ResetPasswordRequest, User, 200,                          \
    "Set a password with a reset link")                                                                                \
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
  X(remove_totp, "DELETE", "/v1/admin/users/{user}/totp", Operator, UserRequest, Empty, 204, "Remove a user's TOTP")   \
  X(revoke_device, "DELETE", "/v1/admin/users/{user}/devices/{device}", Admin, DeviceRequest, Empty, 204,              \
    "Revoke a device, a bot token or an incoming webhook")                                                             \
  X(list_invitations, "GET", "/v1/admin/invitations", Admin, PageRequest, InvitationPage, 200, "List invitations")     \
  X(create_invitation, "POST", "/v1/admin/invitations", Admin, CreateInvitationRequest, Invitation, 201,               \
    "Create an invitation")                                                                                            \
  X(revoke_invitation, "DELETE", "/v1/admin/invitations/{id}", Admin, IdRequest, Empty, 204, "Revoke an invitation")   \
  X(list_grants, "GET", "/v1/admin/grants", Admin, ListGrantsRequest, GrantPage, 200,                                  \
    "List the grants of an account or an issuer, or else those of all bots and all invitations")                       \
  X(keep_grant, "POST", "/v1/admin/grants/{id}/keep", Admin, GrantRequest, Grant, 200,                                 \
    "Make a grant depend on you instead of its issuer")                                                                \
  X(revoke_grant, "DELETE", "/v1/admin/grants/{id}", Admin, GrantRequest, Empty, 204, "Revoke a grant")                \
  X(get_health, "GET", "/v1/admin/health", Admin, Empty, Health, 200, "Get the health of the cluster")
