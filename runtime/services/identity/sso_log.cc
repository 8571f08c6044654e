#include "runtime/services/identity/sso_log.h"

#include <utility>

#include "runtime/base/logging.h"
#include "runtime/formats/encoding.h"
#include "runtime/services/identity/oidc_claims.h"

namespace chasqui {

SsoLog::SsoLog()
    : SsoLog([](const Line& line) {
        logging::log(logging::Level::Warn, "single sign-on failed",
                     {{"reason", line.reason}, {"detail", line.detail}, {"omitted", line.omitted}});
      }) {}

void SsoLog::record(const absl::Status& failure, MonoTime now) {
  const std::lock_guard lock(mutex_);
  Window& window = windows_[failure.code()];
  if (now >= window.end) {
    window.end = now + seconds(60);
    window.lines = 0;
  }
  if (window.lines == lines_per_minute_max) {
    ++window.omitted;
    return;
  }
  ++window.lines;
  write_({std::string(failure.message()), outbound::log_detail_of(failure), std::exchange(window.omitted, 0)});
}

void SsoLog::record(const api::ExternalRequest::SsoRefusal& refusal, MonoTime now) {
  const std::string detail =
      refusal.subject().empty()
          ? outbound::describe_oauth_error(refusal.error(), refusal.error_description())
          : "the subject is " + outbound::quote_value(refusal.subject(), outbound::kSubjectBytesMax);
  const absl::Status failure(static_cast<absl::StatusCode>(refusal.code()), refusal.reason());
  record(outbound::with_log_detail(failure, detail), now);
}

}  // namespace chasqui
