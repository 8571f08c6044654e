#include "cli/admin/signed_url_probe.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "cli/media/direct_transfer.h"
#include "net/client/direct_request.h"
#include "net/curl/client.h"

namespace chasqui::cli {
namespace {

constexpr std::string_view test_upload = "chasqui doctor";
constexpr char test_upload_md5[] = "7/9fK5TDySRn9//HxnIHrA==";

std::string upload_outcome(const curl::Result& result) {
  return result.is_complete() ? absl::StrCat("HTTP ", result.status) : result.reason;
}

Diagnosis put_test_upload(const StoreUrl& store, bool has_md5, std::uint32_t timeout_s) {
  curl::Request request{.url = store.url,
                        .proxy = curl::no_proxy(),
                        .trust = curl::TrustFiles{.ca_file = store.ca_file, .includes_system_directory = true},
                        .timeouts = {.total = seconds(timeout_s)},
                        .method = "PUT",
                        .headers = {"Content-Type: application/octet-stream"},
                        .body = test_upload};
  if (has_md5) request.headers.push_back(absl::StrCat("Content-MD5: ", test_upload_md5));
  const curl::Result result = curl::Client().send(request);
  if (result.is_complete() && result.status / 100 == 2)
    return {"The bucket accepts this client's upload to a signed URL."};
  return {absl::StrCat("An upload to a signed URL failed: ", upload_outcome(result),
                       ". Files pass through the nodes instead."),
          result.status / 100 == 4
              ? "Check the node's clock, the bucket's policy, media.direct_url and media.direct_url_rewrites_host."
              : "Check the object store, and set media.direct_url if clients reach it at another address."};
}

}  // namespace

Diagnosis probe_signed_url(const net::Endpoint& server, const Login& login, std::uint32_t timeout_s) {
  const auto call = [&](const std::string& method, const std::string& path, std::vector<std::string> headers) {
    curl::Request request = net::direct_request(server, path, {.total = seconds(timeout_s)});
    request.method = method;
    request.headers = std::move(headers);
    request.headers.insert(request.headers.end(),
                           {"Authorization: Bearer " + bearer_token(login.credentials), "Tus-Resumable: 1.0.0"});
    if (method == "POST") request.body = std::string_view();
    return curl::Client().send(request);
  };
  const ConversationId own_chat = ConversationId::direct(login.credentials.user, login.credentials.user);
  const curl::Result created =
      call("POST", "/v1/uploads",
           {absl::StrCat("Upload-Length: ", test_upload.size()),
            absl::StrCat("Upload-Metadata: conversation ", absl::Base64Escape(own_chat.hex()), ",direct MQ==")});
  const std::string upload = created.header("location");
  if (created.status != 201 || !upload.starts_with('/')) {
    return Diagnosis::skipped(absl::StrCat("the server did not start an upload (", upload_outcome(created),
                                           "). Check that this login can send a file."));
  }
  const bool has_md5 = needs_md5(created.body);
  const std::string url = direct_url_in(
      has_md5 ? call("POST", upload, {absl::StrCat("Upload-Metadata: md5 ", test_upload_md5)}).body : created.body);
  Diagnosis diagnosis = url.empty()
                            ? Diagnosis::skipped("the server gave no signed URL, so files pass through the nodes.")
                            : put_test_upload({url, server.ca_file}, has_md5, timeout_s);
  (void)call("DELETE", upload, {});  // If this fails, the upload expires after a day.
  return diagnosis;
}

}  // namespace chasqui::cli
