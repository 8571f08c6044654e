#include "runtime/outbound/transfer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "runtime/formats/gzip.h"
#include "runtime/outbound/address_guard.h"

namespace chasqui::outbound {
namespace {

constexpr std::int64_t kRetryAfterSecondsMax = 24 * 60 * 60;

// Some versions of libcurl unpack several layers of Transfer-Encoding, whose inner ones can expand enormously without
// producing any output that counts towards the size limit.
bool is_acceptable_header(std::string_view line) {
  const std::pair<absl::string_view, absl::string_view> header = absl::StrSplit(text(line), absl::MaxSplits(':', 1));
  return !absl::EqualsIgnoreCase(header.first, "transfer-encoding") ||
         absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(header.second), "chunked");
}

}  // namespace

absl::Status guard_error(const std::string& origin, const char* problem) {
  return absl::InvalidArgumentError(absl::StrCat(origin, " ", problem, ": to permit it, add \"", origin,
                                                 "\" to outbound.allow in the server's configuration"));
}

curl::Request Transfer::request(const SenderConfig& config) {
  const Request& asked = job_.request;
  const auto remaining = std::chrono::duration_cast<std::chrono::milliseconds>(asked.deadline - Clock::now());
  curl::Request sent{
      .url = asked.url,
      .proxy = job_.uses_proxy ? curl::Proxy{.url = config.proxy, .ca_file = config.ca_file} : curl::no_proxy(),
      // The file replaces the system's bundle, so the system's certificates then come from its directory.
      .trust = curl::TrustFiles{.ca_file = config.ca_file, .includes_system_directory = !config.ca_file.empty()},
      .timeouts = {.total = milliseconds(std::clamp<std::int64_t>(remaining.count(), 0, asked.timeout_ms))},
      .user_agent = asked.user_agent,
      .response_bytes_max = asked.response_bytes_max,
      .on_header = is_acceptable_header};
  if (asked.accepts_gzip) sent.headers.emplace_back("Accept-Encoding: gzip");
  for (const auto& [name, value] : asked.headers) sent.headers.push_back(absl::StrCat(name, ": ", value));
  if (asked.body) {
    sent.method = "POST";
    sent.body = std::string_view(*asked.body);
  }
  if (job_.is_guarded) {
    sent.permits_address = [this](const sockaddr* address, socklen_t size) { return permits_address(address, size); };
  }
  // An HTTP/2 connection outlives a timeout, although the connection may have caused it.
  if (asked.lane == Lane::SlowPush) sent.connection = curl::Connection::Fresh;
  // A guarded request must not reuse or multiplex a connection that skipped the guard.
  if (asked.is_trusted) sent.connection = curl::Connection::Isolated;
  return sent;
}

bool Transfer::permits_address(const sockaddr* address, socklen_t size) const {
  const auto ip = ip_of(address, size);
  return ip && is_allowed_address(*ip, cluster_.addresses()) && !is_local_address(unwrap_nat64(*ip));
}

absl::StatusOr<Response> Transfer::response(curl::Result result) const {
  if (result.status < 200) return failure(result);
  Response received;
  received.status = result.status;
  received.content_type = result.header("content-type");
  received.location = result.header("location");
  received.wns_error = result.header("x-wns-error-description");
  received.retry_after_ms =
      static_cast<std::uint32_t>(std::clamp<std::int64_t>(result.retry_after_s, 0, kRetryAfterSecondsMax) * 1000);
  received.is_truncated = !result.is_complete();
  received.body = std::move(result.body);
  // Content-Encoding is ignored, because sites send aliases such as x-gzip, and values that name no encoding at all.
  if (job_.request.accepts_gzip && is_gzip(received.body)) {
    GzipPrefix plain = gunzip_prefix(received.body, job_.request.response_bytes_max);
    received.body = std::move(plain.bytes);
    received.is_truncated = received.is_truncated || !plain.status.ok();
  }
  return received;
}

// The result's detail is not used, because it can quote the URL and the response.
absl::Status Transfer::failure(const curl::Result& result) const {
  if (result.failure == curl::Failure::AddressRefused) {
    return guard_error(job_.origin, "resolves to a private address or to a node of this cluster");
  }
  std::string reason = result.is_complete() ? "the server sent no final response" : result.reason;
  if (result.proxy_status >= 300) {
    reason = absl::StrCat("the proxy responded with HTTP ", result.proxy_status, "; check its rules and credentials");
  } else if (result.failure == curl::Failure::Timeout) {
    reason = absl::StrCat("no response within ", job_.request.timeout_ms, " ms; check the service and the firewall");
  } else if (result.failure == curl::Failure::Dns) {
    reason = "the host name does not resolve; check the URL and DNS";
  } else if (result.failure == curl::Failure::Connect) {
    reason = "cannot connect; check that the service is running and reachable";
  } else if (result.failure == curl::Failure::Certificate) {
    reason = "the TLS certificate is expired, untrusted or for another name; set outbound.ca if you use a private CA";
  }
  return absl::UnavailableError(absl::StrCat("the request to ", job_.origin,
                                             job_.uses_proxy ? " through outbound.proxy" : "", " failed: ", reason));
}

}  // namespace chasqui::outbound
