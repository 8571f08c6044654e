#include "core/node/absent_shards.h"

#include "core/node/answers.h"

namespace chasqui {
namespace {

gateway::Refusal permanent_refusal(client::Code code, const char* message) {
  return {code, message, 0, OutboxSeq()};
}

// They count as deleted, so that no group gets a member whose updates could never be delivered.
peer::GateAnswers gates_of_absent_users(const peer::GateQuery& query) {
  peer::GateAnswers answers;
  for (int i = 0; i < query.users_size(); ++i) {
    peer::GateAnswer& answer = *answers.add_answers();
    answer.set_is_inactive(true);
    answer.set_status(log::ACCOUNT_DELETED);
  }
  return answers;
}

}  // namespace

Outcome outcome_without_shard(const client::ClientFrame& request) {
  if (request.has_hello()) return permanent_refusal(client::UNAUTHENTICATED, bad_token);
  if (request.has_lookup()) return permanent_refusal(client::NOT_FOUND, nobody);
  // These two are parts of a request to several shards, which must succeed for the others.
  client::ServerFrame response;
  if (request.has_marks()) {
    response.mutable_marks();
  } else if (request.has_watch()) {
    for (const std::uint64_t user : request.watch().users())
      response.mutable_presences()->add_presences()->set_user(user);
  } else {
    return permanent_refusal(client::PERMISSION_DENIED, not_a_member);
  }
  return response;
}

Outcome outcome_without_shard(const AskedOfShard& request) {
  if (const auto* query = std::get_if<peer::GateQuery>(&request)) return gates_of_absent_users(*query);
  if (std::holds_alternative<DeviceProof>(request)) return permanent_refusal(client::UNAUTHENTICATED, bad_token);
  if (std::holds_alternative<CredentialOf>(request)) return Credential{};
  if (std::holds_alternative<FileAsk>(request)) return permanent_refusal(client::PERMISSION_DENIED, not_a_member);
  if (const auto* query = std::get_if<peer::ApiQuery>(&request)) {
    if (query->has_get() || query->has_scan()) return peer::ApiRows();
    if (client::ClientFrame frame; query->has_frame() && frame.ParseFromString(query->frame()))
      return outcome_without_shard(frame);
  }
  return permanent_refusal(client::NOT_FOUND, "this ID belongs to a cell that the cluster does not have: check the ID");
}

}  // namespace chasqui
