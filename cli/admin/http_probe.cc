#include "cli/admin/http_probe.h"

#include <curl/curl.h>
#include <algorithm>
#include <memory>
#include <string_view>

namespace chasqui::cli {
namespace {

std::size_t collect_probe_body(const char* data, std::size_t size, std::size_t count, void* context) {
  constexpr std::size_t body_bytes_max = 65'536;
  auto& body = *static_cast<std::string*>(context);
  if (body.size() > body_bytes_max) return 0;
  body.append(data, size * count);
  return size * count;
}

std::size_t stop_at_upgrade(const char* data, std::size_t size, std::size_t count, void* /*context*/) {
  return std::string_view(data, size * count).starts_with("HTTP/1.1 101") ? 0 : size * count;
}

std::int64_t certificate_expiry(CURL* curl) {
  constexpr std::string_view label = "Expire date:";
  curl_certinfo* chain = nullptr;
  if (curl_easy_getinfo(curl, CURLINFO_CERTINFO, &chain) != CURLE_OK || chain->num_of_certs == 0) return 0;
  for (const curl_slist* line = chain->certinfo[0]; line != nullptr; line = line->next) {
    if (std::string_view(line->data).starts_with(label))
      return std::max<std::int64_t>(curl_getdate(line->data + label.size(), nullptr), 0);
  }
  return 0;
}

}  // namespace

ProbeResult http_probe(const net::Endpoint& server, const ProbeRequest& request, std::uint32_t timeout_s) {
  curl_slist* list = nullptr;
  for (const std::string& header : request.headers) list = curl_slist_append(list, header.c_str());
  const std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(list, &curl_slist_free_all);
  const std::string body(request.body_bytes, 'x');
  std::string error(CURL_ERROR_SIZE, '\0');
  ProbeResult result;
  const std::unique_ptr<CURL, void (*)(CURL*)> handle(curl_easy_init(), &curl_easy_cleanup);

  CURL* curl = handle.get();
  curl_easy_setopt(curl, CURLOPT_URL, (server.url() + request.path).c_str());
  curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  curl_easy_setopt(curl, CURLOPT_PROXY, "");
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, list);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT, long{timeout_s});
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, error.data());
  curl_easy_setopt(curl, CURLOPT_CERTINFO, 1L);
  curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, stop_at_upgrade);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, collect_probe_body);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &result.body);
  if (!request.verifies_certificate) {
    curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L);
    curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L);
  } else if (!server.ca_file.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, server.ca_file.c_str());
  }
  if (!body.empty()) {
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body.c_str());
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, "PATCH");
  }

  const CURLcode code = curl_easy_perform(curl);
  result.error = error.substr(0, error.find('\0'));
  result.is_certificate_error = code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE;
  result.certificate_expires_s = certificate_expiry(curl);
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &result.status);
  if (result.status == 100) result.status = 0;
  curl_easy_getinfo(curl, CURLINFO_LOCAL_PORT, &result.local_port);
  char* local = nullptr;
  if (curl_easy_getinfo(curl, CURLINFO_LOCAL_IP, &local) == CURLE_OK && local != nullptr) result.local_address = local;
  return result;
}

}  // namespace chasqui::cli
