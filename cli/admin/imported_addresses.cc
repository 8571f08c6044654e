#include "cli/admin/imported_addresses.h"

#include <fcntl.h>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/home/file.h"
#include "core/base/digest.h"

namespace chasqui::cli {
namespace {

constexpr std::size_t address_hash_bytes = 16;

std::string address_hash(const std::string& address) {
  const Digest digest = blake2b_256(absl::AsciiStrToLower(address));
  return absl::BytesToHexString(std::string(view(digest).substr(0, address_hash_bytes)));
}

}  // namespace

ImportedAddresses::ImportedAddresses(const std::string& home)
    : path_(std::filesystem::path(home) / "imported-addresses") {
  const std::string lines = read_file(path_).value_or("");
  for (const absl::string_view line : absl::StrSplit(lines, '\n')) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    if (words.size() != 2 || words[1].size() != 2 * address_hash_bytes) continue;  // a crash has cut it
    if (hashes_.emplace(words[0], words[1]).second) accounts_.emplace(words[1], words[0]);
  }
}

std::vector<std::string> ImportedAddresses::accounts_of(const std::string& address) const {
  std::vector<std::string> ids;
  for (auto [one, end] = accounts_.equal_range(address_hash(address)); one != end; ++one) ids.push_back(one->second);
  return ids;
}

bool ImportedAddresses::has_other_address(const std::string& account_id, const std::string& address) const {
  const auto known = hashes_.find(account_id);
  return known != hashes_.end() && known->second != address_hash(address);
}

absl::Status ImportedAddresses::add(const std::string& account_id, const std::string& address) const {
  const Descriptor file(::open(path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
  if (!file.is_open()) return errno_status("write", path_);
  return write_all(file.get(), absl::StrCat("\n", account_id, " ", address_hash(address)), path_);
}

}  // namespace chasqui::cli
