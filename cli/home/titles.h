// Which group somebody means who types a title, or the beginning of one or of an id: nobody types 32 hex digits.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"

namespace chasqui::cli {

struct TitledGroup {
  ConversationId id;
  std::string title;  // "": not known
};

// Letter case, accents, widths and the number of spaces make no difference, nor how an accent is composed. A whole
// title goes before the beginning of another. NotFound: none is meant. InvalidArgument: several are, and which.
[[nodiscard]] absl::StatusOr<ConversationId> find_group(std::string_view typed, const std::vector<TitledGroup>& groups);

// "Fútbol  CLUB" -> "futbol club".
[[nodiscard]] std::string fold_title(std::string_view title);

}  // namespace chasqui::cli
