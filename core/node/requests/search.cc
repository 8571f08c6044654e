// Searches one conversation by a bounded scan (docs/decisions/0070-search-by-scanning.md).
//
// A request takes up to three reads: who the reader is, one range of events that the reader sees, and the edits of the
// messages in that range. The worker's filter only saves time. Every decision is made here, on the event as the reader
// sees it, so neither a match nor the cursor depends on the words of a withheld message.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/few.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/base/text.h"
#include "core/node/requests/history.h"
#include "core/node/requests/requests.h"
#include "core/shard/gates.h"
#include "core/shard/group.h"
#include "core/shard/message_query.h"

namespace chasqui::requests {
namespace {

class SearchRun : public std::enable_shared_from_this<SearchRun> {
 public:
  SearchRun(Service& node, Shard& shard, RequestPtr request, const ConversationId& conversation)
      : node_(node),
        shard_(shard),
        request_(std::move(request)),
        conversation_(conversation),
        query_(std::make_shared<shard::MessageQuery>(search(), request_->user)) {}

  void start(Now now, Outputs& out) {
    node_.read_fresh(now, shard_, request_->asker, with_membership({}), then(&SearchRun::on_membership), out);
  }

 private:
  static constexpr std::uint64_t usual_matches = 50;
  static constexpr std::uint64_t scan_bytes_max = std::uint64_t{1} << 20U;
  static constexpr std::uint64_t edits_read_max = 128;
  static constexpr std::uint64_t charged_events_min = 64;  // A request costs about as much as these.

  using Step = void (SearchRun::*)(Now, ReadDone&, Outputs&);

  [[nodiscard]] const client::Search& search() const { return request_->frame.search(); }

  // A replica that no longer leads may lose its rows, and a missing row must never read as "no match".
  Service::Continuation then(Step step) {
    return [self = shared_from_this(), step](Now now, ReadDone& done, Outputs& out) {
      if (self->shard_.led()) return ((*self).*step)(now, done, out);
      self->node_.respond(now, self->request_->asker, moved_from(self->node_.router(), self->shard_.id), out);
    };
  }

  [[nodiscard]] std::vector<RangeRead> with_membership(std::vector<RangeRead> reads) const {
    reads.push_back(RangeRead::row(keys::header(shard_.id, conversation_)));
    if (!conversation_.is_group()) return reads;
    reads.push_back(RangeRead::row(keys::group(shard_.id, conversation_)));
    reads.push_back(RangeRead::row(keys::former(shard_.id, conversation_, request_->user)));
    return reads;
  }

  // Takes the results of with_membership() from position `at` on. Returns false if the user has never been a member.
  [[nodiscard]] bool take_membership(const ReadDone& done, std::size_t at) {
    const auto header = parsed<state::Header>(done, at);
    const Seq head(header ? header->head() : 0);
    floor_ = Seq(header ? header->floor_seq() : 0);
    if (!conversation_.is_group()) {
      visible_.clear();
      if (head) visible_.push_back({Seq(1), head});
      return true;
    }
    const auto group = parsed<state::Group>(done, at + 1);
    const auto former = parsed<state::FormerMember>(done, at + 2);
    const state::Member* member = group ? shard::find_member(*group, request_->user) : nullptr;
    if (!header || (member == nullptr && !former)) return false;
    visible_ = shard::visible(member != nullptr ? member->intervals() : former->intervals(), head);
    return true;
  }

  [[nodiscard]] bool is_visible(Seq seq) const {
    return std::ranges::any_of(visible_, [seq](const auto& range) { return range.from <= seq && seq <= range.to; });
  }

  // Returns the newest range of visible events between `after_seq` and `before`.
  [[nodiscard]] std::optional<shard::SeqRange> range_below(Seq before) const {
    const Seq after = std::max(Seq(search().after_seq()), floor_);
    for (auto range = visible_.rbegin(); range != visible_.rend(); ++range) {
      const Seq to = std::min(range->to, Seq(before.value() - 1));  // 0 wraps around, and so sets no bound.
      if (range->from <= to && after < to) return shard::SeqRange{std::max(range->from, after.next()), to};
    }
    return std::nullopt;
  }

  void on_membership(Now now, ReadDone& done, Outputs& out) {
    if (!take_membership(done, 0))
      return node_.refuse(now, request_->asker, client::PERMISSION_DENIED, not_a_member, out);
    if (search().history_epoch() != 0 && HistoryEpoch(search().history_epoch()) != shard_.machine.history_epoch()) {
      return node_.refuse(now, request_->asker, client::FAILED_PRECONDITION,
                          "the server was restored during this search: start it again", out);
    }
    const std::optional<shard::SeqRange> range = range_below(Seq(search().before_seq()));
    if (!range) return respond(now, out);
    const std::uint64_t burst = node_.limits().search_events_user_burst;
    const std::uint64_t events =
        std::min({range->to.value() - range->from.value() + 1, CHASQUI_FEW(bounds::search_scan_events_max), burst});
    reached_ = Seq(range->to.value() - events + 1);
    RangeRead rows{keys::event(shard_.id, conversation_, reached_),
                   keys::event(shard_.id, conversation_, range->to.next()), events, scan_bytes_max, true};
    // The membership is read again, because the rows may name edits that are newer than the first read.
    SearchRead scan{.user = request_->user,
                    .charged_events = std::min(std::max(events, charged_events_min), burst),
                    .ranges = with_membership({std::move(rows)}),
                    .filter = query_};
    node_.scan_for(now, request_->asker, std::move(scan), then(&SearchRun::on_events), out);
  }

  [[nodiscard]] client::Event as_read(Now now, const Row& row) const {
    client::Event event;
    if (!event.ParseFromString(row.value) || !is_visible(Seq(event.seq()))) return {};
    if (conversation_.is_group()) {
      forget_later(event, visible_.back().to.value());
    } else {
      event = shard::as_seen(std::move(event), request_->user);
    }
    hide_expired(node_.clock(), now, event);
    return event;
  }

  // A member who was away when the message was edited still reads the original.
  [[nodiscard]] bool has_visible_edit(const client::Event& message) const {
    return is_visible(Seq(message.edited_by()));
  }

  void on_events(Now now, ReadDone& done, Outputs& out) {
    if (!take_membership(done, 1))
      return node_.refuse(now, request_->asker, client::PERMISSION_DENIED, not_a_member, out);
    const RangeResult& scanned = done.results.at(0);
    if (scanned.more && !scanned.rows.empty()) reached_ = Seq(keys::parse(scanned.rows.back().key)->number);
    SearchRead edits{.user = request_->user};
    for (const Row& row : scanned.rows) {
      if (row.value.empty()) continue;
      client::Event event = as_read(now, row);
      if (event.seq() == 0 || event.withheld()) continue;
      if (query_->ends_at(event)) {
        reached_ = Seq();
        break;
      }
      if (!query_->admits(event)) continue;
      const Seq seq(event.seq());
      if (has_visible_edit(event))
        edits.ranges.push_back(RangeRead::row(keys::event(shard_.id, conversation_, Seq(event.edited_by()))));
      candidates_.push_back(std::move(event));
      if (edits.ranges.size() == CHASQUI_FEW(edits_read_max) || candidates_.size() == edits_read_max + limit()) {
        reached_ = seq;
        break;
      }
    }
    ReadDone none;
    if (edits.ranges.empty()) return on_edits(now, none, out);
    node_.scan_for(now, request_->asker, std::move(edits), then(&SearchRun::on_edits), out);
  }

  void on_edits(Now now, ReadDone& done, Outputs& out) {
    auto edit_rows = done.results.begin();
    std::uint64_t bytes = 0;  // which bounds this step's work, and the page
    for (client::Event& message : candidates_) {
      const Seq seq(message.seq());
      std::optional<client::Event> edit;
      if (has_visible_edit(message)) {
        CHASQUI_ASSERT(edit_rows != done.results.end(), "each visible edit was read");
        const std::vector<Row>& rows = (edit_rows++)->rows;
        edit = rows.empty() ? client::Event() : as_read(now, rows.front());
        bytes += edit->ByteSizeLong();
      }
      if (query_->matches(message, edit ? &*edit : nullptr)) {
        bytes += message.ByteSizeLong();
        client::SearchMatch& match = *page_.add_matches();
        *match.mutable_message() = std::move(message);
        if (edit) *match.mutable_edit() = *std::move(edit);
      }
      if (std::cmp_equal(page_.matches_size(), limit()) || bytes >= node_.limits().page_bytes_max / 2) {
        reached_ = seq;
        break;
      }
    }
    respond(now, out);
  }

  [[nodiscard]] std::uint64_t limit() const {
    return std::min<std::uint64_t>(search().limit() == 0 ? usual_matches : search().limit(),
                                   node_.limits().page_events_max);
  }

  void respond(Now now, Outputs& out) {
    CHASQUI_ASSERT(search().before_seq() == 0 || reached_ < Seq(search().before_seq()), "each page makes progress");
    page_.set_conversation(conversation_.str());
    page_.set_history_epoch(static_cast<std::uint32_t>(shard_.machine.history_epoch().value()));
    if (reached_ && range_below(reached_)) page_.set_next_before_seq(reached_.value());
    client::ServerFrame frame;
    *frame.mutable_search() = std::move(page_);
    node_.respond(now, request_->asker, std::move(frame), out);
  }

  Service& node_;
  Shard& shard_;
  RequestPtr request_;
  ConversationId conversation_;
  std::shared_ptr<const shard::MessageQuery> query_;
  shard::VisibleRanges visible_;
  Seq floor_;
  Seq reached_;                            // The page covers the events from here up. 0: no older event can match.
  std::vector<client::Event> candidates_;  // newest first
  client::SearchPage page_;
};

}  // namespace

void search(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const auto refuse = [&](client::Code code, std::string why) {
    node.refuse(now, request->asker, code, std::move(why), out);
  };
  if (shard.machine.level() < levels::search)
    return refuse(client::UNIMPLEMENTED, "this cluster cannot search yet: ask its operator to finish the upgrade");
  const auto conversation = ConversationId::parse(request->frame.search().conversation());
  if (!conversation) return refuse(client::INVALID_ARGUMENT, malformed_conversation);
  if (const absl::Status status = shard::check_search(request->frame.search()); !status.ok())
    return refuse(client::INVALID_ARGUMENT, std::string(std_view(status.message())));
  if (!conversation->may_have_member(request->user)) return refuse(client::PERMISSION_DENIED, not_a_member);
  std::make_shared<SearchRun>(node, shard, request, *conversation)->start(now, out);
}

}  // namespace chasqui::requests
