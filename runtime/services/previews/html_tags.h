// Finds the tags of an untrusted HTML page, by the tokenization rules of HTML5, in linear time. It builds no tree.
//
// It departs from those rules in two ways. An element whose content is text may close itself, as in XHTML and SVG. A
// script ends at the first </script>, even if that is inside a comment.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace chasqui::outbound {

// Its views refer to the page.
struct HtmlTag {
  std::string name;  // in lower case
  bool is_end = false;
  bool closes_itself = false;
  std::vector<std::pair<std::string_view, std::string_view>> attributes;  // the first 64, undecoded
  std::string_view content;  // undecoded; set only for elements that cannot contain tags, such as <title> and <script>

  // Returns the decoded value, or an empty string if the attribute is absent.
  [[nodiscard]] std::string attribute(std::string_view wanted) const;
};

// Removes the next tag from `page`, together with its `content` and everything before it. Returns nullopt if no
// complete tag is left.
[[nodiscard]] std::optional<HtmlTag> take_html_tag(std::string_view& page);

}  // namespace chasqui::outbound
