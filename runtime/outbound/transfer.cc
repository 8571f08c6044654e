#include "runtime/outbound/transfer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "runtime/outbound/address_guard.h"

namespace chasqui::outbound {
namespace {

constexpr std::size_t kHeaderBytesMax = 64 * 1024;
constexpr curl_off_t kRetryAfterSecondsMax = 24 * 60 * 60;

}  // namespace

absl::Status guard_error(const std::string& origin, const char* problem) {
  return absl::InvalidArgumentError(absl::StrCat(origin, " ", problem, ": to permit it, add \"", origin,
                                                 "\" to outbound.allow in the server's configuration"));
}

Transfer::~Transfer() {
  curl_multi_remove_handle(multi_, handle_);
  curl_easy_cleanup(handle_);
  curl_slist_free_all(headers_);
}

bool Transfer::start(const SenderConfig& config) {
  const Request& request = job_.request;
  bool is_ok = true;
  const auto set = [&](CURLoption option, auto value) {
    is_ok = is_ok && curl_easy_setopt(handle_, option, value) == CURLE_OK;
  };
  headers_ = curl_slist_append(headers_, "Expect:");
  for (const auto& [name, value] : request.headers) {
    headers_ = curl_slist_append(headers_, absl::StrCat(name, ": ", value).c_str());
  }
  set(CURLOPT_URL, request.url.c_str());
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_HTTPHEADER, headers_);
  set(CURLOPT_USERAGENT, "Chasqui");
  set(CURLOPT_NOSIGNAL, 1L);
  const auto remaining = std::chrono::duration_cast<std::chrono::milliseconds>(request.deadline - Clock::now());
  set(CURLOPT_TIMEOUT_MS, std::max<long>(std::min<long>(request.timeout_ms, remaining.count()), 1));
  set(CURLOPT_QUICK_EXIT, 1L);  // Otherwise a timeout waits for its DNS lookup, which stalls every other transfer.
  set(CURLOPT_PROXY, job_.uses_proxy ? config.proxy.c_str() : "");  // Empty values override the environment.
  set(CURLOPT_NOPROXY, "");
  set(CURLOPT_HEADERFUNCTION, &receive_header);
  set(CURLOPT_HEADERDATA, this);
  set(CURLOPT_WRITEFUNCTION, &receive_body);
  set(CURLOPT_WRITEDATA, this);
  if (!config.ca_file.empty()) {  // The system's certificates stay trusted through the default CURLOPT_CAPATH.
    set(CURLOPT_CAINFO, config.ca_file.c_str());
    set(CURLOPT_PROXY_CAINFO, config.ca_file.c_str());
  } else {  // The system's bundle suffices. With a directory too, libcurl would parse it again for every connection.
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  if (request.accepts_gzip) set(CURLOPT_ACCEPT_ENCODING, "gzip");
  if (request.body) {
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body->size()));
    set(CURLOPT_POSTFIELDS, request.body->data());
  }
  if (job_.is_guarded) {
    set(CURLOPT_OPENSOCKETFUNCTION, &open_guarded_socket);
    set(CURLOPT_OPENSOCKETDATA, this);
  }
  // An HTTP/2 connection outlives a timeout, although the connection may have caused it.
  if (request.lane == Lane::SlowPush) set(CURLOPT_FRESH_CONNECT, 1L);
  if (request.is_trusted) {  // A guarded request must not reuse or multiplex a connection that skipped the guard.
    set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    set(CURLOPT_FRESH_CONNECT, 1L);
    set(CURLOPT_FORBID_REUSE, 1L);
  }
  return is_ok && curl_multi_add_handle(multi_, handle_) == CURLM_OK;
}

curl_socket_t Transfer::open_guarded_socket(void* self, curlsocktype /*purpose*/, curl_sockaddr* address) {
  auto& transfer = *static_cast<Transfer*>(self);
  const auto ip = ip_of(&address->addr, address->addrlen);
  if (!ip || !is_allowed_address(*ip, transfer.cluster_.addresses()) || is_local_address(unwrap_nat64(*ip))) {
    transfer.has_refused_address_ = true;
    return CURL_SOCKET_BAD;
  }
  transfer.has_allowed_address_ = true;
  return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

std::size_t Transfer::receive_header(char* data, std::size_t size, std::size_t count, void* self) {
  auto& transfer = *static_cast<Transfer*>(self);
  transfer.header_bytes_ += size * count;
  return transfer.header_bytes_ <= kHeaderBytesMax && transfer.accept_header({data, size * count}) ? size * count : 0;
}

// Permits one layer of compression. libcurl would unpack several, whose inner ones can expand enormously without
// producing any output that counts towards the size limit.
bool Transfer::accept_header(std::string_view line) {
  const std::pair<absl::string_view, absl::string_view> header = absl::StrSplit(text(line), absl::MaxSplits(':', 1));
  const std::string name = absl::AsciiStrToLower(header.first);
  const absl::string_view value = absl::StripAsciiWhitespace(header.second);
  if (name == "content-type") response_.content_type = std::string(value);
  if (name == "location") response_.location = std::string(value);
  if (name == "transfer-encoding") return absl::EqualsIgnoreCase(value, "chunked");
  if (name != "content-encoding" || !job_.request.accepts_gzip || absl::EqualsIgnoreCase(value, "identity"))
    return true;
  return absl::EqualsIgnoreCase(value, "gzip") && !std::exchange(is_compressed_, true);
}

std::size_t Transfer::receive_body(char* data, std::size_t size, std::size_t count, void* self) {
  auto& transfer = *static_cast<Transfer*>(self);
  std::string& body = transfer.response_.body;
  const std::size_t accepted = std::min(size * count, transfer.job_.request.response_bytes_max - body.size());
  body.append(data, accepted);
  return accepted;  // A short count ends the transfer.
}

absl::StatusOr<Response> Transfer::take_result(CURLcode code) {
  long status = 0;
  curl_easy_getinfo(handle_, CURLINFO_RESPONSE_CODE, &status);
  if (status < 200) return failure(code);
  curl_off_t retry_after_s = 0;
  curl_easy_getinfo(handle_, CURLINFO_RETRY_AFTER, &retry_after_s);
  response_.status = static_cast<unsigned>(status);
  response_.retry_after_ms =
      static_cast<std::uint32_t>(std::clamp<curl_off_t>(retry_after_s, 0, kRetryAfterSecondsMax) * 1000);
  response_.is_truncated = code != CURLE_OK;
  return std::move(response_);
}

// libcurl's detailed error text is not used, because it can quote the URL and the response.
absl::Status Transfer::failure(CURLcode code) const {
  if (has_refused_address_ && !has_allowed_address_) {
    return guard_error(job_.origin, "resolves to a private address or to a node of this cluster");
  }
  long proxy_status = 0;
  curl_easy_getinfo(handle_, CURLINFO_HTTP_CONNECTCODE, &proxy_status);
  std::string reason = curl_easy_strerror(code);
  if (proxy_status >= 300) {
    reason = absl::StrCat("the proxy responded with HTTP ", proxy_status, "; check its rules and credentials");
  } else if (code == CURLE_OPERATION_TIMEDOUT) {
    reason = absl::StrCat("no response within ", job_.request.timeout_ms, " ms; check the service and the firewall");
  } else if (code == CURLE_COULDNT_RESOLVE_HOST) {
    reason = "the host name does not resolve; check the URL and DNS";
  } else if (code == CURLE_COULDNT_CONNECT) {
    reason = "cannot connect; check that the service is running and reachable";
  } else if (code == CURLE_PEER_FAILED_VERIFICATION) {
    reason = "the TLS certificate is expired, untrusted or for another name; set outbound.ca if you use a private CA";
  }
  return absl::UnavailableError(absl::StrCat("the request to ", job_.origin,
                                             job_.uses_proxy ? " through outbound.proxy" : "", " failed: ", reason));
}

}  // namespace chasqui::outbound
