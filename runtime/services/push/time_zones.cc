#include "runtime/services/push/time_zones.h"

#include <unicode/timezone.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"

namespace chasqui {
namespace {

// Abseil also accepts paths and "localtime". In a zone's name, each part starts with a capital letter.
bool is_zone_name(const std::string& name) {
  const auto is_allowed = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '-' || c == '+';
  };
  for (const absl::string_view part : absl::StrSplit(name, '/')) {
    if (part.empty() || part[0] < 'A' || part[0] > 'Z' || !std::ranges::all_of(part, is_allowed)) return false;
  }
  return true;
}

// Abseil remembers every name that it was asked for, so only those of existing files may reach it.
bool has_zone_file(const std::string& name) {
  const char* folder = std::getenv("TZDIR");  // NOLINT(concurrency-mt-unsafe): the server never changes its environment
  const std::filesystem::path root(folder != nullptr && *folder != '\0' ? folder : "/usr/share/zoneinfo");
  std::error_code error;
  return std::filesystem::is_regular_file(root / name, error);
}

icu::UnicodeString canonical_zone(const icu::UnicodeString& name) {
  icu::UnicodeString canonical;
  UErrorCode error = U_ZERO_ERROR;
  icu::TimeZone::getCanonicalID(name, canonical, error);
  return canonical;
}

// Returns the name under which the database has this zone, or an empty string. Browsers report former names such as
// Asia/Calcutta, which some distributions do not install. ICU supplies only names, because its rules are older.
std::string installed_zone(const std::string& name) {
  if (name == "UTC" || has_zone_file(name)) return name;
  if (name.find('/') == std::string::npos) return {};  // ICU takes BST for Bangladesh.
  const icu::UnicodeString wanted = icu::UnicodeString::fromUTF8(name);
  for (std::int32_t i = 0; i < icu::TimeZone::countEquivalentIDs(wanted); ++i) {
    const icu::UnicodeString equivalent = icu::TimeZone::getEquivalentID(wanted, i);
    std::string alias;
    equivalent.toUTF8String(alias);
    // Another place with equal rules may have changed them since.
    if (canonical_zone(equivalent) == canonical_zone(wanted) && has_zone_file(alias)) return alias;
  }
  return {};
}

}  // namespace

absl::StatusOr<api::ExternalResponse> find_zone_offsets(const api::ExternalRequest::ZoneOffsets& request) {
  const std::string& name = request.time_zone();
  if (!is_zone_name(name))
    return absl::InvalidArgumentError("time_zone is not an IANA name: pass one such as America/Lima");
  absl::TimeZone zone;
  const std::string installed = installed_zone(name);
  if (installed.empty() || !absl::LoadTimeZone(installed, &zone)) {
    return absl::InvalidArgumentError(absl::StrCat("this server does not know the time zone ", name,
                                                   ": check its spelling, or ask the operator to update tzdata"));
  }
  api::ExternalResponse response;
  for (const std::int64_t time_ms : request.times_ms())
    response.add_utc_offsets_s(zone.At(absl::FromUnixMillis(time_ms)).offset);
  return response;
}

}  // namespace chasqui
