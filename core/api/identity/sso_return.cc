#include "core/api/identity/sso_return.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace chasqui::api {
namespace {

std::string target_of(const std::string& return_url) {
  return "u" + absl::WebSafeBase64Escape(return_url);
}

}  // namespace

absl::StatusOr<std::string> sso_target(const SsoStartRequest& request, const AccountPolicy& policy) {
  if (request.return_url().empty()) return absl::StrCat(request.port());
  if (request.port() != 0) return absl::InvalidArgumentError("both port and return_url are set: pass only one");
  if (std::ranges::count(policy.sso_return_urls, request.return_url()) == 0)
    return absl::InvalidArgumentError("this return_url is not allowed: list it in the server's oidc.return_urls");
  return target_of(request.return_url());
}

std::optional<std::string> sso_return_prefix(std::string_view target, const AccountPolicy& policy) {
  for (const std::string& url : policy.sso_return_urls) {
    if (target == target_of(url)) return url + "?state=";
  }
  std::uint32_t port = 0;
  if (!absl::SimpleAtoi(std::string(target), &port) || port > 65'535) return std::nullopt;
  return port == 0 ? "/#sso=" : absl::StrCat("http://127.0.0.1:", port, "/?state=");
}

}  // namespace chasqui::api
