// What has changed in a user's index: a page of it, newest first. Its first one may be the answer to a Hello.
#include <map>
#include <utility>

#include "core/base/keys.h"
#include "core/base/points.h"
#include "core/node/requests/requests.h"
#include "core/shard/gates.h"

namespace chasqui::requests {
namespace {

struct Page {
  bool is_first = false;
  std::optional<client::HelloAnswer> hello;  // which it goes into
  client::SyncPage answer;
  std::vector<ConversationId> conversations;  // that changed, newest first
  // The updates that were waiting when the read began. They may be applied before it ends, and it does not see them.
  std::map<ConversationId, Owed> pending = {};
};

// From the rows: versions that changed, the newest of all, the account.
void take_versions(const Service& node, const ReadDone& done, Page& page) {
  if (done.results.size() < 3) return;
  Version last;  // of which the page tells
  for (const Row& row : done.results[0].rows) {
    const auto key = keys::parse(row.key);
    state::Version version;
    if (!key || !version.ParseFromString(row.value)) continue;
    const std::size_t together = page.conversations.size() + static_cast<std::size_t>(version.conversations_size());
    if (!page.conversations.empty() && together > node.limits().page_events_max) {
      page.answer.set_next_below(last.value());
      break;
    }
    for (const std::string& bytes : version.conversations()) {
      if (const auto conversation = ConversationId::parse(bytes)) page.conversations.push_back(*conversation);
    }
    last = Version(key->number);
    if (done.results[0].more) page.answer.set_next_below(key->number);
  }
  if (done.results[1].rows.empty()) return;
  if (const auto key = keys::parse(done.results[1].rows[0].key)) page.answer.set_top_version(key->number);
  page.answer.set_top_time_ms(parsed_or_empty<state::Version>(done, 1).time_ms());
}

// Marks that are on their way into the index, told early; all come again with their version. After the others: a device
// that is told of an older head first may take the conversation for one that it has whole.
void put_pending(const Service& node, const Shard& shard, UserId user, std::map<ConversationId, Owed> pending,
                 client::SyncPage& page) {
  if (shard.led()) shard.leading->notify.pending(user, pending);
  if (!pending.empty()) CHASQUI_MARK("pending_mark_told");
  for (const auto& [conversation, mark] : pending) {
    if (static_cast<std::size_t>(page.entries_size()) >= node.limits().page_events_max) break;
    client::IndexEntry& entry = *page.add_entries();
    entry.set_conversation(conversation.str());
    put_index_marks(mark.marks(), entry);
  }
}

// `done`: the index entries of its conversations.
client::ServerFrame filled(const Service& node, Now now, const Shard& shard, UserId user, Page page,
                           const ReadDone& done) {
  for (std::size_t i = 0; i < page.conversations.size() && i < done.results.size(); ++i) {
    const auto row = parsed<state::Index>(done, i);
    if (!row) continue;
    client::IndexEntry& entry = *page.answer.add_entries();
    entry.set_conversation(page.conversations[i].str());
    put_index_marks(index_marks_of(*row), entry);
    entry.set_version(row->version());
    entry.set_hides(row->hides());
    entry.set_gate(shard::gate_of(*row, page.conversations[i]));
    entry.set_is_invitation(shard::is_invitation(*row));
  }
  if (page.is_first) put_pending(node, shard, user, std::move(page.pending), page.answer);
  client::ServerFrame frame;
  if (!page.hello) {
    *frame.mutable_sync() = std::move(page.answer);
    return frame;
  }
  client::HelloAnswer& answer = *frame.mutable_hello();
  answer = *std::move(page.hello);
  answer.set_history_epoch(static_cast<std::uint32_t>(shard.machine.history_epoch().value()));
  answer.set_erase_before_ms(node.client_cutoff_ms());
  answer.set_time_ms(node.clock().erasure_time(now).ms);
  if (answer.time_ms() < now.wall.ms) answer.set_unconfirmed_time_ms(now.wall.ms);
  *answer.mutable_sync() = std::move(page.answer);
  return frame;
}

void read_entries(Service& node, Now now, Shard& shard, const RequestPtr& request, Page page, Outputs& out) {
  std::vector<RangeRead> rows;
  rows.reserve(page.conversations.size());
  for (const ConversationId& conversation : page.conversations) {
    rows.push_back(RangeRead::row(keys::index(shard.id, request->user, conversation)));
  }
  const auto finish = [&node, &shard, request, page = std::move(page)](Now then, ReadDone& done, Outputs& more) {
    node.respond(then, request->asker, filled(node, then, shard, request->user, page, done), more);
  };
  if (!rows.empty()) return node.read_for(now, request->asker, std::move(rows), finish, out);
  ReadDone none;
  finish(now, none, out);
}

}  // namespace

void sync_since(Service& node, Now now, Shard& shard, const RequestPtr& request, Version since, Version below,
                std::optional<client::HelloAnswer> hello, Outputs& out) {
  const auto again = [&node, &shard, request, since, below, hello](Now then, Outputs& more) {
    sync_since(node, then, shard, request, since, below, hello, more);
  };
  if (!node.fresh(now, shard, request->asker, again, out)) return;
  if (hello && hello->is_link()) {
    // The page promises another, which the gateway refuses. Otherwise, the client would report that it has all chats.
    Page empty{false, hello, {}, {}};
    empty.answer.set_next_below(1);
    return read_entries(node, now, shard, request, std::move(empty), out);
  }
  RangeRead changed;
  changed.begin = keys::version(shard.id, request->user, since == last_version ? since : since.next());
  changed.end = keys::version(shard.id, request->user, below ? below : last_version);
  changed.rows_max = CHASQUI_MAYBE("short_page") ? 1 : node.limits().page_events_max;
  changed.bytes_max = node.limits().page_bytes_max / 4;  // their entries take about four times as much
  changed.backwards = true;
  RangeRead top;  // the user's newest version, also when nothing is newer than `since`
  top.begin = keys::version(shard.id, request->user, Version());
  top.end = keys::version(shard.id, request->user, last_version);
  top.backwards = true;
  if (changed.begin > changed.end) changed.begin = changed.end;
  // Read once the session is registered: what changes after this is told to it.
  const RangeRead privacy = RangeRead::row(keys::account(shard.id, request->user));
  std::vector<RangeRead> ranges{changed, top, privacy};
  // No version up to the device's can be newer than the device's, unless versions have been reused.
  if (hello && request->frame.hello().synced_time_ms() > 0)
    ranges.push_back({top.begin, changed.begin, 1, top.bytes_max, true});
  std::map<ConversationId, Owed> pending;
  if (!below && shard.led()) shard.leading->notify.pending(request->user, pending);
  node.read_for(
      now, request->asker, std::move(ranges),
      [&node, &shard, request, hello, pending, is_first = !below](Now then, ReadDone& done, Outputs& more) {
        Page page{is_first, hello, {}, {}, pending};
        take_versions(node, done, page);
        if (page.hello) {
          const auto account = parsed_or_empty<state::Account>(done, 2);
          page.hello->set_reads_private(account.reads_private());
          page.hello->set_privacy_changes(account.privacy_changes());
          if (!account.quiet().empty()) (void)page.hello->mutable_quiet()->ParseFromString(account.quiet());
          page.hello->set_settings_version(account.settings_version());
          page.hello->set_is_rolled_back(done.results.size() > 3 && parsed_or_empty<state::Version>(done, 3).time_ms() >
                                                                        request->frame.hello().synced_time_ms());
        }
        read_entries(node, then, shard, request, std::move(page), more);
      },
      out);
}

void sync(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const client::Sync& sync = request->frame.sync();
  sync_since(node, now, shard, request, Version(sync.since_version()), Version(sync.below_version()), std::nullopt,
             out);
}

}  // namespace chasqui::requests
