#include "runtime/media/s3/object_listing.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "runtime/base/status_macros.h"

namespace chasqui {

absl::Status list_objects(ObjectStore& store, const std::string& prefix, const ObjectVisitor& visit) {
  constexpr std::size_t pages_max = 1'000'000;
  std::set<std::uint64_t> used_tokens;
  std::string token;
  for (std::size_t pages = 1;; ++pages) {
    CHASQUI_ASSIGN(page, store.list(prefix, token));
    for (std::size_t i = 0; i < page.names.size(); ++i) {
      const auto size_bytes = i < page.sizes_bytes.size() ? std::optional(page.sizes_bytes[i]) : std::nullopt;
      if (page.names[i].starts_with(prefix) && !visit(page.names[i].substr(prefix.size()), size_bytes))
        return absl::OkStatus();
    }
    if (!page.is_truncated) return absl::OkStatus();
    token = page.next_token;
    if (token.empty() || !used_tokens.insert(xxh3_64(token)).second || pages == pages_max) {
      return absl::UnimplementedError(
          absl::StrCat("the object listing cannot continue after page ", pages, ", in ", prefix,
                       ": check that the store supports ListObjectsV2 continuation tokens"));
    }
  }
}

}  // namespace chasqui
