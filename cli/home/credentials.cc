#include "cli/home/credentials.h"

#include <sodium.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"
#include "cli/home/spool.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/base/text.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;
constexpr const char* authority_copy = "authority.pem";

absl::StatusOr<json::object> read_object(const std::string& path) {
  auto bytes = read_file(path);
  if (!bytes.ok()) return bytes.status();
  boost::system::error_code error;
  json::value value = json::parse(*bytes, error);
  if (error || !value.is_object()) {
    return absl::DataLossError(absl::StrCat(path, " is damaged: move the file elsewhere and log in again"));
  }
  return value.get_object();
}

}  // namespace

std::string from_hex(const std::string& hex) {
  const bool digits = hex.size() % 2 == 0 && hex.find_first_not_of("0123456789abcdef") == std::string::npos;
  return digits ? absl::HexStringToBytes(hex) : std::string();
}

std::string to_hex(std::string_view bytes) {
  return absl::BytesToHexString(text(bytes));
}

std::string bearer_token(const client::Credentials& credentials) {
  return absl::StrCat(credentials.user.value(), ".", credentials.device.value(), ".", to_hex(credentials.secret));
}

bool has_stored_login(const std::string& home_directory) {
  return !home_directory.empty() && ::access((home_directory + "/credentials.json").c_str(), F_OK) == 0;
}

absl::StatusOr<Login> read_login(const Home& home) {
  const std::string path = home.path("credentials.json");
  auto object = read_object(path);
  if (absl::IsNotFound(object.status())) {
    return usage_error("you are not logged in: run `chasqui register HANDLE` or `chasqui login HANDLE` first");
  }
  if (!object.ok()) return object.status();
  Login login;
  login.server = string_at(*object, "server");
  login.ca_file = string_at(*object, "ca_file");
  login.is_unknown_device = flag_at(*object, "unknown_device");
  login.credentials.handle = string_at(*object, "handle");
  login.credentials.secret = from_hex(string_at(*object, "secret"));
  std::uint64_t user = 0;
  std::uint64_t device = 0;
  if (!absl::SimpleAtoi(string_at(*object, "user"), &user) ||
      !absl::SimpleAtoi(string_at(*object, "device"), &device) ||
      login.credentials.secret.size() != bounds::secret_bytes) {
    return absl::DataLossError(absl::StrCat(path, " is damaged: move the file elsewhere and log in again"));
  }
  login.credentials.user = UserId(user);
  login.credentials.device = DeviceId(device);
  return login;
}

absl::Status write_login(const Home& home, const Login& login) {
  json::object object{{"server", login.server},
                      {"handle", login.credentials.handle},
                      {"user", absl::StrCat(login.credentials.user.value())},
                      {"device", absl::StrCat(login.credentials.device.value())},
                      {"secret", to_hex(login.credentials.secret)}};
  if (!login.ca_file.empty()) object["ca_file"] = login.ca_file;
  if (login.is_unknown_device) object["unknown_device"] = true;
  return write_file_durably(home.path("credentials.json"), json::serialize(object) + "\n");
}

std::string authority_of(const Home& home, const Login& login) {
  if (login.ca_file.empty() || ::access(login.ca_file.c_str(), R_OK) == 0) return login.ca_file;
  return home.path(authority_copy);
}

absl::Status keep_authority(const Home& home, const std::string& ca_file, Login& login) {
  if (ca_file.empty()) return absl::OkStatus();
  std::error_code error;
  login.ca_file = std::filesystem::absolute(ca_file, error).lexically_normal().string();
  const auto bytes = read_file(ca_file);
  return bytes.ok() ? write_file_durably(home.path(authority_copy), *bytes) : bytes.status();
}

absl::Status erase_account_data(const Home& home) {
  absl::Status status;
  for (const char* name : {"journal", "journal.torn", "names.json", "uploads.json"}) {
    status.Update(remove_file(home.path(name)));
    status.Update(remove_file(home.path(name) + ".new"));
  }
  Spool::clear(home);
  return status;
}

absl::Status forget_login(const Home& home) {
  // Credentials first: without them the rest means nothing.
  for (const char* name : {"credentials.json", "pending.json", authority_copy}) {
    if (absl::Status removed = remove_file(home.path(name)); !removed.ok()) return removed;
  }
  return erase_account_data(home);
}

absl::StatusOr<std::string> pending_secret(const Home& home, const std::string& server, const std::string& handle,
                                           const std::string& kind) {
  const std::string path = home.path("pending.json");
  if (const auto object = read_object(path); object.ok()) {
    const std::string secret = from_hex(string_at(*object, "secret"));
    const bool same = string_at(*object, "server") == server && string_at(*object, "handle") == handle &&
                      string_at(*object, "kind") == kind;
    if (same && secret.size() == bounds::secret_bytes) return secret;
  }
  CHASQUI_ASSERT(::sodium_init() >= 0, "the system has a random generator");
  std::string secret(bounds::secret_bytes, '\0');
  ::randombytes_buf(secret.data(), secret.size());
  const json::object object{{"server", server}, {"handle", handle}, {"kind", kind}, {"secret", to_hex(secret)}};
  if (absl::Status kept = write_file_durably(path, json::serialize(object) + "\n"); !kept.ok()) return kept;
  return secret;
}

absl::Status forget_pending(const Home& home) {
  return remove_file(home.path("pending.json"));
}

}  // namespace chasqui::cli
