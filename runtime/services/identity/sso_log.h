// Logs why a single sign-on failed. The lines can contain a subject and the values of a claim (SECURITY.md).
//
// Anyone can cause a failure, so each status code has its own limit of lines per minute. A flood of invented codes or
// callbacks therefore hides no refused claim and no unknown identity. The next line with the same
// code says how many were omitted. The class is thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "absl/status/status.h"
#include "core/base/now.h"
#include "proto/api.pb.h"

namespace chasqui {

class SsoLog {
 public:
  static constexpr std::uint64_t lines_per_minute_max = 20;

  struct Line {
    std::string reason;
    std::string detail;
    std::uint64_t omitted = 0;
  };
  using Write = std::function<void(const Line&)>;

  SsoLog();  // Writes to the server's log.
  explicit SsoLog(Write write) : write_(std::move(write)) {}

  void record(const absl::Status& failure, MonoTime now);
  void record(const api::ExternalRequest::SsoRefusal& refusal, MonoTime now);

 private:
  struct Window {
    MonoTime end;
    std::uint64_t lines = 0;
    std::uint64_t omitted = 0;
  };

  const Write write_;
  std::mutex mutex_;  // Protects windows_.
  std::map<absl::StatusCode, Window> windows_;
};

}  // namespace chasqui
