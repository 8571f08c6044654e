// Configuration from the environment: CHASQUID_HTTP_PUBLIC sets http.public, and a leading ~ in a path is $HOME.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/config/config.h"

namespace chasqui {

class ConfigEnvironment {
 public:
  // `entries` has the form of `environ`. A variable NAME_FILE is replaced by NAME with the content of that file.
  [[nodiscard]] static absl::StatusOr<ConfigEnvironment> read(const char* const* entries);

  // For parse_config(), because the profile is applied before any individual limit.
  [[nodiscard]] std::optional<std::string> limits_profile() const;
  // The configuration before the file is read. The CHASQUID_DEFAULT_ variables let a package choose other defaults.
  [[nodiscard]] absl::StatusOr<Config> defaults() const;
  [[nodiscard]] static bool can_change_default(std::string_view key);
  [[nodiscard]] absl::Status apply(Config& config) const;
  // Brings paths and origins into their canonical form.
  [[nodiscard]] absl::Status normalize(Config& config) const;
  // These are no error, because Kubernetes defines variables such as CHASQUID_PORT for a service of that name.
  [[nodiscard]] const std::vector<std::string>& unknown_names() const { return unknown_names_; }

 private:
  [[nodiscard]] const std::string* find(std::string_view key) const;

  std::map<std::string, std::string> values_;  // by variable name
  std::vector<std::string> unknown_names_;
  std::string home_;
};

}  // namespace chasqui
