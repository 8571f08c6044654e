#include "runtime/config/object_config.h"

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/config/s3_address.h"

namespace chasqui {
namespace {

constexpr std::size_t prefix_bytes_max = 200;

std::string tidy_prefix(const Config& config) {
  std::string prefix(absl::StripAsciiWhitespace(config.object_store_prefix));
  while (absl::EndsWith(prefix, "/")) prefix.pop_back();
  while (absl::StartsWith(prefix, "/")) prefix.erase(0, 1);
  return prefix;
}

}  // namespace

absl::Status check_object_store(const Config& config) {
  if (config.object_store.empty() && config.direct_transfers)
    return absl::InvalidArgumentError("media.direct_transfers needs an object store: set media.object_store");
  if (config.object_store.empty()) return absl::OkStatus();
  if (const auto address = S3Address::parse(config.direct_url); !config.direct_url.empty() && !address.ok()) {
    return absl::InvalidArgumentError(
        absl::StrReplaceAll(address.status().message(), {{"media.object_store is", "media.direct_url is"}}));
  }
  if (const auto address = S3Address::parse(config.object_store); !address.ok()) return address.status();
  if (config.object_store_keys.empty()) {
    return absl::InvalidArgumentError(
        "media.object_store needs media.object_store_keys: set it to the path of a file with two lines, the access key "
        "ID and the secret access key");
  }
  const std::string region(absl::StripAsciiWhitespace(config.object_store_region));
  constexpr char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
  if (region.empty() || region.find_first_not_of(letters) != std::string::npos) {
    return absl::InvalidArgumentError(
        absl::StrCat("media.object_store_region is \"", region, "\": it must be a region name such as eu-west-1"));
  }
  const std::string prefix = tidy_prefix(config);
  const bool is_prefix = prefix.size() <= prefix_bytes_max &&
                         prefix.find_first_not_of(absl::StrCat(letters, "./")) == std::string::npos &&
                         !absl::StrContains(absl::StrCat("/", prefix, "/"), "/./") &&
                         !absl::StrContains(absl::StrCat("/", prefix, "/"), "/../") && !absl::StrContains(prefix, "//");
  if (is_prefix) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("media.object_store_prefix is \"", prefix,
                   "\": it must consist of letters, digits, -, _ and ., with / only between names, and have at most ",
                   prefix_bytes_max, " characters"));
}

std::string object_check_folder(const Config& config) {
  const std::string prefix = tidy_prefix(config);
  return absl::StrCat(prefix, prefix.empty() ? "" : "/", "checks/");
}

std::optional<S3Address> direct_address(const Config& config) {
  const auto address = S3Address::parse(config.direct_url.empty() ? config.object_store : config.direct_url);
  return config.direct_transfers && address.ok() ? std::optional(*address) : std::nullopt;
}

std::string object_names_begin(const Config& config, const std::string& cluster) {
  const std::string prefix = tidy_prefix(config);
  return absl::StrCat(prefix, prefix.empty() ? "" : "/", absl::BytesToHexString(cluster), "/");
}

}  // namespace chasqui
