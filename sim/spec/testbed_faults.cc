// The part of Testbed that disturbs the cluster between two requests. A single fault has an exact outcome too.
#include "core/restore/restore.h"
#include "core/testing/restored_nodes.h"
#include "sim/spec/reading.h"
#include "sim/spec/testbed.h"

namespace chasqui::sim::spec {
namespace {

// The senders of deleted events are unknown, so a receipt that passes one counts as lost for all members.
bool has_group_with_floor(const Model& model) {
  return std::ranges::any_of(model.conversations(),
                             [](const auto& entry) { return entry.first.is_group() && entry.second.floor > 0; });
}

}  // namespace
namespace {

// These are the only differences that a restore of the present state may make.
void predict_restore(const Model& model, Account& account) {
  account.last_login += 100;
  std::erase_if(account.chats, [&](const auto& one) {
    const auto& [id, chat] = one;
    if (chat.head) return false;
    return id.is_group() ? !chat.is_announced : account.stance(id.other_than(account.id)) == client::REQUEST;
  });
  for (auto& [id, chat] : account.chats) {
    if (id.is_group() && !chat.is_announced) chat.invited = Seq();
    drop_if(*chat.settings.mutable_starred(), [head = model.head(id)](std::uint64_t seq) { return Seq(seq) > head; });
  }
}

}  // namespace

// Retries and refreshes would hide a message that is lost every time, so they must not happen here.
void Testbed::watch_for_repairs() {
  cluster_.on_output = [this](const Output& output) {
    using enum NoteKind;
    constexpr NoteKind repairs[] = {ShardFollows,     ReplicaStopped, MalformedEntry, SessionBehind,
                                    BadFrame,         CommandExpired, FeedResent,     FeedParked,
                                    PeerFrameDropped, SnapshotWanted, ReplicaDiffers};
    if (const auto* append = std::get_if<LogAppend>(&output)) commands_.record(*append);
    const auto* note = std::get_if<Note>(&output);
    if (note != nullptr && state_.now_ms > disturbed_until_ms_ && std::ranges::count(repairs, note->kind) > 0)
      repair_ = absl::StrCat("a node reports the NoteKind ", static_cast<int>(note->kind));
  };
  cluster_.is_dropped = [this](std::size_t from, std::size_t to, const std::string& bytes) {
    peer::PeerFrame frame;
    frame.ParseFromString(bytes);
    if (frame.has_raft()) raft_active_ms_ = cluster_.now().wall.ms;
    if (frame.has_registration()) gaps_.erase({from, ShardId(frame.registration().shard())});
    if (cluster_.now().wall.ms < loses_until_ms_ && lost_kinds_.contains(frame.body_case())) {
      if (frame.has_tells()) gaps_.emplace(to, ShardId(frame.tells().shard()));
      return true;
    }
    if (state_.now_ms > disturbed_until_ms_ &&
        ((!frame.receipts().losses().empty() && !has_group_with_floor(state_.model)) ||
         (frame.has_registration() && state_.now_ms > sessions_changed_ms_ + 3 * step_ms)))
      repair_ = "a node sends " + text_of(frame);
    return false;
  };
}

void Testbed::allow_repairs() {
  disturbed_until_ms_ = state_.now_ms + 80'000;
}

// A node waits for its disk only for the rare rows that the prefetch does not predict (design_reference.md). Two
// commands in one entry can miss any row, but seldom.
void Testbed::check_prefetches() {
  using enum keys::Kind;
  for (std::size_t node = 1; node <= cluster_.count(); ++node) {
    const std::vector<std::string>& reads = cluster_.store(node).blocking_reads();
    std::set<keys::Kind> kinds;
    for (std::size_t& next = blocking_reads_[node]; next < reads.size(); ++next)
      kinds.insert(keys::parse(reads[next]).value().kind);
    for (const keys::Kind kind : kinds) {
      if (kind == Event || kind == Former || kind == Record || state_.now_ms <= disturbed_until_ms_) continue;
      // A small overlay can also evict a row between the prefetch and the entry.
      require(++waits_[{node, kind}] < (limits_.overlay_bytes_max < Limits::bench().overlay_bytes_max ? 12 : 4),
              "a node keeps waiting for its disk to read rows of keys::Kind ", static_cast<int>(kind));
    }
    if (dice_.chance(200'000)) cluster_.store(node).evict_all();
  }
}

std::size_t Testbed::elections() const {
  std::size_t count = 0;
  for (std::size_t node = 1; node <= cluster_.count(); ++node)
    count += cluster_.count_notes(node, NoteKind::ShardLeads);
  return count;
}

// The node hands its shards over, and sends its clients to other nodes.
void Testbed::drain(std::size_t node) {
  cluster_.input(node, Drain{});
  cluster_.run_for(seconds(5));
  require(cluster_.node(node).handed_over() && (cluster_.count() == 1 || cluster_.shards_led(node) == 0),
          "a node does not finish draining");
  for (const auto& [id, session] : sessions_) {
    if (session.client.node != node || cluster_.count() == 1) continue;
    const auto ends = cluster_.received(session.client, client::ServerFrame::kGoAway);
    require(ends.size() == 1 && ends[0].go_away().after_ms() == 0,
            "a draining node does not send a client to the others at once");
  }
}

// The others know that the node is dead, so they wait only for the end of its leases.
void Testbed::stay_down() {
  const std::int64_t lease_left_ms = std::max<std::int64_t>(
      raft_active_ms_ + static_cast<std::int64_t>(limits_.election_timeout_ms) - cluster_.now().wall.ms, 0);
  require(cluster_.run_until_ready(milliseconds(lease_left_ms + 700)),
          "the shards of a dead node get no leader in time");
  const std::size_t before = elections();
  cluster_.run_for(seconds(20));
  require(elections() == before, "leaders keep changing while a node is down");
}

void Testbed::lose_updates() {
  using Frame = peer::PeerFrame;
  constexpr Frame::BodyCase kinds[] = {Frame::kTells, Frame::kTells, Frame::kReceipts, Frame::kEphemerals,
                                       Frame::kSessionsGone};
  allow_repairs();
  for (int i = 0; i < 3; ++i) lost_kinds_.insert(any_of(dice_, kinds));
  loses_until_ms_ = state_.now_ms + static_cast<std::int64_t>(dice_.log_roll(20, 4'000));
}

void Testbed::break_link() {
  if (cluster_.count() == 1 || state_.now_ms <= disturbed_until_ms_) return;
  allow_repairs();
  const std::size_t before = elections();
  const std::size_t node = dice_.roll(1, cluster_.count());
  for (std::size_t other = 1; other <= cluster_.count(); ++other) {
    if (other != node) cluster_.cut(node, other);
  }
  cluster_.run_for(milliseconds(100));
  for (std::size_t other = 1; other <= cluster_.count(); ++other) {
    if (other != node) cluster_.mend(node, other);
  }
  cluster_.run_for(seconds(5));
  require(elections() == before, "a link that breaks for a moment causes an election");
}

void Testbed::restart(bool all_nodes) {
  const std::size_t first = all_nodes ? 1 : dice_.roll(1, cluster_.count());
  const std::size_t last = all_nodes ? cluster_.count() : first;
  allow_repairs();
  if (!all_nodes && dice_.chance(500'000)) drain(first);
  for (auto next = sessions_.begin(); next != sessions_.end();) {
    if (const auto& [id, session] = *next++; all_nodes || session.client.node == first) disconnect(id);
  }
  cluster_.set_account_policy(state_.policy);
  for (std::size_t node = first; node <= last; ++node) {
    if (dice_.chance(800'000)) cluster_.flush(node);
    cluster_.kill(node);
  }
  if (!all_nodes && cluster_.count() > 1) stay_down();
  start_nodes(first, last);
}

void Testbed::restore() {
  // A restore drops the invitations of blocked senders, and may revive older ones instead. I43 checks that.
  for (const auto& [user, account] : state_.accounts) {
    for (const auto& [id, chat] : account.chats) {
      if (chat.invited > chat.head && account.blocks(inviter_of(state_, account, id))) return;
    }
  }
  while (!sessions_.empty()) disconnect(sessions_.begin()->first);
  allow_repairs();
  const wire::Cells cells = cluster_.placement(1).cells();
  testing::MemStore::Rows rows;
  for (const ShardId shard : cells.shards()) testing::copy_from_leader(cluster_, shard, rows);
  testing::MemStore restored;
  testing::MemStore latest_rows;
  restored.set_rows(rows);
  latest_rows.set_rows(rows);
  const restore::State latest = testing::restorable(latest_rows, cells);
  const restore::Plan plan{restore::next_epoch({}, cluster_.now().wall), dice_.chance(500'000) ? &latest : nullptr};
  (void)restore::begin_new_history(testing::restorable(restored, cells), plan);
  testing::install_restored(cluster_, restored, cells);
  for (auto& [id, account] : state_.accounts) predict_restore(state_.model, account);
  start_nodes(1, cluster_.count());
}

void Testbed::follow_floors() {
  for (const auto& [id, conversation] : state_.model.conversations()) {
    if (!state_.model.can_raise_floor(id)) continue;
    const ShardId shard = shard_of(id, cluster_.placement(1).cells().first_count());
    testing::MemStore::Rows rows;
    testing::copy_from_leader(cluster_, shard, rows);
    state::Floor floor;
    if (const auto row = rows.find(keys::floor(shard, id)); row != rows.end()) floor.ParseFromString(row->second);
    if (floor.seq() > conversation.floor) commit(state_, LoggedRetention{id, 0});
  }
}

void Testbed::start_nodes(std::size_t first, std::size_t last) {
  for (std::size_t node = first; node <= last; ++node) {
    if (state_.trace) state_.trace(absl::StrCat("node ", node, " starts"));
    cluster_.restart(node);
    cluster_.store(node).evict_all();
  }
  state_.restarted_ms = state_.now_ms;
  for (auto& [id, account] : state_.accounts) account.quotas = {};
  cluster_.run_for(seconds(cluster_.count() == 1 ? 1 : 30));  // Leaders return to their preferred nodes.
}

void Testbed::add_cell() {
  if (cluster_.count() == 1 || cells_ == 2) return;
  allow_repairs();
  peer::MapWish wish;
  wish.mutable_add_cell()->set_number(++cells_);
  wish.mutable_add_cell()->set_shards(1);
  require(cluster_.wish(1, wish).code == 0, "a cell cannot be added");
  cluster_.run_for(seconds(15));
}

}  // namespace chasqui::sim::spec
