#include "sim/world/http_api.h"

#include "sim/api/chat_workload.h"
#include "sim/api/embedded_workload.h"
#include "sim/api/external_servers.h"
#include "sim/api/grant_workload.h"
#include "sim/api/push_service.h"
#include "sim/api/push_workload.h"
#include "sim/api/scim_workload.h"
#include "sim/api/workload.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

struct HttpApi::Actors {
  Actors(Course& course, Parts& world)
      : clients(course, world),
        workload(course, world, clients),
        sessions(course, world),
        grants(course, world, clients, sessions),
        embedded(course, world, clients),
        chats(course, world, clients),
        pushes(course, world, clients),
        scim(course, world, clients),
        push_service(course, world, pushes),
        servers(course, world, push_service) {}

  HttpClients clients;
  ApiWorkload workload;
  BareSessions sessions;
  GrantWorkload grants;
  EmbeddedWorkload embedded;
  ChatWorkload chats;
  PushWorkload pushes;
  ScimWorkload scim;
  PushService push_service;
  ExternalServers servers;
};

HttpApi::HttpApi(Course& course, Parts& world)
    : Part(course, world), actors_(std::make_unique<Actors>(course, world)) {}

HttpApi::~HttpApi() = default;

AccountPolicy HttpApi::configure(const VirtualNode& node) {
  AccountPolicy policy;
  if (plan_.knobs.organization != 0) policy.trust = AccountPolicy::Trust::Organization;
  if (plan_.knobs.api == 0) return policy;
  policy.sso_issuer = "https://sso.example";
  policy.directory = node.incarnation > 1 || chance_ppm(noise(Concern::ApiPlan, 1, 0), 500'000);
  const bool all_registered =
      std::ranges::count(world_.people, UserId()) == 0 &&
      std::ranges::none_of(world_.hostiles, [](const auto& hostile) { return hostile->device.first; });
  if (all_registered) policy.registration = AccountPolicy::Registration::Invite;
  actors_->clients.node_started(node, all_registered);
  return policy;
}

void HttpApi::start(const Item& item) {
  if (item.kind == ItemKind::Grants) actors_->scim.start(item);
  if (item.kind == ItemKind::Push) return actors_->pushes.start(item);
  if (item.kind == ItemKind::Chat) return actors_->chats.start(item);
  if (item.kind == ItemKind::Grants) actors_->embedded.start(item);
  if (item.kind == ItemKind::Grants) return actors_->grants.start(item);
  actors_->workload.start(item);
}

bool HttpApi::carry_out(VirtualNode& node, const Output& output) {
  const auto* work = std::get_if<ExternalWork>(&output);
  if (work != nullptr) actors_->servers.serve(node, *work);
  return work != nullptr || actors_->clients.carry_out(node, output);
}

bool HttpApi::receive(VirtualNode& node, const SessionSend& sent) {
  return actors_->sessions.receive(node, sent);
}

void HttpApi::retry_grants(testing::Nodes& cluster, const std::map<ShardId, RaftIndex>& contained) {
  actors_->grants.retry_grants(cluster, contained);
}

void HttpApi::node_crashed(const VirtualNode& node) {
  actors_->sessions.node_crashed(node);
  actors_->clients.node_crashed(node);
}

bool HttpApi::has_open_requests() const {
  return actors_->clients.has_open_requests() || actors_->sessions.has_open_sessions();
}

void HttpApi::chat_changed(const Device& device, const client::ChatChanged& changed) {
  actors_->chats.report(device, changed);
}

void HttpApi::list_chats() {
  actors_->chats.list();
}

void HttpApi::after(std::uint64_t delay_ms, std::function<void()> action) {
  const std::uint64_t token = course_.next_token();
  timers_[token] = std::move(action);
  push(now() + static_cast<Time>(delay_ms) * millisecond, EventKind::ApiTimer, 0, token);
}

}  // namespace chasqui::sim
