// A shard as it must be: the simulator's model (sim/model/), fed with the same log, and what each command is answered.
//
// The model is of what gateways and leaders let into a log. A machine must bear all else, too: what is malformed, or of
// a user who is not there, is refused here by the words of log.proto, and the model never hears of it. Beside the model
// stands what a shard keeps for itself alone: which answers it forgets, and the rows of its feed.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/shard/apply.h"
#include "proto/log.pb.h"
#include "proto/records.pb.h"
#include "sim/model/model.h"
#include "tests/model/answers_kept.h"
#include "tests/model/owed_rows.h"
#include "tests/model/push_queues.h"

namespace chasqui::model {

constexpr ShardId here{0};  // of one

[[nodiscard]] inline shard::Refused refused(client::Code code, OutboxSeq next = {}) {
  return {code, {}, next};
}

class RightShard {
 public:
  // One entry, applied at the next index: an answer for each of its commands. The words of a refusal are left out, and
  // the version of a gate.
  std::vector<shard::Reply> apply(const log::Entry& entry);
  void barrier();

  [[nodiscard]] const sim::Model& model() const { return model_; }
  [[nodiscard]] const AnswersKept& answers() const { return answers_; }
  [[nodiscard]] const OwedRows& owed() const { return owed_; }
  [[nodiscard]] RaftIndex index() const { return index_; }
  [[nodiscard]] LogTime time() const { return time_; }
  [[nodiscard]] std::uint32_t level() const { return level_; }  // it rises after the entry that raises it
  // By which entry the conversation got a blob that it has.
  [[nodiscard]] RaftIndex blob_stored(const ConversationId& conversation, const std::string& hash) const {
    return blobs_stored_.at({conversation, hash});
  }
  // Of each node that has another store than it began with: which, and by which version of the map.
  struct Stores {
    std::uint64_t version = 0;
    std::map<std::uint64_t, std::pair<std::string, std::uint64_t>> by_node;
    std::map<std::uint32_t, state::ShardPlace> places;  // by shard; nothing else of a change is modelled
  };
  [[nodiscard]] const Stores& stores() const { return stores_; }
  // What somebody was told of marks may have been forgotten: at level 1 that was so when an acceptance was taken back.
  [[nodiscard]] bool may_have_forgotten_told() const { return may_have_forgotten_told_; }

  // The direct conversations in which a member has tried a send with a key. Even a refusal creates the header.
  [[nodiscard]] const std::set<ConversationId>& tried_with_key() const { return tried_with_key_; }
  // The rows of the model's records, of the index of roles, of deleted users, of pending work and of pushes.
  [[nodiscard]] std::map<std::string, std::string> record_rows() const;

 private:
  static constexpr sim::LoggedShard place{0, here};
  using BlobKey = std::pair<ConversationId, std::string>;

  [[nodiscard]] sim::LoggedEntry logged(const log::Command& command);
  void go_on(const log::Command& command) { model_.go_on(logged(command)); }
  [[nodiscard]] bool has_account(std::uint64_t user) const { return model_.accounts().all().contains(UserId(user)); }

  shard::Reply answer(const log::Command& command);
  shard::Reply create_account(const log::Command& command);
  shard::Reply add_device(const log::Command& command);
  shard::Reply renew_device(const log::Command& command);
  shard::Reply replace_stores(const log::ReplaceStores& replaced);
  shard::Reply change_map(const log::ChangeMap& change);
  shard::Reply send(const log::Command& command);
  [[nodiscard]] std::optional<shard::Refused> turned_away(const sim::LoggedSend& send) const;
  void owe_event(const ConversationId& conversation, Seq seq);
  shard::Reply mark(const log::Command& command);
  shard::Reply hide(const log::Command& command);
  shard::Reply change_chat(const log::Command& command);
  [[nodiscard]] shard::HiddenNow chat_reply(UserId user, const ConversationId& conversation) const;
  shard::Reply set_privacy(log::Command command);
  shard::Reply set_profile(const log::Command& command);
  shard::Reply set_gate(const log::Command& command);
  shard::Reply tell(const log::Command& command);
  // right_shard_records.cc
  [[nodiscard]] std::optional<shard::Refused> overtaken(const log::Command& command);
  [[nodiscard]] std::optional<shard::Refused> refuse_access_entry(const log::Command& command) const;
  shard::Reply send_with_key(const log::Command& command);
  shard::Reply transaction(const log::Command& command);
  void finish_work(const log::FinishWork& finished);
  void add_work(const sim::LoggedNotice& notice);
  void add_departure(UserId user);
  [[nodiscard]] std::map<UserId, bool> suspensions() const;  // of every account
  void add_review(UserId user);
  shard::Reply set_push(const log::Command& command);
  // right_shard_leavers.cc
  shard::Reply flag_leaver(const log::Command& command);
  shard::Reply flag_passive(const log::Command& command);
  void add_passive_work(const ConversationId& id, Seq seq);
  void add_leaver_work(const std::map<UserId, bool>& suspended_before);
  void add_leaver_work(const sim::LoggedNotice& notice);
  void add_survey(std::uint32_t next_level);

  sim::Model model_;
  AnswersKept answers_;
  OwedRows owed_;
  PushQueues pushes_;
  std::map<BlobKey, RaftIndex> blobs_stored_;
  Stores stores_;
  std::set<ConversationId> tried_with_key_;
  std::map<std::string, records::Pending> pending_;  // by key
  std::map<UserId, records::GroupWork> reviews_;
  std::map<std::string, RaftIndex> leaver_work_;  // by key
  std::set<std::string> passive_work_;
  std::uint32_t level_ = model_.level(place);
  RaftIndex index_;
  LogTime time_;
  bool may_have_forgotten_told_ = false;
  log::Entry kept_;  // memory that is used again
};

}  // namespace chasqui::model
