#include "sim/world/course.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace chasqui::sim {
namespace {

// Is this draw how long something takes? Then knob `steady` makes it always the same.
constexpr bool is_delay(Concern concern, std::uint64_t n) {
  return concern == Concern::StepCost || concern == Concern::WakeLate || concern == Concern::Sync ||
         concern == Concern::ReadDelay || concern == Concern::Flush || concern == Concern::Journal ||
         concern == Concern::Peers || (concern == Concern::Link && n >= 2);  // 0 and 1: what kind of network it is
}

}  // namespace

Course::Course(Plan plan, WorldOptions options)
    : plan_(std::move(plan)),
      options_(std::move(options)),
      shape_(shape_of(plan_)),
      judge_(settle_bound_of(plan_), options_.only, options_.devices_judge ? Sight::Devices : Sight::All, plan_.limits,
             plan_.shards, shape_, plan_.knobs.few) {}

void Course::push(Time at, EventKind kind, std::uint32_t subject, std::uint64_t object) {
  Event event;
  const Time round = static_cast<Time>(plan_.knobs.round_ns);
  // A CPU's own time is not rounded: one step in each 100 ms would be no CPU.
  event.at = std::max(now_, round > 1 && kind != EventKind::NodeRuns ? (at + round - 1) / round * round : at);
  event.kind = kind;
  event.subject = subject;
  event.object = object;
  event.cause = event_;
  if (plan_.knobs.shuffle_ties != 0) {
    event.tie = draw(plan_.seed, Concern::Tie, subject,
                     object ^ (static_cast<std::uint64_t>(kind) << 56) ^ static_cast<std::uint64_t>(event.at));
  }
  queue_.push(event);
}

std::optional<Event> Course::next() {
  if (queue_.empty()) return std::nullopt;
  const Event event = queue_.pop();
  CHASQUI_ASSERT(event.at >= now_, "time does not go back");
  now_ = event.at;
  event_ = event.number;
  ++events_;
  if (options_.on_event) options_.on_event(event);
  return event;
}

std::optional<Event> Course::next(Time until) {
  if (!queue_.empty() && queue_.top().at <= until) return next();
  now_ = std::max(now_, until);
  return std::nullopt;
}

std::uint64_t Course::noise(Concern concern, std::uint64_t entity, std::uint64_t n) const {
  if (plan_.knobs.steady != 0 && is_delay(concern, n)) return ~std::uint64_t{0};
  return draw(plan_.seed, concern, entity, n);
}

void Course::see(const Fact& fact) {
  shape_.see(fact);
  if (options_.on_fact) options_.on_fact(now_, fact);
  if (const auto* left = fact.get_if<FrameLeft>()) {
    const client::ServerFrame& frame = *left->frame;
    const bool is_busy = frame.error().code() == client::UNAVAILABLE;
    const Time waits = Time{is_busy ? frame.error().retry_after_ms() : frame.go_away().after_ms()} * millisecond;
    last_turn_ = std::max(last_turn_, now_ + waits);
  }
  if (options_.devices_judge && is_tapped(fact)) return;
  judge_.see(now_, fact);
  coverage_.see(fact);
  if (fact.is<MessageSent>()) ++sent_;
  if (fact.is<EventSeen>()) ++delivered_;
  if (options_.stop_at_violation && judge_.has_violations() && !goes_on_) end(Ending::Stopped);
}

void Course::hash(std::string& record) {
  if (options_.perturb == hash_.records() + 1) record.back() = static_cast<char>(record.back() ^ 1);
  hash_.add(record);
  if (options_.on_record) options_.on_record(hash_.records(), record);
}

// What was stuck stays so, and what was stopped was not over.
void Course::end(Ending ending) {
  if (!ending_ || *ending_ == Ending::Over || ending == Ending::Stuck) ending_ = ending;
}

Report Course::report() {
  Report report;
  report.ending = ending_.value_or(Ending::Stopped);
  report.verdict = judge_.finish(now_, report.ending);
  report.records = hash_.records();
  report.hash = hash_.now();
  report.checkpoints = hash_.checkpoints();
  report.simulated = now_;
  report.events = events_ + outside_events_;
  report.sent = sent_;
  report.accepted = judge_.accepted();
  report.delivered = delivered_;
  report.progress = judge_.progress();
  report.answers = coverage_.answers();
  for (const auto& invariant : judge_.invariants()) {
    report.checks.push_back({invariant->number(), invariant->name(), invariant->checks()});
  }
  return report;
}

}  // namespace chasqui::sim
