#include "sim/invariants/i78_backfill.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace chasqui::sim {

void LegalGaps::see(Time at, const Fact& fact) {
  if (const auto* joined = fact.get_if<DeviceJoined>()) {
    devices_[joined->device].user = joined->user;
  } else if (const auto* replaced = fact.get_if<JournalReplaced>()) {
    devices_.erase(replaced->device);
  } else if (const auto* gone = fact.get_if<DeviceGone>()) {
    devices_.erase(gone->device);
  } else if (const auto* refused = fact.get_if<NodeRefused>()) {
    for (const std::uint32_t device : refused->devices) devices_.erase(device);
  } else if (const auto* crashed = fact.get_if<PhoneCrashed>()) {
    // A skip beyond the synced position may be lost with the crash, and those events then arrive in order.
    const std::map<ConversationId, Seq> shown(crashed->shown.begin(), crashed->shown.end());
    for (auto& [id, ranges] : devices_[crashed->device].lacks)
      ranges.truncate(shown.contains(id) ? shown.at(id) : Seq());
  } else if (const auto* skipped = fact.get_if<EventsSkipped>()) {
    devices_[skipped->device].lacks[skipped->conversation].add(skipped->first.value(), skipped->last.value());
  } else if (const auto* seen = fact.get_if<EventSeen>(); seen != nullptr && model_.fed()) {
    see_event(at, *seen);
  } else if (const auto* step = fact.get_if<BackfillObserved>()) {
    see_step(at, *step);
  }
}

void LegalGaps::see_event(Time at, const EventSeen& seen) {
  Device& device = devices_[seen.device];
  const Model::Event* event = model_.event(seen.conversation, seen.seq);
  if (event == nullptr) return;  // I4 reports it.
  if (event->about_kind == client::About::DELETION) device.deleted.emplace(seen.conversation, event->about);
  if (const auto lacks = device.lacks.find(seen.conversation); lacks != device.lacks.end())
    lacks->second.remove(seen.seq.value(), seen.seq.value());
  if (!seen.is_backfilled || seen.erased) return;
  const Seq message = event->about_kind == client::About::EDIT ? event->about : seen.seq;
  check(!device.deleted.contains({seen.conversation, message}), at, [&] {
    return absl::StrCat("device ", seen.device, " has backfilled the content of ", seen.conversation.hex(), " seq ",
                        seen.seq.value(), " after its deletion");
  });
}

void LegalGaps::see_step(Time at, const BackfillObserved& step) {
  Device& device = devices_[step.device];
  if (step.kind == BackfillObserved::Extends) {
    device.extends = true;
    return;
  }
  if (!device.lacks.contains(step.conversation)) return;
  const bool is_ack = step.kind == BackfillObserved::Acknowledged;
  const Seq first = is_ack ? model_.marks(step.conversation, device.user).delivered.next() : step.first;
  const Seq lacking = first_lacking(device, step.conversation, first, step.last);
  check(!lacking, at, [&] {
    return absl::StrCat("device ", step.device, is_ack ? " acknowledges " : " has backfilled ", step.conversation.hex(),
                        " up to ", step.last.value(), ", but lacks seq ", lacking.value());
  });
  if (!is_ack) device.lacks[step.conversation].remove(step.first.value(), step.last.value());
}

Seq LegalGaps::first_lacking(const Device& device, const ConversationId& id, Seq first, Seq last) const {
  const std::vector<std::uint64_t>& ends = device.lacks.at(id).numbers();
  for (std::size_t i = 0; i < ends.size(); i += 2) {
    const Seq next = model_.next_for(id, device.user, Seq(std::max(ends[i], first.value()) - 1));
    if (next && next <= std::min(Seq(ends[i + 1]), last)) return next;
  }
  return {};
}

std::string LegalGaps::missing() const {
  if (!model_.fed()) return {};
  for (const auto& [index, device] : devices_) {
    for (const auto& [id, ranges] : device.lacks) {
      const bool has_optional_prefix = !device.extends && ranges.contains(Seq(1));
      const Seq optional =
          has_optional_prefix ? std::min(Seq(ranges.numbers()[1]), model_.marks(id, device.user).delivered) : Seq();
      if (const Seq seq = first_lacking(device, id, optional.next(), model_.head(id)))
        return absl::StrCat("device ", index, " has not backfilled ", id.hex(), " seq ", seq.value());
    }
  }
  return {};
}

std::uint64_t LegalGaps::most_missing() const {
  std::uint64_t most = 0;
  for (const auto& [index, device] : devices_) {
    std::uint64_t events = 0;
    for (const auto& [id, ranges] : device.lacks) {
      for (std::size_t i = 0; i < ranges.numbers().size(); i += 2)
        events += ranges.numbers()[i + 1] - ranges.numbers()[i] + 1;
    }
    most = std::max(most, events);
  }
  return most;
}

void LegalGaps::finish(Time at) {
  if (const std::string lacking = missing(); !lacking.empty()) violated(at, lacking);
}

}  // namespace chasqui::sim
