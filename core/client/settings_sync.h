// Keeps the device's copy of the account's settings, and sends the application's changes to them.
//
// The copy holds only what the server has confirmed, and is journaled. The application's requests wait in memory and
// are sent one at a time, each on condition that the copy is current. A retry therefore cannot overtake a later change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/now.h"
#include "core/client/client.h"
#include "core/client/journal.h"
#include "proto/client.pb.h"

namespace chasqui::client {

class SettingsSync {
 public:
  static constexpr std::size_t requests_max = 1'024;

  explicit SettingsSync(Journal& journal) : journal_(journal) {}

  [[nodiscard]] const AccountSettings& settings() const { return settings_; }
  // Whether the copy has the last version that the server has announced.
  [[nodiscard]] bool is_current() const { return settings_.version() == announced_; }

  // Queues a SetSetting or GetSettings, or returns false if the queue is full. The response comes once the copy is
  // current and contains the change. A GetSettings is answered from the copy.
  [[nodiscard]] bool add(std::uint64_t call, const ClientFrame& frame);
  void fail_all(const absl::Status& status, Outputs& out);

  // Only during a session. Outputs the responses that are due, and returns the next request for the server, if any.
  [[nodiscard]] std::optional<ClientFrame> advance(MonoTime now, Outputs& out);
  [[nodiscard]] MonoTime next_deadline() const { return retry_at_; }

  void on_hello(std::uint64_t version, Outputs& out);
  void on_update(const SettingsUpdate& update, Outputs& out);
  // These two take the response to the request from advance(). Returns false if it is malformed.
  [[nodiscard]] bool on_response(const ServerFrame& frame, Outputs& out);
  void on_error(const Error& error, const absl::Status& status, MonoTime retry_at);

  // Applies a record that has `settings` or `settings_update`.
  void replay(const JournalRecord& record);
  void check_invariants() const;

 private:
  enum class InFlight : std::uint8_t { Nothing, Get, Set };
  struct Queued {
    ClientFrame frame;
    Response response;
    bool needs_server = false;  // it is a change that the server has neither stored nor refused
  };

  void store(const JournalRecord& record, Outputs& out);

  Journal& journal_;
  AccountSettings settings_;
  std::uint64_t announced_ = 0;
  std::vector<Queued> queue_;
  InFlight in_flight_ = InFlight::Nothing;
  MonoTime retry_at_{};
};

}  // namespace chasqui::client
