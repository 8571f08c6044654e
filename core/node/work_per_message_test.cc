// Upper bounds on the work that one message causes in all nodes together. Time is virtual, so the counts are exact.
//
// A message of 100 bytes is sent, pushed, acknowledged and read a second later, and all deferred work finishes before
// the next one. Lower a bound when you remove work. Raise one only if the feature is worth the cost.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/testing/club.h"
#include "core/testing/nodes.h"
#include "core/testing/town.h"

namespace chasqui::work_per_message_test {
namespace {

enum Kind { LogEntries, LogBytes, RowsWritten, BytesWritten, Lookups, RangeReads, SessionWrites, PeerFrames, Kinds };
constexpr std::array<const char*, Kinds> names{"log entries",   "log bytes",   "rows written",   "bytes written",
                                               "store lookups", "range reads", "session writes", "peer frames"};
using Work = std::array<std::int64_t, Kinds>;

// The bounds per message, in the order of `Kind`. Peer frames include the heartbeats of the shards that it wakes.
constexpr Work direct_on_one_node{7, 470, 9, 710, 0, 0, 6, 0};
constexpr Work direct_on_three_nodes{25, 1471, 30, 2650, 0, 0, 8, 76};
constexpr Work direct_without_row_cache{7, 470, 9, 710, 7, 0, 6, 0};
constexpr Work group_on_one_node{12, 1435, 42, 3966, 2, 0, 24, 0};
constexpr Work group_on_three_nodes{36, 4329, 64, 6881, 3, 0, 25, 129};

// A direct conversation if it has two members, and otherwise a group. The first two members take turns to send.
class Chat {
 public:
  Chat(std::size_t nodes, std::size_t members, const Limits& limits = Limits::bench()) : world_(nodes, {16}, limits) {
    world_.run_for(seconds(15));  // the feature level rises and the leaders settle
    std::vector<UserId> users;
    for (std::size_t i = 0; i < members; ++i) {
      const testing::Login login = world_.provision(absl::StrCat("user", i));
      users.push_back(login.user);
      phones_.push_back(world_.connect(1 + i % nodes, login));
    }
    id_ = members == 2 ? ConversationId::direct(users[0], users[1]) : ConversationId::group(users[0], 1);
    if (id_.is_group()) create_group(users);
    // Both senders fill their deduplication windows.
    while (sent_[1] <= bounds::outbox_window) send();
    exchange();
    exchange();
    world_.on_output = [this](const Output& output) { count(output); };
  }

  // Returns the mean work per message, rounded up, less the work of an idle cluster in the same time.
  Work measure() {
    constexpr std::int64_t messages = 4;
    const Work before = total();
    const MonoTime since = world_.now().mono;
    for (std::int64_t i = 0; i < messages; ++i) exchange();
    const Work busy = total();
    world_.run_for(world_.now().mono - since);
    const Work idle = total();
    Work work{};
    for (std::size_t kind = 0; kind < Kinds; ++kind) {
      work[kind] = (busy[kind] - before[kind] - (idle[kind] - busy[kind]) + messages - 1) / messages;
    }
    return work;
  }

 private:
  void create_group(const std::vector<UserId>& users) {
    client::GroupChange change = testing::create_group("Club", {});
    for (std::size_t i = 1; i < users.size(); ++i) change.mutable_create()->add_members(users[i].value());
    world_.send_frame(phones_[0], testing::change_frame(++sent_[0], id_, change));
    ++head_;
    world_.run_for(seconds(1));
  }

  testing::Client send() {
    const std::size_t sender = head_++ % 2;
    world_.send_frame(phones_[sender], testing::text_frame(++sent_[sender], id_, std::string(100, 'x')));
    world_.run_for(milliseconds(50));
    return phones_[sender];
  }

  void acknowledge(const testing::Client& sender, std::uint64_t read_seq) {
    client::ClientFrame frame = testing::ack(id_, head_);
    frame.set_request_id(1);
    frame.mutable_ack()->set_read_seq(read_seq);
    for (const testing::Client& phone : phones_) {
      if (phone == sender) continue;
      EXPECT_TRUE(std::ranges::any_of(
          world_.received(phone),
          [this](const client::ServerFrame& received) { return received.push().event().seq() == head_; }))
          << "message " << head_ << " was not pushed";
      world_.send_frame(phone, frame);
    }
  }

  // Takes 5 s, which is the period of an idle cluster's work.
  void exchange() {
    const testing::Client sender = send();
    acknowledge(sender, 0);
    world_.run_for(seconds(1));
    acknowledge(sender, head_);
    world_.run_for(milliseconds(3950));
    EXPECT_TRUE(std::ranges::any_of(
        world_.received(sender),
        [this](const client::ServerFrame& frame) {
          const auto is_read = [this](const auto& marks) { return marks.read_seq() == head_; };
          return is_read(frame.receipt()) || std::ranges::any_of(frame.group_receipts().members(), is_read);
        }))
        << "message " << head_ << " has no read receipt";
  }

  void count(const Output& output) {
    if (const auto* append = std::get_if<LogAppend>(&output)) {
      outputs_[LogEntries] += std::ssize(append->entries);
      for (const LogEntry& entry : append->entries)
        outputs_[LogBytes] += entry.payload ? std::ssize(*entry.payload) : 0;
    }
    if (const auto* read = std::get_if<Read>(&output)) outputs_[RangeReads] += std::ssize(read->ranges);
    // The reactor joins the frames that one turn has for a session.
    const auto* send = std::get_if<SessionSend>(&output);
    if (send != nullptr && writes_.emplace(world_.now().mono, send->session).second) ++outputs_[SessionWrites];
    if (std::holds_alternative<PeerSend>(output)) ++outputs_[PeerFrames];
  }

  [[nodiscard]] Work total() const {
    Work work = outputs_;
    for (std::size_t node = 1; node <= world_.count(); ++node) {
      const testing::MemStore::Counts& counts = world_.store_of(node).counts();
      work[RowsWritten] += static_cast<std::int64_t>(counts.rows_written);
      work[BytesWritten] += static_cast<std::int64_t>(counts.bytes_written);
      work[Lookups] += static_cast<std::int64_t>(counts.lookups);
    }
    return work;
  }

  testing::Nodes world_;
  std::vector<testing::Client> phones_;
  ConversationId id_;
  std::array<std::uint64_t, 2> sent_{};
  std::uint64_t head_ = 0;
  Work outputs_{};
  std::set<std::pair<MonoTime, SessionId>> writes_;
};

void expect_at_most(const Work& actual, const Work& bounds) {
  for (std::size_t kind = 0; kind < Kinds; ++kind) {
    EXPECT_LE(actual[kind], bounds[kind]) << names[kind] << "; all counts are {" << absl::StrJoin(actual, ", ") << "}";
  }
}

TEST(WorkPerMessage, a_direct_message_on_one_node_stays_within_its_bounds) {
  expect_at_most(Chat(1, 2).measure(), direct_on_one_node);
}

TEST(WorkPerMessage, a_direct_message_on_three_nodes_stays_within_its_bounds) {
  expect_at_most(Chat(3, 2).measure(), direct_on_three_nodes);
}

TEST(WorkPerMessage, a_direct_message_without_a_row_cache_stays_within_its_bounds) {
  Limits limits = Limits::bench();
  limits.overlay_bytes_max = 1;
  expect_at_most(Chat(1, 2, limits).measure(), direct_without_row_cache);
}

TEST(WorkPerMessage, a_message_to_a_group_of_eight_on_one_node_stays_within_its_bounds) {
  expect_at_most(Chat(1, 8).measure(), group_on_one_node);
}

TEST(WorkPerMessage, a_message_to_a_group_of_eight_on_three_nodes_stays_within_its_bounds) {
  expect_at_most(Chat(3, 8).measure(), group_on_three_nodes);
}

}  // namespace
}  // namespace chasqui::work_per_message_test
