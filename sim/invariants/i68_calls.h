// I68. Calls. At most one device of the callee becomes active, and it is the one that the caller talks to. All devices
// that see a call end agree on its outcome. No device rings or calls for more than 45 s, or stays in a call for more
// than 30 s without media. A signal reaches only an active call, from its peer, and never after a later one.
// A stranger's call never rings.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "sim/invariants/invariant.h"
#include "sim/model/model.h"

namespace chasqui::sim {

class CallAgreement : public Invariant {
 public:
  CallAgreement() : Invariant(68, "calls") {}
  explicit CallAgreement(const Model& model) : Invariant(68, "calls"), model_(&model) {}
  [[nodiscard]] bool needed() const override { return false; }

  void see(Time at, const Fact& fact) override;

 private:
  struct Agreed {
    std::uint32_t answer_device = 0;
    client::CallInfo::Outcome outcome = client::CallInfo::UNSPECIFIED;
  };
  struct Local {
    client::CallState state;
    Time since = 0;  // the phase has begun, or the last signal has arrived
    std::uint64_t signal = 0;
  };

  void check_state(Time at, const CallObserved& fact, Local& local);
  void check_signal(Time at, const CallObserved& fact, Local& local);
  // Whether one device has had both IDs. A signal names the ID that its sender had when it was queued.
  [[nodiscard]] bool is_same_device(UserId user, DeviceId one, DeviceId other) const;

  std::map<std::pair<std::string, std::uint64_t>, Agreed> agreed_;  // by conversation and seq
  // By device, incarnation, conversation and the call's ID.
  std::map<std::tuple<std::uint32_t, std::uint64_t, std::string, std::uint64_t>, Local> local_;
  std::map<std::uint32_t, std::set<std::pair<UserId, DeviceId>>> ids_;  // by device
  const Model* model_ = nullptr;
  bool is_restored_ = false;  // Seqs may then be reused.
};

}  // namespace chasqui::sim
