// The route table of the HTTP API. Dispatch, authorization, JSON conversion and /v1/openapi.json are derived from it.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "core/api/accounts/routes.h"
#include "core/api/bots/routes.h"
#include "core/api/chat/routes.h"
#include "core/api/groups/routes.h"
#include "core/api/guests/routes.h"
#include "core/api/identity/routes.h"
#include "core/api/moderation/routes.h"
#include "core/api/push/routes.h"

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
  Guests,   // likewise
  Hook,     // the token of an incoming webhook, which is valid for no other route
  Scim,     // only a bot token with the scim scope
  Admin,    // an administrator, a bot token with the admin scope, or the local admin socket
  Operator  // only the local admin socket
};

// Each service lists its own routes.
// The columns: handler, method, path, access, request and response (proto/api.proto), status on success, summary.
#define CHASQUI_API_ROUTES(X) \
  CHASQUI_CHAT_ROUTES(X)      \
  CHASQUI_ACCOUNTS_ROUTES(X)  \
  CHASQUI_GUESTS_ROUTES(X)    \
  CHASQUI_IDENTITY_ROUTES(X)  \
  CHASQUI_PUSH_ROUTES(X)      \
  CHASQUI_GROUPS_ROUTES(X)    \
  CHASQUI_BOTS_ROUTES(X)      \
  CHASQUI_MODERATION_ROUTES(X)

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
  X(accept_data_loss, "POST", "/v1/admin/cluster/accept-data-loss", Operator, Empty, AcceptedDataLoss, 200,        \
    "Let the nodes serve although the backup has data that they lack")                                             \
  X(get_backup_info, "GET", "/v1/admin/node/backup", Operator, Empty, NodeBackup, 200,                             \
    "Get this node's backup settings and progress")                                                                \
  X(create_checkpoints, "POST", "/v1/admin/node/checkpoints", Operator, Empty, NodeBackup, 201,                    \
    "Create a checkpoint of each of this node's stores for a backup")                                              \
  X(get_bundle, "GET", "/v1/admin/node/bundle", Operator, Empty, JsonObject, 200,                                  \
    "Get this node's status, settings and metrics for a bug report, without secrets or names")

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
