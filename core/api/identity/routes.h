// The routes for single sign-on and SCIM. core/api/routes.h explains the columns.
#pragma once

#define CHASQUI_IDENTITY_ROUTES(X)                                                                                     \
  X(begin_identity_link, "POST", "/v1/me/identity", Person, BeginIdentityLinkRequest, IdentityLink, 200,               \
    "Begin to link your single sign-on identity")                                                                      \
  X(confirm_identity_link, "POST", "/v1/me/identity/confirm", Person, ConfirmIdentityLinkRequest, Empty, 204,          \
    "Link the identity that has logged in at the provider")                                                            \
  X(unlink_own_identity, "POST", "/v1/me/identity/unlink", Person, UnlinkOwnIdentityRequest, Empty, 204,               \
    "Unlink your identity, and log out the other devices that used it")                                                \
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
  X(assign_scim_group, "PUT", "/v1/admin/groups/{conversation}/scim", Admin, AssignScimGroupRequest, Empty, 204,       \
    "Let a SCIM client manage a group's members")                                                                      \
  X(unassign_scim_group, "DELETE", "/v1/admin/groups/{conversation}/scim", Admin, ManagedGroupRequest, Empty, 204,     \
    "Take a group away from its SCIM client, and keep the members")                                                    \
  X(list_scim_groups, "GET", "/v1/scim/v2/Groups", Scim, ScimGroupListRequest, ScimGroupPage, 200,                     \
    "List or find the groups of this SCIM client")                                                                     \
  X(create_scim_group, "POST", "/v1/scim/v2/Groups", Scim, ScimGroupCreateRequest, ScimGroup, 201,                     \
    "Provision a group")                                                                                               \
  X(get_scim_group, "GET", "/v1/scim/v2/Groups/{id}", Scim, ScimGroupIdRequest, ScimGroup, 200,                        \
    "Get a provisioned group")                                                                                         \
  X(replace_scim_group, "PUT", "/v1/scim/v2/Groups/{id}", Scim, ScimGroupUpdateRequest, ScimGroup, 200,                \
    "Replace the name and the members of a provisioned group")                                                         \
  X(patch_scim_group, "PATCH", "/v1/scim/v2/Groups/{id}", Scim, ScimGroupUpdateRequest, ScimGroup, 200,                \
    "Rename a provisioned group, or change its members")                                                               \
  X(delete_scim_group, "DELETE", "/v1/scim/v2/Groups/{id}", Scim, ScimGroupIdRequest, Empty, 204,                      \
    "Stop managing a group, which keeps its members and its history")                                                  \
  X(get_scim_features, "GET", "/v1/scim/v2/ServiceProviderConfig", Scim, Empty, JsonObject, 200,                       \
    "Get the supported features of SCIM")                                                                              \
  X(list_scim_types, "GET", "/v1/scim/v2/ResourceTypes", Scim, Empty, JsonObject, 200, "List the SCIM resource types") \
  X(get_scim_type, "GET", "/v1/scim/v2/ResourceTypes/{id}", Scim, ScimIdRequest, JsonObject, 200,                      \
    "Get a SCIM resource type")                                                                                        \
  X(list_scim_schemas, "GET", "/v1/scim/v2/Schemas", Scim, Empty, JsonObject, 200, "List the SCIM schemas")            \
  X(get_scim_schema, "GET", "/v1/scim/v2/Schemas/{id}", Scim, ScimIdRequest, JsonObject, 200, "Get a SCIM schema")     \
  X(link_identity, "PUT", "/v1/admin/users/{user}/identity", Admin, LinkIdentityRequest, Empty, 204,                   \
    "Link an account to a single sign-on identity")                                                                    \
  X(unlink_identity, "DELETE", "/v1/admin/users/{user}/identity", Admin, UserRequest, Empty, 204,                      \
    "Unlink an account from single sign-on, and revoke its devices")                                                   \
  X(assign_scim, "PUT", "/v1/admin/users/{user}/scim", Admin, AssignScimRequest, Empty, 204,                           \
    "Let a SCIM client manage an existing account")                                                                    \
  X(approve_scim_return, "POST", "/v1/admin/users/{user}/scim/approve", Admin, ApproveReturnRequest, Empty, 204,       \
    "Confirm that a waiting reactivation is for the account's owner")                                                  \
  X(release_scim_name, "POST", "/v1/admin/users/{user}/scim/release", Admin, UserRequest, Empty, 204,                  \
    "Free a deactivated account's userName for a successor")                                                           \
  X(unassign_scim, "DELETE", "/v1/admin/users/{user}/scim", Admin, UserRequest, Empty, 204,                            \
    "Take an account away from its SCIM client")
