// How a scenario ends when the product contradicts the specification.
#pragma once

#include "absl/strings/str_cat.h"

#include <string>

namespace chasqui::sim::spec {

struct Mismatch {
  std::string what;
};

template <class... Parts>
void require(bool holds, const Parts&... description) {
  if (!holds) throw Mismatch{absl::StrCat(description...)};
}

}  // namespace chasqui::sim::spec
