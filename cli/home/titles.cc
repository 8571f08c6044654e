#include "cli/home/titles.h"

#include <utf8proc.h>

#include <cstdlib>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "cli/format/printable.h"
#include "core/base/text.h"

namespace chasqui::cli {
namespace {

constexpr std::size_t id_digits_min = 3;  // fewer are no beginning of an id
constexpr std::size_t groups_told_max = 10;

bool begins_id(std::string_view typed, const ConversationId& id) {
  const std::string digits = absl::AsciiStrToLower(text(typed));
  return digits.size() >= id_digits_min && id.hex().starts_with(digits);
}

std::string listed(const std::vector<const TitledGroup*>& groups) {
  std::string words;
  for (std::size_t i = 0; i < groups.size() && i < groups_told_max; ++i) {
    const std::string title = printable(groups[i]->title, " ");
    absl::StrAppend(&words, words.empty() ? "" : ", ", title.empty() ? "" : title + " ", "(", groups[i]->id.hex(), ")");
  }
  if (groups.size() > groups_told_max) absl::StrAppend(&words, " and ", groups.size() - groups_told_max, " more");
  return words;
}

}  // namespace

std::string fold_title(std::string_view title) {
  constexpr int options = UTF8PROC_STABLE | UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD |
                          UTF8PROC_STRIPMARK | UTF8PROC_IGNORE | UTF8PROC_STRIPCC;
  utf8proc_uint8_t* mapped = nullptr;
  const utf8proc_ssize_t size =
      utf8proc_map(reinterpret_cast<const utf8proc_uint8_t*>(title.data()), static_cast<utf8proc_ssize_t>(title.size()),
                   &mapped, static_cast<utf8proc_option_t>(options));
  const std::unique_ptr<utf8proc_uint8_t, decltype(&std::free)> owner(mapped, &std::free);
  if (size < 0) return std::string(title);  // no UTF-8: as it is
  std::string folded(reinterpret_cast<const char*>(mapped), static_cast<std::size_t>(size));
  absl::StrReplaceAll({{"ı", "i"}}, &folded);  // the Turkish lower case of I
  absl::RemoveExtraAsciiWhitespace(&folded);
  return folded;
}

absl::StatusOr<ConversationId> find_group(std::string_view typed, const std::vector<TitledGroup>& groups) {
  const std::string wanted = fold_title(typed);
  std::vector<const TitledGroup*> whole;
  std::vector<const TitledGroup*> begun;
  for (const TitledGroup& group : groups) {
    const std::string title = fold_title(group.title);
    if (!wanted.empty() && title == wanted) whole.push_back(&group);
    if ((!wanted.empty() && title.starts_with(wanted)) || begins_id(typed, group.id)) begun.push_back(&group);
  }
  const std::vector<const TitledGroup*>& meant = whole.empty() ? begun : whole;
  if (meant.size() == 1) return meant.front()->id;
  if (meant.empty()) {
    return absl::NotFoundError(absl::StrCat("none of your groups matches ", printable(typed, " "),
                                            ": run `chasqui conversations` to list them"));
  }
  return absl::InvalidArgumentError(absl::StrCat(printable(typed, " "), " is ambiguous and matches ", listed(meant),
                                                 ": type more of the title or ID"));
}

}  // namespace chasqui::cli
