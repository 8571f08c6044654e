// The shared folder of a simulated restore or recovery. It fails requests, applies failed writes immediately or late,
// lists new objects out of order, and can be unmounted on single nodes.
#pragma once

#include <algorithm>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/base/process_numbers.h"
#include "core/base/random.h"
#include "core/restore/operations.h"

namespace chasqui::testing::restoring {

using namespace restore::parallel;

class FaultyExchange {
 protected:
  struct Stored {
    std::string content;
    MonoTime created_at;
  };
  using Objects = std::map<std::string, Stored>;
  struct Client {
    ProcessId id;
    MonoTime due;  // of its next step
    MonoTime unmounted_until;
    Objects mount_point;
  };

  explicit FaultyExchange(const std::string& seed) : random_(blake2b_256(seed)) {}

  // Calls `step` with the machine that is due first, until none is due or a violation is found.
  template <typename Machines, typename Step>
  void run_until_idle(Machines& machines, const Step& step) {
    while (violation_.empty()) {
      auto& next = *std::ranges::min_element(machines, {}, &Client::due);
      if (next.due == MonoTime::never()) break;
      now_ = next.due;
      for (; !late_writes_.empty() && late_writes_.begin()->first <= now_; late_writes_.erase(late_writes_.begin()))
        store(objects_, late_writes_.begin()->second);
      expect(now_ < MonoTime() + seconds(3'600), next, "never finishes");
      step(next);
    }
  }
  void expect(bool holds, const std::string& mistake) {
    if (!holds && violation_.empty()) violation_ = mistake;
  }
  void expect(bool holds, const Client& machine, const std::string& mistake) {
    if (!holds) expect(holds, absl::StrCat("node ", machine.id.value(), " ", mistake));
  }
  MonoTime after(std::uint64_t ms_max) {
    return now_ + milliseconds(1 + static_cast<std::int64_t>(random_.below(ms_max)));
  }
  Objects& view_of(Client& machine) { return now_ < machine.unmounted_until ? machine.mount_point : objects_; }
  void store(Objects& objects, const Object& object) const {
    objects.try_emplace(object.path, Stored{"", now_}).first->second.content = object.content;
  }

  static absl::Status injected_error() { return absl::UnavailableError("an injected error"); }

  absl::Status perform(Client& machine, const ListObjects& list, Result& result) {
    const Objects& objects = view_of(machine);
    for (auto it = objects.lower_bound(list.folder); it != objects.end() && it->first.starts_with(list.folder); ++it) {
      const bool is_missed = now_ - it->second.created_at < milliseconds(5) && random_.below(2) == 0;
      if (!is_missed) result.names.push_back(it->first.substr(list.folder.size()));
    }
    return absl::OkStatus();
  }
  absl::Status perform(Client& machine, const GetObject& get, Result& result) {
    if (!view_of(machine).contains(get.path)) return absl::DataLossError(get.path + " is missing");
    result.content = view_of(machine).at(get.path).content;
    return absl::OkStatus();
  }
  absl::Status perform(Client& machine, const PutObjects& put, Result& /*result*/) {
    Objects& objects = view_of(machine);
    if (!put.required.empty() && !objects.contains(put.required)) return injected_error();
    for (const Object& object : put.objects) {
      const std::uint64_t fate = is_failing_ ? random_.below(3) : 0;
      if (fate == 0) store(objects, object);
      if (fate == 1 && &objects == &objects_) late_writes_.emplace(after(100), object);
    }
    return is_failing_ ? injected_error() : absl::OkStatus();
  }
  absl::Status perform(Client& machine, const RemoveObject& remove, Result& /*result*/) {
    if (is_failing_) return injected_error();
    view_of(machine).erase(remove.path);
    return absl::OkStatus();
  }
  absl::Status perform(Client& machine, const Pause& pause, Result& /*result*/) const {
    machine.due = now_ + pause.duration;
    return absl::OkStatus();
  }
  static absl::Status perform(Client& /*machine*/, const ShowNotice& /*notice*/, Result& /*result*/) {
    return absl::OkStatus();
  }

  Random random_;
  MonoTime now_;
  bool is_failing_ = false;  // the writes of this step fail
  Objects objects_;
  std::multimap<MonoTime, Object> late_writes_;
  std::string violation_;  // the first one
};

}  // namespace chasqui::testing::restoring
