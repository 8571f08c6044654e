// What is told of a gate that was set ("gate" in channel.h), as words.
#pragma once

#include <boost/json.hpp>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/format/json_members.h"
#include "cli/format/printable.h"

namespace chasqui::cli {

[[nodiscard]] inline std::string gate_words(const boost::json::object& answer) {
  const std::string gate = string_at(answer, "gate");
  const char* words = gate == "blocked" ? "is blocked" : gate == "open" ? "may write to you" : "is not blocked";
  const bool is_late = !answer.contains("in_force");
  return absl::StrCat(printable(string_at(answer, "user")), " ", words,
                      is_late ? "; it takes effect as soon as it can be reached" : "");
}

}  // namespace chasqui::cli
