#include "core/node/ask_frames.h"

#include <utility>

namespace chasqui {

void encode_ask(const ShardRequest& request, peer::Ask& ask) {
  ask.set_user(request.user.value());
  ask.set_device(static_cast<std::uint32_t>(request.device.value()));
  ask.set_session(request.session.value());
  ask.set_confined_to(request.confined_to.value());
  if (!request.network.empty()) ask.set_network(request.network);
  ask.set_frame(request.frame.SerializeAsString());
}

void encode_ask(const AskedOfShard& wants, peer::Ask& ask) {
  if (const auto* query = std::get_if<peer::GateQuery>(&wants)) {
    *ask.mutable_gates() = *query;
  } else if (const auto* owner = std::get_if<OwnerOf>(&wants)) {
    ask.set_handle(owner->handle);
  } else if (const auto* credential = std::get_if<CredentialOf>(&wants)) {
    ask.set_account(credential->user.value());
  } else if (const auto* proof = std::get_if<DeviceProof>(&wants)) {
    ask.set_user(proof->user.value());
    ask.set_device(static_cast<std::uint32_t>(proof->device.value()));
    ask.set_secret_hash(proof->secret_hash);
    ask.set_signed_text(proof->signed_text);
  } else if (const auto* file = std::get_if<FileAsk>(&wants)) {
    ask.set_user(file->user.value());
    *ask.mutable_file() = file->query;
  } else if (const auto* wish = std::get_if<peer::MapWish>(&wants)) {
    *ask.mutable_map_wish() = *wish;
  } else if (const auto* api = std::get_if<peer::ApiQuery>(&wants)) {
    *ask.mutable_api() = *api;
  } else {
    ask.set_command(std::get<log::Command>(wants).SerializeAsString());
  }
}

void encode_outcome(Outcome what, peer::Answer& answer) {
  if (auto* frame = std::get_if<client::ServerFrame>(&what)) {
    answer.set_frame(frame->SerializeAsString());
  } else if (const auto* refusal = std::get_if<gateway::Refusal>(&what)) {
    client::ServerFrame error;
    *error.mutable_error() = gateway::error_of(*refusal);
    answer.set_frame(error.SerializeAsString());
  } else if (const auto* moved = std::get_if<Moved>(&what)) {
    answer.mutable_moved()->set_leader(moved->leader.value());
    answer.mutable_moved()->set_term(moved->term.value());
    answer.mutable_moved()->set_unknown(moved->may_be_proposed);
  } else if (std::holds_alternative<SessionRegistered>(what)) {
    answer.set_registered(true);
  } else if (const auto* owner = std::get_if<HandleOwner>(&what)) {
    answer.set_user(owner->user.value());
  } else if (auto* credential = std::get_if<Credential>(&what)) {
    answer.set_credential(std::move(credential->credential));
    answer.set_has_totp(credential->has_totp);
    answer.set_is_suspended(credential->is_suspended);
  } else if (auto* rows = std::get_if<peer::ApiRows>(&what)) {
    answer.mutable_rows()->Swap(rows);
  } else if (const auto* created = std::get_if<shard::AccountCreated>(&what)) {
    answer.mutable_created()->set_user(created->user.value());
    answer.mutable_created()->set_device(static_cast<std::uint32_t>(created->device.value()));
  } else if (auto* gates = std::get_if<peer::GateAnswers>(&what)) {
    answer.mutable_gates()->Swap(gates);
  } else if (std::holds_alternative<CommandTaken>(what)) {
    answer.set_done(true);
  } else if (const auto* proven = std::get_if<DeviceProven>(&what)) {
    answer.set_confined_to(proven->confined_to.value());
    answer.set_is_device(true);
  } else if (const auto* granted = std::get_if<FileGranted>(&what)) {
    answer.set_file_bytes(granted->size_bytes);
    answer.set_direct_id(granted->direct_id);
    answer.set_moved_index(granted->moved_index.value());
    answer.set_time_corrected_ms(granted->time_corrected_ms);
  }
}

std::optional<Outcome> decode_outcome(const peer::Answer& answer) {
  switch (answer.outcome_case()) {
    case peer::Answer::kFrame: {
      client::ServerFrame frame;
      if (!frame.ParseFromString(answer.frame())) return std::nullopt;
      if (frame.has_error()) return gateway::refusal_of(frame.error());
      return frame;
    }
    case peer::Answer::kMoved:
      return Moved{NodeId(answer.moved().leader()), RaftTerm(answer.moved().term()), answer.moved().unknown()};
    case peer::Answer::kRegistered: return SessionRegistered{};
    case peer::Answer::kUser: return HandleOwner{UserId(answer.user())};
    case peer::Answer::kCredential: return Credential{answer.credential(), answer.has_totp(), answer.is_suspended()};
    case peer::Answer::kRows: return answer.rows();
    case peer::Answer::kCreated:
      return shard::AccountCreated{UserId(answer.created().user()), DeviceId(answer.created().device())};
    case peer::Answer::kGates: return answer.gates();
    case peer::Answer::kDone: return CommandTaken{};
    case peer::Answer::kIsDevice: return DeviceProven{UserId(answer.confined_to())};
    case peer::Answer::kFileBytes:
      return FileGranted{answer.file_bytes(), answer.direct_id(), answer.time_corrected_ms(),
                         RaftIndex(answer.moved_index())};
    case peer::Answer::kAcked:
    case peer::Answer::OUTCOME_NOT_SET: return std::nullopt;
  }
  return std::nullopt;
}

}  // namespace chasqui
