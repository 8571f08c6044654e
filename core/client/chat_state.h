// One device's copy of a chat's settings: what the server last reported, and the changes that it has not confirmed.
#pragma once

#include <optional>

#include "absl/status/status.h"
#include "core/base/seq_ranges.h"
#include "proto/client.pb.h"

namespace chasqui::client {

class ChatState {
 public:
  // The settings as the user sees them.
  [[nodiscard]] ChatSettings current(const SeqRanges& hidden) const;
  [[nodiscard]] bool is_known() const { return stored_.has_value(); }
  [[nodiscard]] bool has_unconfirmed() const { return sent_.ByteSizeLong() + unsent_.ByteSizeLong() != 0; }

  // Returns FailedPrecondition, and changes nothing, if there would be too many stars.
  absl::Status change(const ChangeChat& change, const SeqRanges& hidden);
  // Returns all unconfirmed changes as one. They stay unconfirmed until finish_sending().
  ChangeChat start_sending();
  void finish_sending() { sent_.Clear(); }
  void set_stored(std::optional<ChatSettings> settings) { stored_ = std::move(settings); }
  // Drops the changes that refer to events above `last`, which a restored server lacks.
  void rewind(Seq last);

  void save(JournalHidden& record) const;
  void load(const JournalHidden& record);

 private:
  [[nodiscard]] ChangeChat unconfirmed() const;

  std::optional<ChatSettings> stored_;
  ChangeChat sent_;    // the server may or may not have applied these
  ChangeChat unsent_;  // made after those
};

}  // namespace chasqui::client
