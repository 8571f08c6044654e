// The routes for the administration of groups. core/api/routes.h explains the columns.
#pragma once

#define CHASQUI_GROUPS_ROUTES(X)                                                                                      \
  X(list_managed_groups, "GET", "/v1/admin/groups", Admin, ListGroupsRequest, ManagedGroupPage, 200,                  \
    "List all groups")                                                                                                \
  X(get_managed_group, "GET", "/v1/admin/groups/{conversation}", Admin, ManagedGroupRequest, ManagedGroup, 200,       \
    "Get any group and its members")                                                                                  \
  X(add_managed_members, "POST", "/v1/admin/groups/{conversation}/members", Admin, AddMembersRequest, Empty, 204,     \
    "Add members to any group, regardless of their privacy settings")                                                 \
  X(remove_managed_member, "DELETE", "/v1/admin/groups/{conversation}/members/{user}", Admin, ManagedMemberRequest,   \
    Empty, 204, "Remove a member from any group, or withdraw an invitation")                                          \
  X(set_group_owner, "PUT", "/v1/admin/groups/{conversation}/owner", Admin, ManagedMemberRequest, Empty, 204,         \
    "Make a member the owner of a group")                                                                             \
  X(set_default_group, "PUT", "/v1/admin/groups/{conversation}/default", Admin, ManagedGroupRequest, Empty, 204,      \
    "Add every new account to a group")                                                                               \
  X(unset_default_group, "DELETE", "/v1/admin/groups/{conversation}/default", Admin, ManagedGroupRequest, Empty, 204, \
    "Stop adding new accounts to a group")                                                                            \
  X(set_group_claim, "PUT", "/v1/admin/groups/{conversation}/claim", Admin, GroupClaimRequest, Empty, 204,            \
    "Let a group's members follow a claim of the identity provider")                                                  \
  X(unset_group_claim, "DELETE", "/v1/admin/groups/{conversation}/claim", Admin, ManagedGroupRequest, Empty, 204,     \
    "Stop following a claim, and keep the members")
