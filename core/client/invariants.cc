// The invariants of a client and its parts, checked after each call in dev, simulator and fuzz builds. Large
// collections are not walked, so that a check stays cheap.
#include <algorithm>

#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/client/acks.h"
#include "core/client/client_impl.h"
#include "core/client/inbox.h"
#include "core/client/outbox.h"
#include "core/client/sync.h"

namespace chasqui::client {
namespace {

constexpr std::uint64_t looked_at_most = 256;  // messages, conversations

}  // namespace

void ClientImpl::check_invariants() const {
  CHASQUI_ASSERT(frames_.empty(), "a call hands out every frame that it made");
  const std::uint64_t hellos = requests_.count(Asked::Hello);
  CHASQUI_ASSERT(hellos == (link_.state() == Link::State::Greeting ? 1U : 0U), "a new connection waits for one Hello");
  if (is_connected()) {
    CHASQUI_ASSERT(calls_.empty(), "the application's requests wait only for a session");
  } else {
    CHASQUI_ASSERT(requests_.size() == hellos, "without a session only Hello is unanswered");
  }
  CHASQUI_ASSERT(link_.state() != Link::State::Ended || calls_.empty(), "a client that has ended refuses all requests");
  CHASQUI_ASSERT(link_.is_up() || unserved_since_ == MonoTime::never(), "only a connection can be unserved");
  CHASQUI_ASSERT(given_up_.empty() || !journal_.is_safe(given_up_.front().first),
                 "a refusal is told once it is synced");
  settings_.check_invariants();
  journal_.check_invariants();
  link_.check_invariants();
  refusals_.check_invariants();
  requests_.check_invariants();
  outbox_.check_invariants(requests_);
  inbox_.check_invariants(requests_);
  gaps_.check_invariants();
  backfill_.check_invariants(requests_);
  acks_.check_invariants();
  sync_.check_invariants(requests_);
  identity_.check_invariants(requests_);
  hidden_.check_invariants(requests_);
  receipts_.check_invariants();
  unread_.check_invariants();
  gates_.check_invariants();
  watching_.check_invariants();
  phone_.check_invariants();
  partial_texts_.check_invariants();
}

void Journal::check_invariants() const {
  CHASQUI_ASSERT(waiting_.empty(), "a call hands out every record that it wrote");
  CHASQUI_ASSERT(persisted_ <= written_, "only what was written is synced");
}

void Link::check_invariants() const {
  CHASQUI_ASSERT(generation_ < generation_below_, "the journal reserves each generation that is used");
  CHASQUI_ASSERT(!is_up() || generation_ > 0, "each connection has a generation");
  CHASQUI_ASSERT(!held_ || (!is_up() && state_ != State::Connecting), "a link that is held does not connect");
  CHASQUI_ASSERT(state_ != State::Live || failures_ == 0, "an answered Hello resets the backoff");
  CHASQUI_ASSERT(answer_by_ == MonoTime::never() || is_up() || state_ == State::Connecting,
                 "only a connection is checked");
}

void LoginRefusals::check_invariants() const {
  CHASQUI_ASSERT(refusers_.size() <= refusals_ && refusers_.empty() == (refusals_ == 0), "each refusal has a server");
  CHASQUI_ASSERT(refusers_.size() <= server_.count, "only a listed server's refusal is doubted");
}

void Requests::check_invariants() const {
  std::uint64_t counted = 0;
  for (const std::uint64_t of_kind : count_) counted += of_kind;
  CHASQUI_ASSERT(counted == open_.size(), "each open request is counted under its kind");
  CHASQUI_ASSERT(open_.empty() || open_.rbegin()->first <= last_id_, "no id is given twice");
  CHASQUI_ASSERT(count(Asked::Ping) <= 1, "one Ping at a time");
  CHASQUI_ASSERT(count(Asked::Logout) <= 1, "one Logout at a time");
}

void Outbox::check_invariants(const Requests& requests) const {
  CHASQUI_ASSERT(in_flight_ <= in_flight_max, "so many leave before one is answered");
  CHASQUI_ASSERT(in_flight_bytes_ <= in_flight_bytes_max || in_flight_ == 1, "nor more than a server reads soon");
  CHASQUI_ASSERT(size_ <= bounds::outbox_messages_max, "one more is not taken");
  CHASQUI_ASSERT(unsafe_.empty() || unsafe_.front().first <= unsafe_.back().first, "records are synced in their order");
  CHASQUI_ASSERT(unsafe_.empty() || !journal_.is_safe(unsafe_.front().first), "a synced record has woken its lane");
  CHASQUI_ASSERT(in_flight_ == requests.count(Asked::Send), "each message in flight has a request that can time out");
  CHASQUI_ASSERT(files_under_way_.size() <= files_at_once_max, "uploads are bounded");
  CHASQUI_ASSERT(doubted_.size() <= files_under_way_.size(), "a doubted upload holds up the next one");
  for (const auto& [conversation, upload] : files_under_way_) {
    const OutboxSeq ticket = upload.first;
    const auto waits = [ticket](const Entry& entry) { return entry.ticket == ticket && entry.is_unfinished; };
    CHASQUI_ASSERT(std::ranges::any_of(lanes_.at(conversation).entries, waits), "a message waits for each upload");
  }
  CHASQUI_ASSERT(unfinished_ == 0 || wrote_unfinished_, "the journal holds each unfinished message");
  retries_.check_invariants();
  files_later_.check_invariants();
  if (size_ > looked_at_most || lanes_.size() > looked_at_most) return;
  std::uint64_t entries = 0;
  std::uint64_t in_flight = 0;
  std::uint64_t in_flight_bytes = 0;
  std::uint64_t unfinished = 0;
  for (const auto& [conversation, lane] : lanes_) {
    CHASQUI_ASSERT(lane.in_flight <= lane.entries.size(), "what is in flight has no answer yet");
    CHASQUI_ASSERT(lane.window > 0 && lane.window <= bounds::client_unanswered_max, "one may always leave");
    CHASQUI_ASSERT(!lane.going_back || lane.in_flight > 0, "a lane goes on once all its answers are in");
    CHASQUI_ASSERT(!lane.renumber_from || lane.in_flight > 0, "renumbering waits only for answers");
    for (std::uint64_t i = 0; i < lane.in_flight && !lane.going_back; ++i) {
      CHASQUI_ASSERT(lane.entries[i].in_flight, "the oldest leave first");
    }
    std::uint64_t of_lane = 0;
    OutboxSeq message_ticket;
    OutboxSeq call_ticket;
    OutboxSeq number;
    for (const Entry& entry : lane.entries) {
      OutboxSeq& ticket = entry.is_call_event ? call_ticket : message_ticket;
      CHASQUI_ASSERT(!entry.is_held || !entry.may_have_left, "a message is released in the journal before it leaves");
      CHASQUI_ASSERT(!entry.amends || entry.is_held, "an amendment waits for the seq of its target");
      CHASQUI_ASSERT(entry.ticket > ticket && entry.ticket <= lane.last_ticket, "tickets are given in order");
      ticket = entry.ticket;
      CHASQUI_ASSERT(entry.number == OutboxSeq() || entry.number > number, "messages leave in their order");
      number = std::max(number, entry.number);
      CHASQUI_ASSERT(number < lane.next_number, "no number is given twice");
      CHASQUI_ASSERT(!entry.in_flight || !entry.is_unfinished, "what leaves has its files");
      CHASQUI_ASSERT(!entry.in_flight || !entry.is_unnamed, "what leaves says whom it names");
      unfinished += entry.is_unfinished ? 1 : 0;
      if (!entry.in_flight) continue;
      CHASQUI_ASSERT(entry.number, "a message leaves under a number");
      CHASQUI_ASSERT(journal_.is_safe(entry.record), "message and number are synced before they leave");
      ++of_lane;
      in_flight_bytes += entry.payload.size();
    }
    CHASQUI_ASSERT(of_lane == lane.in_flight, "what is in flight is counted");
    CHASQUI_ASSERT(of_lane <= bounds::client_unanswered_max, "so many of a conversation");
    entries += lane.entries.size();
    in_flight += of_lane;
  }
  CHASQUI_ASSERT(entries == size_ && in_flight == in_flight_, "each message is in one conversation");
  CHASQUI_ASSERT(in_flight_bytes == in_flight_bytes_, "what is in flight does not change");
  CHASQUI_ASSERT(unfinished == unfinished_, "who waits for files is counted");
}

void Inbox::check_invariants(const Requests& requests) const {
  CHASQUI_ASSERT(fetching_ <= fetches_max, "so many pages are asked for at once");
  CHASQUI_ASSERT(buffered_ <= buffer_events_max && buffered_bytes_ <= buffer_bytes_max, "so much waits above gaps");
  CHASQUI_ASSERT(unsynced_.size() <= unsynced_events_max, "so much waits for the disk");
  CHASQUI_ASSERT(unsynced_.empty() || unsynced_.front().record <= unsynced_.back().record, "and in its order");
  CHASQUI_ASSERT(queue_.size() <= lanes_.size(), "a conversation waits for its turn once");
  CHASQUI_ASSERT(fetching_ == requests.count(Asked::Fetch), "each fetch has a request that can time out");
  CHASQUI_ASSERT(unsynced_.empty() || !journal_.is_safe(unsynced_.front().record), "a synced event is taken at once");
  CHASQUI_ASSERT(!unsynced_.empty() || unsynced_bytes_ == 0, "unsynced bytes belong to unsynced events");
  CHASQUI_ASSERT((buffered_ == 0) == (buffered_bytes_ == 0), "buffered bytes belong to buffered events");
  CHASQUI_ASSERT(lanes_.size() <= conversations_max, "conversations are bounded");
  CHASQUI_ASSERT(verifying_.size() <= behind_.size(), "a conversation whose head is in doubt wants a fetch");
  CHASQUI_ASSERT(fetch_ || (behind_.empty() && unsynced_.empty()), "a client that only follows heads takes no event");
  retries_.check_invariants();
  expectations_.check_invariants();
  if (lanes_.size() > looked_at_most) return;
  std::uint64_t buffered = 0;
  std::uint64_t fetching = 0;
  std::uint64_t queued = 0;
  for (const auto& [conversation, lane] : lanes_) {
    CHASQUI_ASSERT(lane.taken <= lane.journaled, "what is taken is in the journal");
    CHASQUI_ASSERT(lane.above_gap.empty() || lane.above_gap.begin()->first > lane.journaled,
                   "what is taken does not wait");
    CHASQUI_ASSERT(lane.trail.last() <= lane.journaled, "the chain trail has only events that are in the journal");
    CHASQUI_ASSERT(lane.shown <= lane.taken, "what is shown was taken");
    CHASQUI_ASSERT(lane.taken == lane.journaled || !unsynced_.empty(), "what is not safe yet waits for the disk");
    CHASQUI_ASSERT(lane.above_gap.size() <= lane_buffer_events_max, "so much of a conversation waits above its gap");
    CHASQUI_ASSERT(lane.kept.empty() || (lane.kept.front().seq() > lane.shown.value() &&
                                         lane.kept.back().seq() <= lane.journaled.value()),
                   "what is kept was taken and not shown");
    CHASQUI_ASSERT(!lane.fetching || !lane.queued, "who is asked about waits for no turn");
    CHASQUI_ASSERT(behind_.contains(conversation) || lane.failures > 0 || !wants(conversation, lane),
                   "what is missing is known to be");
    buffered += lane.above_gap.size();
    fetching += lane.fetching ? 1 : 0;
    queued += lane.queued ? 1 : 0;
  }
  CHASQUI_ASSERT(buffered == buffered_ && fetching == fetching_, "what waits, and what is asked for, is counted");
  CHASQUI_ASSERT(queued == queue_.size(), "whose turn is to come stands in the queue");
}

void Acks::check_invariants() const {
  lingering_.check_invariants();
  repeats_.check_invariants();
  if (lanes_.size() > looked_at_most) return;
  for (const auto& [conversation, lane] : lanes_) {
    CHASQUI_ASSERT(lane.read <= lane.delivered, "what was seen was delivered");
  }
}

void SyncRun::check_invariants(const Requests& requests) const {
  CHASQUI_ASSERT(running_ || (!wants_page_ && !outstanding_), "pages are asked for by a session");
  CHASQUI_ASSERT(!wants_page_ || !outstanding_, "one page at a time");
  CHASQUI_ASSERT(running_ || waiting_.empty(), "who has all waits for nothing");
  CHASQUI_ASSERT(requests.count(Asked::Sync) == (outstanding_ ? 1U : 0U), "an outstanding page has one request");
  const bool lacks_page = running_ && (!top_known_ || below_ != 0);
  CHASQUI_ASSERT(!lacks_page || wants_page_ || outstanding_, "a sync goes on until its last page");
}

void Identity::check_invariants(const Requests& requests) const {
  const bool is_renewing = !next_secret_.empty();
  CHASQUI_ASSERT(credentials_.user == user_ && credentials_.device == device_,
                 "credentials and journal name one device");
  CHASQUI_ASSERT(outbox_.is_paused() == is_renewing, "nothing is sent under the old numbers during a renewal (R9)");
  CHASQUI_ASSERT(requests.count(Asked::Renew) == (asked_ ? 1U : 0U), "one RenewDevice at a time");
  if (asked_ || guess_ > 0) {
    CHASQUI_ASSERT(is_renewing, "only a renewal asks for a device id, or guesses one");
    CHASQUI_ASSERT(journal_.is_safe(intent_record_), "a new secret is synced before a server hears of it");
  }
  CHASQUI_ASSERT(device_record_ == 0 || !journal_.is_safe(device_record_), "a new id is told once it is synced");
  CHASQUI_ASSERT(requests.count(Asked::Search) == (search_outstanding_ ? 1U : 0U), "one page is searched at a time");
  CHASQUI_ASSERT(!search_outstanding_ || searching_.has_value(), "a search is of one conversation");
}

void Hidden::check_invariants(const Requests& requests) const {
  CHASQUI_ASSERT(requests.count(Asked::Hide) == (is_asking_ ? 1U : 0U), "one request about hidden events at a time");
  if (lanes_.size() > looked_at_most) return;
  std::size_t lacking = 0;
  for (const auto& [conversation, lane] : lanes_) {
    CHASQUI_ASSERT(may_want_ || !lane.has_work(), "a lane with work to do is looked at again");
    lacking += lane.lacks ? 1 : 0;
  }
  CHASQUI_ASSERT(lacking == lacking_, "lanes that lack ranges are counted");
}

void Receipts::check_invariants() const {
  CHASQUI_ASSERT(marks_ <= marks_max, "remembered marks are bounded");
  if (lanes_.size() > looked_at_most) return;
  std::uint64_t marks = 0;
  for (const auto& [conversation, lane] : lanes_) {
    CHASQUI_ASSERT(lane.marks.size() <= members_max, "and so are those of one conversation");
    marks += lane.marks.size();
  }
  CHASQUI_ASSERT(marks == marks_, "remembered marks are counted");
}

void Unread::check_invariants() const {
  if (lanes_.size() > looked_at_most) return;
  for (const auto& [conversation, lane] : lanes_) {
    CHASQUI_ASSERT(lane.counts.covers(lane.recorded), "counts only grow");
  }
}

void Gates::check_invariants() const {
  if (standings_.size() > looked_at_most) return;
  for (const auto& [conversation, standing] : standings_) {
    CHASQUI_ASSERT(standing != Standing(), "the default standing is not kept");
  }
}

void Watching::check_invariants() const {
  CHASQUI_ASSERT(users_.size() <= bounds::watched_max, "no more are watched than a server takes");
  CHASQUI_ASSERT(typing_.size() <= conversations_max, "remembered typing is bounded");
  CHASQUI_ASSERT(users_.empty() || say_at_ != MonoTime::never(), "a watch is renewed before it lapses");
}

}  // namespace chasqui::client
