// The shard's machine against the simulator's model, and against itself.
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/shard/apply.h"
#include "core/shard/state_verifier.h"
#include "core/testing/mem_store.h"
#include "tests/model/command_maker.h"
#include "tests/model/grant_maker.h"
#include "tests/model/push_maker.h"
#include "tests/model/right_rows.h"
#include "tests/model/right_shard.h"

namespace chasqui::model {
namespace {

constexpr ShardCount one_shard{1};

// All of it but what the right shard does not say: the words of a refusal, the version of a gate.
std::string to_text(const shard::Reply& reply) {
  struct Visitor {
    std::string operator()(const shard::Done&) const { return "done"; }
    std::string operator()(const shard::AccountCreated& r) const {
      return absl::StrCat("account ", r.user.value(), "/", r.device.value(), r.is_link ? ", a link" : "");
    }
    std::string operator()(const shard::Accepted& r) const {
      return absl::StrCat("accepted ", r.seq.value(), " at ", r.time.ms, r.again ? " again, next " : "",
                          r.again ? absl::StrCat(r.next.value()) : "");
    }
    std::string operator()(const shard::Marked& r) const {
      return absl::StrCat("marked ", r.delivered.value(), " ", r.read.value());
    }
    std::string operator()(const shard::HiddenNow& r) const {
      return absl::StrCat("hidden, change ", r.hides, ": ", absl::StrJoin(r.ranges, " "), ", settings ",
                          absl::BytesToHexString(r.settings), r.is_conflict ? ", conflict" : "");
    }
    std::string operator()(const shard::PrivacyNow& r) const {
      return absl::StrCat("presence for ", static_cast<int>(r.presence), ", adds by ", static_cast<int>(r.adds),
                          ", profile for ", static_cast<int>(r.profile), r.reads_private ? ", reads privately" : "");
    }
    std::string operator()(const shard::ProfileNow& r) const {
      return absl::StrCat("profile ", r.name, ", ", absl::BytesToHexString(r.picture_hash));
    }
    std::string operator()(const shard::SettingsResult& r) const {
      return absl::StrCat("settings ", absl::BytesToHexString(r.update));
    }
    std::string operator()(const shard::GateNow& r) const {
      return absl::StrCat("gate ", static_cast<int>(r.gate), ", says ", r.stance);
    }
    std::string operator()(const shard::Refused& r) const {
      return absl::StrCat("refused ", static_cast<int>(r.code), ", next ", r.next.value(), ", known ",
                          r.known_seq.value());
    }
  };
  return std::visit(Visitor{}, reply);
}

std::string to_text(const std::vector<shard::Reply>& replies) {
  std::string text;
  for (const shard::Reply& reply : replies) absl::StrAppend(&text, to_text(reply), "\n");
  return text;
}

// A machine on a store of its own.
class Replica {
 public:
  shard::Applied apply(const std::string& bytes, bool is_command) {
    shard::Applied applied = machine_->apply(machine_->applied_index().next(), RaftTerm(1), is_command, bytes);
    WriteBatch rows;
    machine_->write_out(rows, 1 << 20);
    store_.write(rows);
    return applied;
  }
  void restart() { machine_.emplace(here, one_shard, store_); }
  [[nodiscard]] const testing::MemStore& store() const { return store_; }

 private:
  testing::MemStore store_;
  std::optional<shard::Machine> machine_{std::in_place, here, one_shard, store_};
};

// To the next entry: mostly up to two minutes, sometimes hours or a day, or the clock of another leader is behind.
std::int64_t step_ms(const Draw& draw) {
  if (draw[5] % 8 == 7) return -5'000;
  if (draw[5] % 32 == 6) return 25 * 3'600'000;
  return draw[5] * (draw[5] % 8 == 6 ? 100'000 : 500);
}

// A log: entries of the drawn commands. In half of them there are people first. `apply(entry, draw)`.
template <class Apply>
void for_each_entry(const std::vector<Draw>& draws, CommandMaker& maker, const Apply& apply) {
  log::Entry entry;
  std::int64_t time_ms = 0;
  const auto end_entry = [&](const Draw& draw) {
    time_ms += step_ms(draw);
    entry.set_log_time_ms(time_ms);
    apply(entry, draw);
    entry.Clear();
    maker.clear();
  };
  if (*rc::gen::arbitrary<bool>()) {
    for (log::Command& command : maker.make_people()) *entry.add_commands() = std::move(command);
    end_entry(Draw{});
  }
  for (const Draw& draw : draws) {
    for (log::Command& command : maker.make(draw)) *entry.add_commands() = std::move(command);
    if (draw[4] < 128) end_entry(draw);
  }
  end_entry(Draw{});
}

// A later command of the same entry may have edited or erased it.
void check_event(const std::string& row, const std::string& told) {
  client::Event stored;
  client::Event pushed;
  RC_ASSERT(stored.ParseFromString(row) && pushed.ParseFromString(told));
  RC_ASSERT(stored.seq() == pushed.seq());
  RC_ASSERT(stored.digest() == pushed.digest());
  if (stored.erased_by() == 0 && !stored.expired()) RC_ASSERT(stored.payload() == pushed.payload());
}

void check_audience(const sim::Model& model, const shard::EventStored& stored) {
  const ConversationId& id = stored.conversation;
  std::vector<UserId> both{id.lower(), id.higher()};
  RC_ASSERT((stored.audience == nullptr ? both : *stored.audience) == model.audience(id, stored.seq));
}

// What the leader is told to do is what the rows say, and an event is for whom the model says.
void check_consequences(const shard::Applied& applied, const testing::MemStore& store, const sim::Model& model) {
  for (const shard::Consequence& consequence : applied.consequences) {
    if (const auto* stored = std::get_if<shard::EventStored>(&consequence)) {
      const std::string row = store.get(keys::event(here, stored->conversation, stored->seq)).value_or("");
      if (!stored->event.empty()) check_event(row, stored->event);
      check_audience(model, *stored);
    } else if (const auto* owed = std::get_if<shard::FeedOwed>(&consequence)) {
      RC_ASSERT(store.get(keys::feed(here, owed->index)) == owed->feed.SerializeAsString());
      RC_ASSERT(&consequence == &applied.consequences.back());
    } else if (const auto* gone = std::get_if<shard::DeviceGone>(&consequence)) {
      RC_ASSERT(!store.get(keys::device(here, gone->user, gone->device)));
    } else if (const auto* moved = std::get_if<shard::IndexMoved>(&consequence)) {
      RC_ASSERT(store.get(keys::index(here, moved->user, moved->conversation)).has_value());
      RC_ASSERT(store.get(keys::version(here, moved->user, moved->version)).has_value());
    }
  }
}

RC_GTEST_PROP(ShardModelLaw, the_machine_answers_and_keeps_what_the_model_does, ()) {
  const std::vector<Draw> draws = *any_draws();
  RightShard right;
  Replica replica;
  CommandMaker maker(right);
  std::size_t accepted = 0;
  for_each_entry(draws, maker, [&](const log::Entry& entry, const Draw& draw) {
    const std::vector<shard::Reply> expected = right.apply(entry);
    const shard::Applied applied = replica.apply(entry.SerializeAsString(), true);
    RC_ASSERT(to_text(applied.replies) == to_text(expected));
    for (const shard::Reply& reply : applied.replies)
      accepted += std::holds_alternative<shard::Accepted>(reply) ? 1 : 0;
    check_consequences(applied, replica.store(), right.model());
    if (draw[3] % 8 == 7) replica.restart();
    if (draw[3] % 8 == 6) {
      right.barrier();
      (void)replica.apply("", false);
    }
  });
  RC_TAG(accepted == 0 ? "nothing accepted" : accepted < 10 ? "a little accepted" : "much accepted");
  RC_ASSERT(first_difference(right_rows(right), known_part(replica.store().rows())) == "");
  RC_ASSERT(fault_of_conversations(right, replica.store()) == "");
  shard::StateVerifier verifier;
  for (const auto& [key, value] : replica.store().rows()) verifier.add(key, value);
  RC_ASSERT(shard::matches_checksums(verifier.finish()));
  RC_ASSERT(verifier.first_gap() == "");
}

// Queues come and go, so the rows are compared after every entry.
RC_GTEST_PROP(ShardModelLaw, push_queues_and_chat_settings_follow_the_model, ()) {
  const std::vector<Draw> draws = *any_draws();
  RightShard right;
  Replica replica;
  log::Entry entry;
  const auto end_entry = [&] {
    entry.set_log_time_ms(right.time().ms + 1'000);
    const std::string expected = to_text(right.apply(entry));
    RC_ASSERT(to_text(replica.apply(entry.SerializeAsString(), true).replies) == expected);
    RC_ASSERT(first_difference(right_rows(right), known_part(replica.store().rows())) == "");
    entry.Clear();
  };
  for (log::Command& command : CommandMaker(right).make_people()) *entry.add_commands() = std::move(command);
  end_entry();
  for (const Draw& draw : draws) {
    Numbers numbers;
    std::ranges::copy(draw, numbers.begin());
    *entry.add_commands() = any_push_command(right, numbers);
    if (draw[7] < 64) end_entry();
  }
  end_entry();
}

// Grants come and go too. Half of the logs begin one level too low for them, and usually rise later.
void expect_grants_as_in_model(std::uint32_t level, log::Command (*any_command)(const RightShard&, const Numbers&)) {
  const std::vector<Draw> draws = *any_draws();
  RightShard right;
  Replica replica;
  log::Entry entry;
  const auto end_entry = [&] {
    entry.set_log_time_ms(right.time().ms + 1'000);
    const std::string expected = to_text(right.apply(entry));
    RC_ASSERT(to_text(replica.apply(entry.SerializeAsString(), true).replies) == expected);
    RC_ASSERT(first_difference(right_rows(right), known_part(replica.store().rows())) == "");
    entry.Clear();
  };
  entry.add_commands()->mutable_raise_level()->set_level(*rc::gen::element(level, level - 1));
  end_entry();
  for (log::Command& command : make_grant_holders()) *entry.add_commands() = std::move(command);
  end_entry();
  for (const Draw& draw : draws) {
    Numbers numbers;
    std::ranges::copy(draw, numbers.begin());
    *entry.add_commands() = any_command(right, numbers);
    if (draw[7] < 192) end_entry();
  }
  end_entry();
}

RC_GTEST_PROP(ShardModelLaw, grants_follow_the_model, ()) {
  expect_grants_as_in_model(levels::grants, any_grant_command);
}

RC_GTEST_PROP(ShardModelLaw, embedded_logins_follow_the_model, ()) {
  expect_grants_as_in_model(levels::organizations, any_embedded_command);
}

RC_GTEST_PROP(ShardModelLaw, applications_follow_the_model, ()) {
  expect_grants_as_in_model(levels::guests, any_application_command);
}

RC_GTEST_PROP(ReplicaLaw, two_replicas_fed_the_same_log_are_equal_byte_for_byte, ()) {
  const std::vector<Draw> draws = *any_draws();
  RightShard right;
  Replica one;
  Replica other;
  CommandMaker maker(right);
  for_each_entry(draws, maker, [&](const log::Entry& entry, const Draw& draw) {
    (void)right.apply(entry);
    const std::string bytes = draw[2] % 16 == 15 ? "\xff garbage" : entry.SerializeAsString();
    (void)one.apply(bytes, draw[2] % 16 != 14);
    (void)other.apply(bytes, draw[2] % 16 != 14);
    if (draw[3] % 4 == 3) other.restart();
  });
  RC_ASSERT(first_difference(one.store().rows(), other.store().rows()) == "");
}

RC_GTEST_PROP(ReplicaLaw, one_entry_that_differed_shows_in_the_rolling_hash_ever_after, ()) {
  const std::vector<Draw> draws = *any_draws();
  RightShard right;
  Replica one;
  Replica other;
  CommandMaker maker(right);
  for_each_entry(draws, maker, [&](const log::Entry& entry, const Draw&) {
    (void)right.apply(entry);
    (void)one.apply(entry.SerializeAsString(), true);
    log::Entry changed = entry;
    if (right.index() == RaftIndex(1)) {
      changed.set_log_time_ms(*rc::gen::inRange<std::int64_t>(10'000'000, 20'000'000));
    }
    (void)other.apply(changed.SerializeAsString(), true);
  });
  const auto hash = [](const Replica& replica) {
    state::Shard numbers;
    numbers.ParseFromString(replica.store().get(keys::numbers(here)).value_or(""));
    return numbers.rolling_hash();
  };
  RC_ASSERT(hash(one) != hash(other));
}

}  // namespace
}  // namespace chasqui::model
