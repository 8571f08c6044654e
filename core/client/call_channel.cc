#include "core/client/call_channel.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace chasqui::client {
namespace {

constexpr Duration signal_gap = milliseconds(100);  // between two signals, unless the first one is acknowledged
constexpr std::int64_t first_repeat_ms = 250;
constexpr std::uint32_t doublings_max = 3;

}  // namespace

void CallChannel::set(std::string data, MonoTime now, WallTime server_time) {
  due_ = acknowledged_ == number_ ? now : std::max(now, last_sent_ + signal_gap);
  data_ = std::move(data);
  number_ = std::max(number_ + 1, static_cast<std::uint64_t>(std::max<std::int64_t>(server_time.ms, 0)));
  attempts_ = 0;
}

void CallChannel::receive(const CallSignal& signal, MonoTime now) {
  if (signal.acknowledged() > acknowledged_ && acknowledged_ < number_) {
    acknowledged_ = std::min(signal.acknowledged(), number_);
    if (attempts_ == 0) due_ = now;
    if (acknowledged_ == number_) due_ = MonoTime::never();
  }
  if (signal.number() == 0) return;
  owes_acknowledgement_ = true;
  if (signal.number() <= received_number_) return;
  received_number_ = signal.number();
  received_ = signal.data();
}

void CallChannel::on_connected(MonoTime now) {
  if (acknowledged_ < number_) due_ = now;
}

std::optional<std::string> CallChannel::take_received() {
  return std::exchange(received_, std::nullopt);
}

std::optional<CallSignal> CallChannel::next_frame(MonoTime now) {
  if (!std::exchange(owes_acknowledgement_, false) && now < due_) return std::nullopt;
  CallSignal signal;
  signal.set_acknowledged(received_number_);
  if (now < due_) return signal;
  signal.set_number(number_);
  signal.set_data(data_);
  last_sent_ = now;
  due_ = now + milliseconds(first_repeat_ms << std::min(attempts_++, doublings_max));
  return signal;
}

void CallChannel::check_invariants() const {
  CHASQUI_ASSERT(acknowledged_ <= number_, "only a signal that was set is acknowledged");
  CHASQUI_ASSERT((acknowledged_ == number_) == (due_ == MonoTime::never()), "a signal is repeated until then");
}

}  // namespace chasqui::client
