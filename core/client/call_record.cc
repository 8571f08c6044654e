#include "core/client/call_record.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/wire/calls.h"

namespace chasqui::client {

std::optional<CallRecord> CallRecord::of_invitation(const Event& event) {
  Payload payload;
  if (event.has_about() || !payload.ParseFromString(event.payload()) || !payload.has_call()) return std::nullopt;
  return CallRecord{Seq(event.seq()),         payload.call().id(),        UserId(event.sender()),
                    DeviceId(event.device()), payload.call().has_video(), wire::rings_until_ms(event, payload.call())};
}

std::optional<CallRecord> CallRecord::of_page(const HistoryPage& page) {
  std::optional<CallRecord> record;
  for (const Event& event : page.events()) {
    if (!record) record = of_invitation(event);
    if (record && wire::is_call_step(event.about().kind()) && Seq(event.about().seq()) == record->seq)
      record->apply(event);
  }
  return record;
}

void CallRecord::apply(const Event& step) {
  CHASQUI_ASSERT(Seq(step.about().seq()) == seq, "a step is applied to its own call");
  if (is_over()) return;
  const bool is_of_caller = UserId(step.sender()) == caller;
  const bool is_in_time = step.time_ms() <= rings_until_ms;
  if (step.about().kind() == About::CALL_ANSWER) {
    if (is_of_caller || is_answered() || !is_in_time) return;
    answer_device = DeviceId(step.device());
    answer_seq = Seq(step.seq());
    answered_ms = std::max<std::int64_t>(step.time_ms(), 0);
    return;
  }
  CHASQUI_ASSERT(step.about().kind() == About::CALL_END, "a call has no other steps");
  Payload payload;
  const CallInfo::Outcome said = payload.ParseFromString(step.payload()) ? payload.call().outcome() : outcome;
  if (is_answered()) {
    if (DeviceId(step.device()) != (is_of_caller ? caller_device : answer_device)) return;
    outcome = said == CallInfo::FAILED ? said : CallInfo::COMPLETED;
    duration_s = payload.call().duration_s();
  } else if (is_of_caller || !is_in_time) {
    outcome = is_of_caller && said == CallInfo::MERGED ? said : CallInfo::MISSED;
  } else {
    outcome = said == CallInfo::BUSY ? said : CallInfo::DECLINED;
  }
}

}  // namespace chasqui::client
