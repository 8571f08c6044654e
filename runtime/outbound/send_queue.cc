#include "runtime/outbound/send_queue.h"

namespace chasqui::outbound {

bool SendQueue::has_room(const std::string& origin, Clock::time_point now) const {
  const auto found = origins_.find(origin);
  const Origin unknown;
  const Origin& state = found != origins_.end() ? found->second : unknown;
  const std::size_t waiting_max = now < state.healthy_until ? limits_.waiting_max : limits_.waiting_max / 2;
  // An origin with nothing waiting gets its chance to prove that it is healthy.
  return state.waiting < limits_.waiting_per_origin_max &&
         waiting_.size() < (state.waiting == 0 ? limits_.waiting_max : waiting_max);
}

void SendQueue::push(Job job) {
  Origin& origin = origins_[job.origin];
  ++origin.waiting;
  waiting_.push_back({&origin, std::move(job)});
}

bool SendQueue::can_start(const Origin& origin, bool is_probe) const {
  if (in_flight_ >= limits_.in_flight_max || origin.recent_starts.size() >= limits_.recent_per_origin_max) return false;
  if (!is_probe) return origin.in_flight < limits_.in_flight_per_origin_max;
  return origin.in_flight < limits_.probes_per_origin_max && probes_ < limits_.probes_max;
}

void SendQueue::pop_due(Clock::time_point now, bool is_guard_ready, Due& due) {
  for (auto entry = waiting_.begin(); entry != waiting_.end();) {
    Origin& origin = *entry->origin;
    Job& job = entry->job;
    auto& recent = origin.recent_starts;
    while (!recent.empty() && *recent.begin() + kRecentPeriod <= now) recent.erase(recent.begin());
    job.is_probe = now >= origin.healthy_until;
    if (can_start(origin, job.is_probe) && (is_guard_ready || !job.is_guarded)) {
      ++in_flight_;
      ++origin.in_flight;
      if (job.is_probe) ++probes_;
      job.started = now;
      recent.insert(now);
      due.started.push_back(std::move(job));
    } else if (now >= job.start_deadline) {
      due.expired.push_back(std::move(job));
    } else {
      ++entry;
      continue;
    }
    --origin.waiting;
    entry = waiting_.erase(entry);
  }
  if (origins_.size() > limits_.origins_max) {
    std::erase_if(origins_, [](const auto& entry) { return entry.second.waiting + entry.second.in_flight == 0; });
  }
}

void SendQueue::finish(const Job& job, bool has_succeeded, Clock::time_point now) {
  Origin& origin = origins_.at(job.origin);
  --in_flight_;
  --origin.in_flight;
  origin.recent_starts.extract(job.started);  // Unlike erase(), this removes at most one.
  if (job.is_probe) --probes_;
  origin.healthy_until = has_succeeded ? now + std::chrono::minutes(1) : Clock::time_point();
}

}  // namespace chasqui::outbound
