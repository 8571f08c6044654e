#include "cli/format/outcome.h"

#include <poll.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <cstdio>

#include "absl/strings/cord.h"
#include "cli/format/printable.h"
#include "core/base/text.h"

namespace chasqui::cli {
namespace {

constexpr absl::string_view usage_mark = "chasqui/usage";

// `history ana | head -1`: whoever read stdout has all that it wanted. What did not reach it counts as not shown.
bool is_of_a_reader_that_left(const absl::Status& status) {
  if (!absl::IsDataLoss(status) || !std_view(status.message()).starts_with("stdout cannot be written")) return false;
  pollfd out{STDOUT_FILENO, 0, 0};
  return ::poll(&out, 1, 0) == 1 && (out.revents & POLLERR) != 0;
}

}  // namespace

absl::Status usage_error(std::string_view message) {
  absl::Status status = absl::InvalidArgumentError(text(message));
  status.SetPayload(usage_mark, absl::Cord("1"));
  return status;
}

int exit_code(const absl::Status& status) {
  if (status.ok() || is_of_a_reader_that_left(status)) return exit_done;
  if (status.GetPayload(usage_mark).has_value()) return exit_usage;
  const bool passes = absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) || absl::IsAborted(status) ||
                      absl::IsCancelled(status);
  return passes ? exit_unreachable : exit_refused;
}

void report(const absl::Status& status) {
  if (status.ok() || is_of_a_reader_that_left(status)) return;
  const std::string message = printable(std_view(status.message()));
  if (status.GetPayload(usage_mark).has_value()) {
    std::fprintf(stderr, "chasqui: %s\n", message.c_str());
  } else {
    std::fprintf(stderr, "chasqui: %s: %s\n", code_name(status.code()).c_str(), message.c_str());
  }
}

int finish_command(absl::Status status) {
  status.Update(flush_stdout());
  report(status);
  return exit_code(status);
}

absl::Status flush_stdout() {
  const bool is_written = std::fflush(stdout) == 0 && std::ferror(stdout) == 0;
  return is_written ? absl::OkStatus() : absl::DataLossError("stdout cannot be written");
}

void print_json_line(const boost::json::object& object) {
  std::puts(boost::json::serialize(object).c_str());
}

void print_notice(std::string_view notice) {
  std::fflush(stdout);
  if (!notice.empty()) std::fprintf(stderr, "%s\n", printable(notice, " ").c_str());
}

absl::StatusCode code_from_name(std::string_view name) {
  for (int code = 0; code <= 16; ++code) {
    if (code_name(static_cast<absl::StatusCode>(code)) == name) return static_cast<absl::StatusCode>(code);
  }
  return absl::StatusCode::kUnknown;
}

std::string code_name(absl::StatusCode code) {
  return absl::StatusCodeToString(code);
}

}  // namespace chasqui::cli
