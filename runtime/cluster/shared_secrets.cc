#include "runtime/cluster/shared_secrets.h"

#include <sodium.h>

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/number_list.h"

namespace chasqui {
namespace {

std::string keyed_secret_digest(std::string_view secret, std::string_view digest_key) {
  std::string digest(crypto_generichash_BYTES, '\0');
  crypto_generichash(reinterpret_cast<unsigned char*>(digest.data()), digest.size(),
                     reinterpret_cast<const unsigned char*>(secret.data()), secret.size(),
                     reinterpret_cast<const unsigned char*>(digest_key.data()), digest_key.size());
  return digest;
}

bool reports_other_secret(const peer::NodeReport& report, const std::string& key, std::string_view secret) {
  const auto found = std::ranges::find(report.secrets(), key, &peer::NodeReport::Secret::key);
  if (found == report.secrets().end() || report.secret_digest_key().size() != crypto_generichash_KEYBYTES) return false;
  const std::string own = keyed_secret_digest(secret, report.secret_digest_key());
  return found->digest().size() != own.size() || sodium_memcmp(found->digest().data(), own.data(), own.size()) != 0;
}

}  // namespace

SharedSecrets::SharedSecrets() : digest_key_(crypto_generichash_KEYBYTES, '\0') {
  randombytes_buf(digest_key_.data(), digest_key_.size());
}

void SharedSecrets::add(const std::string& key, std::string_view secret) {
  if (!secret.empty()) secrets_[key] = secret;
}

void SharedSecrets::add_to(peer::NodeReport& report) const {
  report.set_secret_digest_key(digest_key_);
  for (const auto& [key, secret] : secrets_) {
    peer::NodeReport::Secret& reported = *report.add_secrets();
    reported.set_key(key);
    reported.set_digest(keyed_secret_digest(secret, digest_key_));
  }
}

void SharedSecrets::add_warnings(const NodeReports& reports, ProcessId self, StatusWarnings& warnings) const {
  for (const auto& [key, secret] : secrets_) {
    std::vector<std::uint64_t> differing;
    for (const auto& [process, report] : reports) {
      if (reports_other_secret(*report, key, secret)) differing.push_back(process.value());
    }
    if (differing.empty()) continue;
    warnings.push_back({setting_differs_code, key, differing,
                        absl::StrCat("The secret in ", key, " on node ", self.value(), " differs from that on ",
                                     number_list("node", differing),
                                     ". Copy the correct file to all nodes, and restart each changed node.")});
  }
}

}  // namespace chasqui
