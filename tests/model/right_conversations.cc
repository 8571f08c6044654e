// What is stored of conversations, against the model: by the simulator's own judge, and what that leaves out, since
// there whoever is told of it is watched: who sees what, what is told of marks, and what is unread.
#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "core/shard/counts.h"
#include "core/shard/group.h"
#include "core/shard/receipts.h"
#include "sim/invariants/i35_rows.h"
#include "tests/model/right_rows.h"

namespace chasqui::model {
namespace {

template <class Row>
std::optional<Row> row_of(const testing::MemStore& store, const std::string& key) {
  Row row;
  const auto bytes = store.get(key);
  return bytes && row.ParseFromString(*bytes) ? std::optional(std::move(row)) : std::nullopt;
}

class Comparison {
 public:
  Comparison(const RightShard& shard, const testing::MemStore& store, const ConversationId& id)
      : shard_(shard),
        model_(shard.model()),
        store_(store),
        id_(id),
        header_(row_of<state::Header>(store, keys::header(here, id))) {}

  std::string fault() {
    if (!header_) return "there is no header";
    if (std::string wrong = fault_of_rows(); !wrong.empty()) return wrong;
    if (id_.is_group()) return fault_of_members();
    for (const UserId user : {id_.lower(), id_.higher()}) {
      const state::DirectMember& member = header_->members(user == id_.lower() ? 0 : 1);
      if (std::string wrong = fault_of_counts(user, member.counts()); !wrong.empty()) return wrong;
      if (std::string wrong = fault_of_told(user); !wrong.empty()) return wrong;
    }
    return "";
  }

 private:
  std::string fault_of_rows() {
    std::vector<client::Event> events;
    for (Seq seq(1); seq.value() <= header_->head(); seq = seq.next()) {
      if (auto event = row_of<client::Event>(store_, keys::event(here, id_, seq))) events.push_back(*std::move(event));
    }
    group_ = row_of<state::Group>(store_, keys::group(here, id_));
    sim::RowsRight judge(model_);
    const auto floor = row_of<state::Floor>(store_, keys::floor(here, id_));
    judge.see(0, sim::RowsFound{0, id_, &*header_, group_ ? &*group_ : nullptr, &events, floor ? &*floor : nullptr});
    return judge.violations().empty() ? "" : judge.violations().front().what;
  }

  // What the other is told of this user's marks.
  std::string fault_of_told(UserId user) {
    const UserId other = user == id_.lower() ? id_.higher() : id_.lower();
    if (user == other) return "";
    const shard::ToldMarks told = shard::told_of(*header_, id_, user, other);
    const sim::Model::Marks right = model_.marks_told(id_, user);
    const bool is_less = told.delivered <= right.delivered && told.read <= right.read;
    const bool is_right = told.delivered == right.delivered && told.read == right.read;
    if (is_right || (is_less && shard_.may_have_forgotten_told())) return "";
    return absl::StrCat("of user ", user.value(), " the other is told ", told.delivered.value(), " and ",
                        told.read.value(), ", not ", right.delivered.value(), " and ", right.read.value());
  }

  std::string fault_of_members() {
    const sim::GroupModel& group = *model_.group(id_);
    for (const UserId user : group.who_knew()) {
      const auto former = row_of<state::FormerMember>(store_, keys::former(here, id_, user));
      const state::Member* member = shard::find_member(*group_, user);
      if (member != nullptr && member->is_passive() != model_.is_passive(id_, user)) return "a passive flag differs";
      if (member == nullptr && !former) return absl::StrCat("user ", user.value(), " was never a member");
      const shard::Intervals& intervals = former ? former->intervals() : member->intervals();
      for (Seq seq(1); seq <= model_.head(id_); seq = seq.next()) {
        if (shard::sees(intervals, seq) == group.sees(user, seq)) continue;
        return absl::StrCat("whether user ", user.value(), " sees ", seq.value());
      }
      const auto counts = row_of<state::MemberCounts>(store_, keys::member_counts(here, id_, user));
      if (former) continue;  // is told no more
      if (std::string wrong = fault_of_counts(user, counts.value_or(state::MemberCounts())); !wrong.empty()) {
        return wrong;
      }
    }
    return "";
  }

  std::string fault_of_counts(UserId user, const state::MemberCounts& row) {
    const Counts counts = shard::told_counts(row, header_->messages());
    const sim::Model::Unread right = model_.unread(id_, user);
    if (right == sim::Model::Unread{counts.unread(), counts.unread_mentions()}) return "";
    return absl::StrCat("for user ", user.value(), " ", counts.unread(), " messages and ", counts.unread_mentions(),
                        " mentions are unread, not ", right.messages, " and ", right.mentions);
  }

  const RightShard& shard_;
  const sim::Model& model_;
  const testing::MemStore& store_;
  const ConversationId& id_;
  std::optional<state::Header> header_;
  std::optional<state::Group> group_;
};

}  // namespace

std::string fault_of_conversations(const RightShard& shard, const testing::MemStore& store) {
  for (const auto& [id, conversation] : shard.model().conversations()) {
    if (std::string wrong = Comparison(shard, store, id).fault(); !wrong.empty()) {
      return absl::StrCat(id.hex(), ": ", wrong);
    }
  }
  return "";
}

}  // namespace chasqui::model
