#include "core/client/settings_sync.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/client/outbox.h"
#include "core/wire/account_settings.h"

namespace chasqui::client {

bool SettingsSync::add(std::uint64_t call, const ClientFrame& frame) {
  if (queue_.size() == requests_max) return false;
  queue_.push_back({frame, {call, absl::OkStatus(), {}}, frame.has_set_setting()});
  return true;
}

void SettingsSync::fail_all(const absl::Status& status, Outputs& out) {
  for (const Queued& queued : queue_) out.responses.push_back({queued.response.request, status, {}});
  queue_.clear();
  in_flight_ = InFlight::Nothing;
}

std::optional<ClientFrame> SettingsSync::advance(MonoTime now, Outputs& out) {
  for (auto queued = queue_.begin(); queued != queue_.end() && is_current();) {
    if (queued->needs_server) {
      ++queued;
      continue;
    }
    if (queued->frame.has_get_settings()) *queued->response.frame.mutable_settings() = settings_;
    out.responses.push_back(std::move(queued->response));
    queued = queue_.erase(queued);
  }
  if (in_flight_ != InFlight::Nothing || now < retry_at_ || (is_current() && queue_.empty())) return std::nullopt;
  ClientFrame frame;
  if (is_current()) {
    in_flight_ = InFlight::Set;
    frame = queue_.front().frame;
    if (!frame.set_setting().has_if_version()) frame.mutable_set_setting()->set_if_version(settings_.version());
  } else {
    in_flight_ = InFlight::Get;
    frame.mutable_get_settings();
  }
  return frame;
}

void SettingsSync::on_hello(std::uint64_t version, Outputs& out) {
  in_flight_ = InFlight::Nothing;
  announced_ = version;  // even a lower one, because the server may have been restored
  if (version != 0 || is_current()) return;
  JournalRecord record;  // This server may be too old to know GetSettings.
  record.mutable_settings();
  store(record, out);
}

void SettingsSync::on_update(const SettingsUpdate& update, Outputs& out) {
  announced_ = std::max(announced_, update.version());
  // The response to a Get replaces the copy, and must not be older than it.
  if (!update.has_change() || update.previous_version() != settings_.version() || in_flight_ == InFlight::Get) return;
  if (update.change().name().empty() || settings_.ByteSizeLong() > wire::settings_bytes_max) return;
  JournalRecord record;
  *record.mutable_settings_update() = update;
  store(record, out);
}

bool SettingsSync::on_response(const ServerFrame& frame, Outputs& out) {
  CHASQUI_ASSERT(in_flight_ != InFlight::Nothing, "a response has a request");
  if (std::exchange(in_flight_, InFlight::Nothing) == InFlight::Get) {
    if (!frame.has_settings() || !wire::has_canonical_entries(frame.settings())) return false;
    announced_ = std::max(announced_, frame.settings().version());
    JournalRecord record;
    *record.mutable_settings() = frame.settings();
    store(record, out);
    return true;
  }
  if (!frame.has_settings_update()) return false;
  on_update(frame.settings_update(), out);
  // After a conflict the change is sent again, unless the condition is the application's own.
  Queued& sent = queue_.front();
  sent.needs_server = !frame.settings_update().has_change() && !sent.frame.set_setting().has_if_version();
  sent.response.frame = frame;
  return true;
}

void SettingsSync::on_error(const Error& error, const absl::Status& status, MonoTime retry_at) {
  CHASQUI_ASSERT(in_flight_ != InFlight::Nothing, "an error has a request");
  // A short rate limit is waited out. The user should hear of a longer obstacle, such as a full disk.
  const bool lasts = error.code() == RESOURCE_EXHAUSTED && error.retry_after_ms() >= 5'000;
  if (std::exchange(in_flight_, InFlight::Nothing) == InFlight::Get || (is_retryable(error.code()) && !lasts)) {
    retry_at_ = retry_at;
    return;
  }
  Queued& sent = queue_.front();
  sent.needs_server = false;
  sent.response.status =
      error.code() != UNIMPLEMENTED
          ? status
          : absl::UnimplementedError("account settings need version 0.3.0 on all nodes: try again after the upgrade");
  *sent.response.frame.mutable_error() = error;
}

void SettingsSync::store(const JournalRecord& record, Outputs& out) {
  replay(record);
  journal_.write(record);
  out.settings_changed = true;
}

void SettingsSync::replay(const JournalRecord& record) {
  if (record.has_settings()) {
    settings_ = record.settings();
  } else if (record.settings_update().previous_version() == settings_.version()) {
    wire::put_setting(record.settings_update().change(), settings_);
    settings_.set_version(record.settings_update().version());
  }
}

void SettingsSync::check_invariants() const {
  CHASQUI_ASSERT(queue_.size() <= requests_max, "the queue of settings requests is bounded");
  CHASQUI_ASSERT(in_flight_ != InFlight::Set || (!queue_.empty() && queue_.front().needs_server),
                 "the change in flight is the first of the queue");
}

}  // namespace chasqui::client
