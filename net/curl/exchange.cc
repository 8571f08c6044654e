#include "net/curl/exchange.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/base/check.h"
#include "core/base/text.h"
#include "net/tls/tls.h"

namespace chasqui::curl {
namespace {

constexpr const char* no_path = nullptr;

// libcurl reads 0 as "no limit", so a timeout is at least one unit.
long whole_units(Duration timeout, Duration unit) {
  return static_cast<long>(std::max<std::int64_t>(timeout.ns / unit.ns, 1));
}

Failure failure_of(CURLcode code) {
  constexpr std::pair<CURLcode, Failure> failures[] = {
      {CURLE_OK, Failure::None},
      {CURLE_FAILED_INIT, Failure::Setup},
      {CURLE_COULDNT_RESOLVE_HOST, Failure::Dns},
      {CURLE_COULDNT_RESOLVE_PROXY, Failure::ProxyDns},
      {CURLE_COULDNT_CONNECT, Failure::Connect},
      {CURLE_SSL_CONNECT_ERROR, Failure::Handshake},
      {CURLE_PEER_FAILED_VERIFICATION, Failure::Certificate},
      {CURLE_SSL_CACERT_BADFILE, Failure::CaFile},
      {CURLE_OPERATION_TIMEDOUT, Failure::Timeout},
      {CURLE_SEND_ERROR, Failure::Interrupted},
      {CURLE_RECV_ERROR, Failure::Interrupted},
      {CURLE_GOT_NOTHING, Failure::Interrupted},
      {CURLE_PARTIAL_FILE, Failure::Interrupted},
      {CURLE_HTTP2, Failure::Interrupted},
      {CURLE_HTTP2_STREAM, Failure::Interrupted},
      {CURLE_WEIRD_SERVER_REPLY, Failure::Malformed},
      {CURLE_ABORTED_BY_CALLBACK, Failure::Stopped},
  };
  for (const auto& [known, failure] : failures) {
    if (known == code) return failure;
  }
  return Failure::Other;
}

std::int64_t certificate_expiry(CURL* handle) {
  constexpr std::string_view label = "Expire date:";
  curl_certinfo* chain = nullptr;
  if (curl_easy_getinfo(handle, CURLINFO_CERTINFO, &chain) != CURLE_OK || chain->num_of_certs == 0) return 0;
  for (const curl_slist* line = chain->certinfo[0]; line != nullptr; line = line->next) {
    if (std::string_view(line->data).starts_with(label)) {
      return std::max<std::int64_t>(curl_getdate(line->data + label.size(), nullptr), 0);
    }
  }
  return 0;
}

}  // namespace

bool Exchange::prepare() {
  is_valid_ = handle_ != nullptr;
  set(CURLOPT_ERRORBUFFER, error_text_.data());
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_URL, request_.url.c_str());
  set(CURLOPT_PATH_AS_IS, long{request_.keeps_dot_segments});
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_FOLLOWLOCATION, 0L);
  set_connection();
  set_trust();
  set_headers();
  set_body();
  set_callbacks();
  return is_valid_;
}

void Exchange::set_connection() {
  set(CURLOPT_PROXY, request_.proxy.url.c_str());  // Empty values override the environment.
  set(CURLOPT_NOPROXY, request_.proxy.bypass.c_str());
  if (!request_.proxy.ca_file.empty()) set(CURLOPT_PROXY_CAINFO, request_.proxy.ca_file.c_str());

  const Timeouts& timeouts = request_.timeouts;
  if (timeouts.connect) set(CURLOPT_CONNECTTIMEOUT_MS, whole_units(*timeouts.connect, milliseconds(1)));
  if (timeouts.total) set(CURLOPT_TIMEOUT_MS, whole_units(*timeouts.total, milliseconds(1)));
  if (timeouts.stall) {
    set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    set(CURLOPT_LOW_SPEED_TIME, whole_units(*timeouts.stall, seconds(1)));
  }
  set(CURLOPT_QUICK_EXIT, 1L);  // Otherwise a timeout waits for its DNS lookup, which cannot be interrupted.

  // libcurl matches connections and TLS sessions by its own options, which do not describe TrustLikeStreams.
  const bool is_isolated =
      request_.connection == Connection::Isolated ||
      (request_.connection != Connection::Dedicated && std::holds_alternative<TrustLikeStreams>(request_.trust));
  if (is_isolated || request_.connection == Connection::Fresh) set(CURLOPT_FRESH_CONNECT, 1L);
  if (is_isolated) {
    set(CURLOPT_FORBID_REUSE, 1L);
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});  // Other requests could join an HTTP/2 connection.
  }
}

void Exchange::set_trust() {
  set(CURLOPT_CERTINFO, long{request_.reports_certificate});
  set(CURLOPT_SSL_CTX_FUNCTION, &adjust_tls);
  set(CURLOPT_SSL_CTX_DATA, this);
  if (const auto* files = std::get_if<TrustFiles>(&request_.trust)) {
    if (!files->ca_file.empty()) set(CURLOPT_CAINFO, files->ca_file.c_str());
    if (!files->includes_system_directory) set(CURLOPT_CAPATH, no_path);
    return;
  }
  // For TrustLikeStreams, adjust_tls() supplies the CAs, and lets OpenSSL check the host name during the handshake.
  const bool verifies = std::holds_alternative<TrustLikeStreams>(request_.trust);
  CHASQUI_ASSERT(!verifies || request_.proxy.url.empty(), "the rules for one host are not applied to a proxy");
  set(CURLOPT_SSL_VERIFYPEER, long{verifies});
  set(CURLOPT_SSL_VERIFYHOST, 0L);
  set(CURLOPT_CAINFO, no_path);
  set(CURLOPT_CAPATH, no_path);
  set(CURLOPT_SSL_SESSIONID_CACHE, 0L);
}

void Exchange::add_header(const std::string& header) {
  constexpr std::string_view line_ends("\r\n\0", 3);
  if (header.find_first_of(line_ends) != std::string::npos) {
    result_.detail = "a request header contains a line break or a NUL byte";
    is_valid_ = false;
    return;
  }
  curl_slist* const list = curl_slist_append(headers_.get(), header.c_str());
  is_valid_ = is_valid_ && list != nullptr;
  if (!headers_) headers_.reset(list);
}

void Exchange::set_headers() {
  for (const std::string& header : request_.headers) add_header(header);
  add_header("Expect:");  // This suppresses libcurl's own Expect. It is last, so that the caller's takes precedence.
  set(CURLOPT_HTTPHEADER, headers_.get());
  if (!request_.user_agent.empty()) set(CURLOPT_USERAGENT, request_.user_agent.c_str());
}

void Exchange::set_body() {
  if (const auto* bytes = std::get_if<std::string_view>(&request_.body)) {
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(bytes->size()));
    set(CURLOPT_POSTFIELDS, bytes->empty() ? "" : &bytes->front());  // With a null pointer, libcurl would read stdin.
  } else if (const auto* source = std::get_if<Source>(&request_.body)) {
    set(CURLOPT_UPLOAD, 1L);
    set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(source->size_bytes));
    set(CURLOPT_UPLOAD_BUFFERSIZE, static_cast<long>(source->buffer_bytes));
    set(CURLOPT_READFUNCTION, &read_source);
    set(CURLOPT_READDATA, this);
    set(CURLOPT_SEEKFUNCTION, &seek_source);
    set(CURLOPT_SEEKDATA, this);
  }
  if (request_.method == "HEAD") {
    set(CURLOPT_NOBODY, 1L);
  } else {
    set(CURLOPT_CUSTOMREQUEST, request_.method.c_str());
  }
}

void Exchange::set_callbacks() {
  set(CURLOPT_OPENSOCKETFUNCTION, &open_socket);
  set(CURLOPT_OPENSOCKETDATA, this);
  set(CURLOPT_HEADERFUNCTION, &receive_header);
  set(CURLOPT_HEADERDATA, this);
  set(CURLOPT_WRITEFUNCTION, &receive_body);
  set(CURLOPT_WRITEDATA, this);
  if (!request_.on_progress) return;
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_XFERINFOFUNCTION, &report_progress);
  set(CURLOPT_XFERINFODATA, this);
}

curl_socket_t Exchange::open_socket(void* self, curlsocktype /*purpose*/, curl_sockaddr* address) {
  auto& exchange = *static_cast<Exchange*>(self);
  if (exchange.request_.permits_address && !exchange.request_.permits_address(&address->addr, address->addrlen)) {
    exchange.has_refused_address_ = true;
    return CURL_SOCKET_BAD;
  }
  exchange.has_permitted_address_ = true;
  return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

CURLcode Exchange::adjust_tls(CURL* /*handle*/, void* context, void* self) {
  auto& exchange = *static_cast<Exchange*>(self);
  auto* const tls = static_cast<SSL_CTX*>(context);
  SSL_CTX_set_keylog_callback(tls, nullptr);  // libcurl would write the session's keys to SSLKEYLOGFILE.
  const auto* rules = std::get_if<TrustLikeStreams>(&exchange.request_.trust);
  if (rules == nullptr) return CURLE_OK;
  const absl::Status status = TlsContext::apply_client_rules(tls, rules->ca_file, rules->host);
  if (status.ok()) return CURLE_OK;
  exchange.result_.detail = std::string(status.message());
  return CURLE_SSL_CACERT_BADFILE;
}

std::size_t Exchange::read_source(char* buffer, std::size_t size, std::size_t count, void* self) {
  auto& exchange = *static_cast<Exchange*>(self);
  const auto& source = std::get<Source>(exchange.request_.body);
  if (exchange.source_offset_ >= source.size_bytes) return 0;
  const std::size_t wanted = std::min<std::uint64_t>(size * count, source.size_bytes - exchange.source_offset_);
  const std::optional<std::size_t> filled = source.read(exchange.source_offset_, {buffer, wanted});
  // If a source ended early, the server would wait for the rest of the announced length.
  if (filled.value_or(0) == 0) return CURL_READFUNC_ABORT;
  CHASQUI_ASSERT(*filled <= wanted, "a source fills at most its buffer");
  exchange.source_offset_ += *filled;
  return *filled;
}

int Exchange::seek_source(void* self, curl_off_t offset, int /*origin is always SEEK_SET*/) {
  static_cast<Exchange*>(self)->source_offset_ = static_cast<std::uint64_t>(offset);
  return CURL_SEEKFUNC_OK;
}

std::size_t Exchange::receive_header(char* data, std::size_t size, std::size_t count, void* self) {
  auto& exchange = *static_cast<Exchange*>(self);
  const std::string_view line(data, size * count);
  exchange.header_bytes_ += line.size();
  if (exchange.header_bytes_ > header_bytes_max) {
    exchange.result_.failure = Failure::Malformed;
    return CURL_WRITEFUNC_ERROR;
  }
  if (const std::size_t colon = line.find(':'); colon != std::string_view::npos) {
    exchange.result_.headers[absl::AsciiStrToLower(text(line.substr(0, colon)))] =
        std::string(absl::StripAsciiWhitespace(text(line.substr(colon + 1))));
  }
  if (!exchange.request_.on_header || exchange.request_.on_header(line)) return line.size();
  exchange.result_.failure = Failure::Stopped;
  return CURL_WRITEFUNC_ERROR;
}

std::size_t Exchange::receive_body(char* data, std::size_t size, std::size_t count, void* self) {
  auto& exchange = *static_cast<Exchange*>(self);
  const std::string_view bytes(data, size * count);
  if (exchange.request_.on_body) {
    if (exchange.request_.on_body(exchange.number(CURLINFO_RESPONSE_CODE), bytes)) return bytes.size();
    exchange.result_.failure = Failure::Stopped;
    return CURL_WRITEFUNC_ERROR;
  }
  const std::size_t room = exchange.request_.response_bytes_max - exchange.result_.body.size();
  exchange.result_.body.append(bytes.substr(0, room));
  if (bytes.size() <= room) return bytes.size();
  exchange.result_.failure = Failure::TooLarge;
  return CURL_WRITEFUNC_ERROR;
}

int Exchange::report_progress(void* self, curl_off_t /*to_receive*/, curl_off_t received, curl_off_t /*to_send*/,
                              curl_off_t sent) {
  const Request& request = static_cast<Exchange*>(self)->request_;
  return request.on_progress(static_cast<std::uint64_t>(sent), static_cast<std::uint64_t>(received)) ? 0 : 1;
}

// Returns 0 if libcurl does not know the value.
unsigned Exchange::number(CURLINFO info) const {
  long value = 0;
  curl_easy_getinfo(handle_, info, &value);
  return static_cast<unsigned>(std::max(value, 0L));
}

Result Exchange::finish(CURLcode code) {
  if (result_.is_complete()) result_.failure = failure_of(code);
  if (!result_.is_complete()) {
    result_.reason = curl_easy_strerror(code);
    if (result_.detail.empty()) result_.detail = error_text_[0] != '\0' ? error_text_.data() : result_.reason.c_str();
  }
  if (!is_valid_) return std::move(result_);

  result_.was_sent = number(CURLINFO_REQUEST_SIZE) > 0;
  // libcurl has this code both for a URL with another scheme and for a response without a status line.
  if (code == CURLE_UNSUPPORTED_PROTOCOL && result_.was_sent) result_.failure = Failure::Malformed;
  if (code != CURLE_OK && has_refused_address_ && !has_permitted_address_) result_.failure = Failure::AddressRefused;
  if (code == CURLE_COULDNT_CONNECT || code == CURLE_SEND_ERROR || code == CURLE_RECV_ERROR) {
    result_.os_error = static_cast<int>(number(CURLINFO_OS_ERRNO));
  }
  result_.status = number(CURLINFO_RESPONSE_CODE);
  result_.proxy_status = number(CURLINFO_HTTP_CONNECTCODE);
  curl_off_t retry_after_s = 0;
  curl_easy_getinfo(handle_, CURLINFO_RETRY_AFTER, &retry_after_s);
  result_.retry_after_s = retry_after_s;
  char* local_address = nullptr;
  curl_easy_getinfo(handle_, CURLINFO_LOCAL_IP, &local_address);
  if (local_address != nullptr) result_.local_address = local_address;
  result_.local_port = number(CURLINFO_LOCAL_PORT);
  if (request_.reports_certificate) result_.certificate_expires_s = certificate_expiry(handle_);
  return std::move(result_);
}

}  // namespace chasqui::curl
