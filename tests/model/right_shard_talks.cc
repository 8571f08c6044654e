// Of the right shard: what is sent into conversations and marked there.
#include <utility>

#include "tests/model/right_shard.h"

namespace chasqui::model {
namespace {

constexpr std::size_t digest_bytes = 32;

}  // namespace

// A stranger to a group hears the one sentence; who has become a member since his device spoke is to say it again.
std::optional<shard::Refused> RightShard::turned_away(const sim::LoggedSend& send) const {
  if (!send.conversation.is_group()) {
    if (send.conversation.has_direct_member(send.sender)) return std::nullopt;
    return refused(client::PERMISSION_DENIED);
  }
  const sim::GroupModel none;
  const sim::GroupModel* known = model_.group(send.conversation);
  const sim::GroupModel& group = known == nullptr ? none : *known;
  const bool took_numbers = static_cast<bool>(model_.taken(send.conversation, send.sender, send.device));
  const client::GroupChange* change = send.change ? &*send.change : nullptr;
  if (!is_valid(send.sender) || !group.may_know(send.conversation, send.sender, took_numbers, time_, change)) {
    return refused(client::PERMISSION_DENIED);
  }
  const Seq joined = group.joined(send.sender);
  if (took_numbers || send.known >= joined) return std::nullopt;
  return shard::Refused{client::ABORTED, {}, {}, joined};
}

shard::Reply RightShard::send(const log::Command& command) {
  const log::Send& said = command.send();
  const bool is_whole = ConversationId::parse(said.conversation()) && said.digest().size() == digest_bytes &&
                        (said.device() != 0 && said.outbox_seq() != 0) != said.has_key();
  if (!is_whole) return refused(client::INVALID_ARGUMENT);
  if (said.has_key()) return send_with_key(command);
  const sim::LoggedEntry entry = logged(command);
  const auto& send = std::get<sim::LoggedSend>(entry.commands.at(0));
  if (auto turned = turned_away(send)) return *std::move(turned);
  const auto next = [&] { return model_.taken(send.conversation, send.sender, send.device).next(); };
  if (send.number > next()) return refused(client::OUT_OF_RANGE, next());

  const bool is_new = send.number == next();
  const Sender by{send.conversation, send.sender, send.device};
  model_.go_on(entry);
  if (is_new) answers_.take(by, said.digest(), time_);
  if (!answers_.is_known(by, send.number, said.digest())) return refused(client::ALREADY_EXISTS, next());
  const sim::Model::Answer* answer = model_.answer(send.conversation, send.sender, send.device, send.number);
  if (answer == nullptr) return refused(client::INTERNAL);  // the model has not taken it
  if (answer->code != client::OK) return refused(answer->code, next());
  if (!is_new) return shard::Accepted{answer->seq, answer->time, true, next()};
  owe_event(send.conversation, answer->seq);
  return shard::Accepted{answer->seq, answer->time};
}

// Everybody who sees an event is told of it: the members of a group together, but who leaves by it.
void RightShard::owe_event(const ConversationId& conversation, Seq seq) {
  add_passive_work(conversation, seq);
  const sim::GroupModel* group = model_.group(conversation);
  if (group != nullptr) owed_.owe(UserId(), conversation, seq, Seq());
  for (const UserId user : model_.audience(conversation, seq)) {
    if (group == nullptr || group->left_after(user, seq) == seq) owed_.owe(user, conversation, seq, Seq());
  }
}

shard::Reply RightShard::mark(const log::Command& command) {
  const log::Mark& said = command.mark();
  const auto conversation = ConversationId::parse(said.conversation());
  if (!conversation) return refused(client::INVALID_ARGUMENT);
  const UserId user(said.user());
  if (!model_.has_part(*conversation, user)) return refused(client::PERMISSION_DENIED);
  if (said.history_epoch() > 1) return refused(client::INVALID_ARGUMENT);  // this shard was never restored
  const Seq read = model_.marks(*conversation, user).read;
  go_on(command);
  const sim::Model::Marks now = model_.marks(*conversation, user);
  if (now.read > read) owed_.owe(user, *conversation, Seq(), now.read);
  return shard::Marked{now.delivered, now.read};
}

}  // namespace chasqui::model
