#include "core/api/word_spellings.h"

#include <algorithm>
#include <utility>

#include "core/api/letter_case.h"

namespace chasqui::api {

WordSpellings::WordSpellings(std::string_view word) {
  for (std::vector<std::string>& forms : indexed_forms(word)) {
    if (forms_.empty() && forms.size() == 1) {
      stem_ += forms.front();
    } else {
      forms_.push_back(std::move(forms));
    }
  }
}

std::optional<std::string> WordSpellings::seek(std::string_view position) const {
  std::optional<std::string> next;  // follows `position` for as long as possible, and then has a greater character
  std::size_t next_characters = 0;
  std::size_t matched_bytes = 0;
  for (std::size_t i = 0; i < forms_.size(); ++i) {
    const std::vector<std::string>& forms = forms_[i];
    const std::string_view rest = position.substr(matched_bytes);
    const auto greater = std::upper_bound(forms.begin(), forms.end(), rest);
    if (greater != forms.end()) {
      next = std::string(position.substr(0, matched_bytes)) + *greater;
      next_characters = i + 1;
    }
    if (greater == forms.begin() || !rest.starts_with(*(greater - 1))) {
      while (next && next_characters < forms_.size()) *next += forms_[next_characters++].front();
      return next;
    }
    matched_bytes += (greater - 1)->size();
  }
  return std::string(position);
}

std::string WordSpellings::first_match(const std::set<std::string>& words) const {
  for (const std::string& word : words) {
    if (!word.starts_with(stem_)) continue;
    const std::string rest = word.substr(stem_.size());
    if (seek(rest) == rest) return word;
  }
  return {};
}

}  // namespace chasqui::api
