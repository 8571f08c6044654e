#include "runtime/api/file_links.h"

#include <optional>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/digest.h"
#include "core/base/text.h"

namespace chasqui {
namespace {

constexpr std::string_view by_key = "?by=";
constexpr std::string_view until_key = "&until=";
constexpr std::string_view sign_key = "&sign=";
constexpr std::string_view name_key = "&name=";
constexpr std::int64_t clocks_differ_s = 60;  // of the cluster's nodes, at most

// What stands between `key` and `next`, or the end.
std::optional<std::string> value_of(std::string_view target, std::string_view key, std::string_view next) {
  const std::size_t at = target.find(key);
  if (at == std::string_view::npos) return std::nullopt;
  const std::size_t begin = at + key.size();
  const std::size_t end = next.empty() ? target.size() : target.find(next, begin);
  if (end == std::string_view::npos) return std::nullopt;
  return std::string(target.substr(begin, end - begin));
}

}  // namespace

std::string make_link(std::string_view path, const DeviceProof& device, std::int64_t now_s) {
  const std::string signed_text = absl::StrCat(text(path), text(by_key), device.user.value(), ".",
                                               device.device.value(), text(until_key), now_s + link_lasts_s);
  const Digest sign = blake2b_256(device.secret_hash, signed_text);
  return absl::StrCat(signed_text, text(sign_key), absl::BytesToHexString(text(view(sign))));
}

absl::StatusOr<DeviceProof> proof_of_link(std::string_view target, std::int64_t now_s) {
  target = target.substr(0, target.find(name_key));
  const auto by = value_of(target, by_key, until_key);
  const auto until = value_of(target, until_key, sign_key);
  const auto sign = value_of(target, sign_key, "");
  const std::size_t dot = by ? by->find('.') : std::string::npos;
  std::uint64_t user = 0;
  std::uint64_t device = 0;
  std::int64_t until_s = 0;
  const bool is_link = dot != std::string::npos && until && sign && absl::SimpleAtoi(by->substr(0, dot), &user) &&
                       absl::SimpleAtoi(by->substr(dot + 1), &device) && absl::SimpleAtoi(*until, &until_s) &&
                       sign->size() == 2 * bounds::digest_bytes &&
                       sign->find_first_not_of("0123456789abcdef") == std::string::npos;
  if (!is_link) return absl::UnauthenticatedError("invalid download link: copy the full link or request a new one");
  if (until_s < now_s || until_s > now_s + link_lasts_s + clocks_differ_s) {
    return absl::PermissionDeniedError("this download link has expired: request a new one");
  }
  return DeviceProof{UserId(user), DeviceId(device), absl::HexStringToBytes(*sign),
                     std::string(target.substr(0, target.find(sign_key)))};
}

std::optional<std::string> disposition_of_link(std::string_view target) {
  constexpr std::size_t encoded_bytes_max = 1'024;
  std::optional<std::string> name = value_of(target, name_key, "");
  if (!name) return std::nullopt;
  name->resize(std::min(name->size(), name->find('&')));
  if (name->empty() || name->size() > encoded_bytes_max) return "attachment";
  // RFC 8187 uses percent-encoding too, so the name is never decoded and cannot alter the header.
  std::string field = "attachment; filename*=UTF-8''";
  for (const char letter : *name) {
    const auto byte = static_cast<unsigned char>(letter);
    if (absl::ascii_isalnum(byte) || std::string_view("%.-_").find(letter) != std::string_view::npos) {
      field += letter;
    } else {
      absl::StrAppend(&field, "%", absl::Hex(byte, absl::kZeroPad2));
    }
  }
  return field;
}

}  // namespace chasqui
