// Converts the markup, links and colours of Slack's messages to plain text, in linear time.
#pragma once

#include <string>
#include <string_view>

namespace chasqui::outbound {

// A line of text under construction. Clients find a link or a mention by its surroundings, so this class separates each
// URL and mention from text that would otherwise become a part of it.
class SlackLine {
 public:
  void add_text(std::string_view plain);
  // Writes "label (URL)", or only the one that is not empty.
  void add_link(std::string_view label, std::string_view url);
  // Slack's mrkdwn: emoji codes, entities and references in angle brackets. Formatting markers stay as they are.
  void add_markup(std::string_view markup);
  void add_mention(std::string_view name);
  void add_everyone();

  [[nodiscard]] bool mentions_everyone() const { return mentions_everyone_; }
  [[nodiscard]] const std::string& str() const { return line_; }

 private:
  bool add_reference(std::string_view inside);

  std::string line_;
  std::size_t url_end_ = std::string::npos;  // set while only punctuation has followed the last URL
  std::size_t mention_end_ = std::string::npos;
  bool mentions_everyone_ = false;
};

// The circle emoji that is closest to an attachment's `color`: good, warning, danger, a basic colour name or a hex
// code. Returns an empty string for any other value.
[[nodiscard]] std::string_view colour_emoji(std::string_view colour);

}  // namespace chasqui::outbound
