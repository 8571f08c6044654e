#include "runtime/services/bots/slack_message.h"

#include <array>
#include <boost/json/serialize.hpp>
#include <charconv>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "core/base/text.h"
#include "runtime/formats/encoding.h"
#include "runtime/services/bots/emoji_codes.h"
#include "runtime/services/bots/hook_body.h"
#include "runtime/services/bots/slack_markup.h"

namespace chasqui::outbound {
namespace {

// Bounds the work that one request causes.
constexpr std::size_t kJsonValuesMax = 10'000;

std::size_t count_values(const json::value& value) {
  std::size_t count = 1;
  if (value.is_array()) {
    for (const json::value& item : value.get_array()) count += count_values(item);
  } else if (value.is_object()) {
    for (const auto& entry : value.get_object()) count += count_values(entry.value());
  }
  return count;
}

std::string link_text(const std::string& label, const std::string& url) {
  SlackLine line;
  line.add_link(label, url);
  return line.str();
}

// Slack shows a date in each reader's time zone, which one text cannot do.
std::string date_text(const json::value& date) {
  std::string fallback = string_member(date, "fallback");
  const std::int64_t* seconds = member(date, "timestamp").if_int64();
  if (!fallback.empty() || seconds == nullptr) return fallback;
  return absl::FormatTime("%Y-%m-%d %H:%M UTC", absl::FromUnixSeconds(*seconds), absl::UTCTimeZone());
}

void append_line(std::string& output, const std::string& line) {
  const absl::string_view trimmed = absl::StripAsciiWhitespace(line);
  if (!trimmed.empty()) absl::StrAppend(&output, output.empty() ? "" : "\n", trimmed);
}

// Scripts send these lists as a single object, or as the JSON string that Slack's Web API takes in a form.
absl::Status normalize_list(json::value& message, std::string_view name) {
  if (member(message, name).is_null()) return absl::OkStatus();
  json::value& list = message.at(name);
  const std::string problem = absl::StrCat("\"", text(name), "\" is not a list");
  if (list.is_string()) {
    if (list.get_string().empty()) return absl::OkStatus();
    absl::StatusOr<json::value> inner = parse_repaired(string_member(message, name), problem + ", and its string");
    if (!inner.ok()) return inner.status();
    list = *std::move(inner);
  }
  if (list.is_object()) list = json::array(1, list);
  if (list.is_array()) return absl::OkStatus();
  return absl::InvalidArgumentError(problem + ": send a JSON array");
}

// Renders the parts of one message, and notes whether any of them mentions everyone.
class SlackRenderer {
 public:
  std::string message_text(const json::value& message) {
    std::string output;
    for (const json::value& block : array_member(message, "blocks")) append_block(output, block);
    // As in Slack, the text is not shown if there are blocks. Its mention counts all the same.
    const std::string fallback = member_text(message, "text");
    if (output.empty()) append_line(output, fallback);
    for (const json::value& attachment : array_member(message, "attachments")) {
      append_line(output, attachment_text(attachment));
    }
    return output;
  }

  [[nodiscard]] bool mentions_everyone() const { return mentions_everyone_; }

 private:
  std::string finish(const SlackLine& line) {
    mentions_everyone_ = mentions_everyone_ || line.mentions_everyone();
    return line.str();
  }

  // Renders a string, a text object of a block, a number or a boolean.
  std::string value_text(const json::value& value) {
    if (value.is_double()) {  // Boost.JSON would write 0.5 as 5E-1.
      std::array<char, 32> digits{};
      return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), value.get_double()).ptr};
    }
    if (value.is_number() || value.is_bool()) return json::serialize(value);
    std::string content = value.is_string() ? std::string(value.get_string()) : string_member(value, "text");
    const std::string type = string_member(value, "type");
    if (type == "raw_text") return content;
    if (type == "plain_text")
      return member(value, "emoji") == json::value(false) ? content : replace_emoji_codes(content);
    SlackLine line;
    line.add_markup(content);
    return finish(line);
  }

  std::string member_text(const json::value& object, std::string_view name) { return value_text(member(object, name)); }

  std::string rich_text_paragraph(const json::value& paragraph) {
    SlackLine line;
    for (const json::value& part : array_member(paragraph, "elements")) {
      const std::string type = string_member(part, "type");
      if (type == "emoji") {
        line.add_text(replace_emoji_codes(absl::StrCat(":", string_member(part, "name"), ":")));
      } else if (type == "broadcast") {
        line.add_everyone();
      } else if (type == "user") {
        line.add_mention(string_member(part, "user_id"));
      } else if (type == "date") {
        line.add_link(date_text(part), string_member(part, "url"));
      } else if (type == "channel") {
        line.add_text("#" + string_member(part, "channel_id"));
      } else if (type == "usergroup" || type == "color") {
        line.add_text(string_member(part, type == "color" ? "value" : "usergroup_id"));
      } else {
        line.add_link(string_member(part, "text"), string_member(part, "url"));
      }
    }
    return finish(line);
  }

  // Cells are not aligned in a code block, because their links would stop working there.
  void append_table(std::string& output, const json::value& table) {
    for (const json::value& row : array_member(table, "rows")) {
      if (!row.is_array()) continue;
      std::string line;
      const char* separator = "";
      for (const json::value& cell : row.get_array()) {
        std::string content;
        append_block(content, cell);
        if (content.empty()) content = cell.is_object() ? member_text(cell, "value") : value_text(cell);
        absl::StrAppend(&line, separator, absl::StrReplaceAll(content, {{"\n", " "}}));
        separator = " | ";
      }
      append_line(output, line);
    }
  }

  // Renders a block or one of its elements. parse_hook_body() bounds the recursion.
  void append_block(std::string& output, const json::value& block) {
    const std::string type = string_member(block, "type");
    if (type == "mrkdwn" || type == "plain_text" || type == "raw_text") {
      append_line(output, value_text(block));
    } else if (type == "table") {
      append_table(output, block);
    } else if (type == "image") {
      append_line(output, link_text(string_member(block, "alt_text"), string_member(block, "image_url")));
    } else if (type == "video") {
      const std::string title = member_text(block, "title");
      const std::string page = string_member(block, "title_url");
      append_line(output, link_text(title.empty() ? string_member(block, "alt_text") : title,
                                    page.empty() ? string_member(block, "video_url") : page));
      append_line(output, member_text(block, "description"));
    } else if (type == "button") {
      const std::string url = string_member(block, "url");  // A button without a URL works only in Slack.
      if (!url.empty()) append_line(output, link_text(member_text(block, "text"), url));
    } else if (type == "rich_text_list") {
      for (const json::value& item : array_member(block, "elements")) {
        append_line(output, absl::StrCat("- ", rich_text_paragraph(item)));
      }
    } else if (type.starts_with("rich_text_")) {
      append_line(output, rich_text_paragraph(block));
    } else {
      append_line(output, member_text(block, "text"));
      for (const json::value& field : array_member(block, "fields")) append_line(output, value_text(field));
      for (const json::value& element : array_member(block, "elements")) append_block(output, element);
      if (const json::value& accessory = member(block, "accessory"); accessory.is_object())
        append_block(output, accessory);
    }
  }

  std::string attachment_text(const json::value& attachment) {
    std::string content;
    append_line(content, link_text(member_text(attachment, "title"), string_member(attachment, "title_link")));
    append_line(content, member_text(attachment, "text"));
    for (const json::value& field : array_member(attachment, "fields")) {
      const std::string title = member_text(field, "title");
      const std::string value = member_text(field, "value");
      append_line(content, absl::StrCat(title, title.empty() || value.empty() ? "" : ": ", value));
    }
    for (const json::value& block : array_member(attachment, "blocks")) append_block(content, block);

    std::string output;
    append_line(output, member_text(attachment, "pretext"));
    if (output.empty() && content.empty()) content = member_text(attachment, "fallback");
    std::string body;
    append_line(body, member_text(attachment, "author_name"));
    append_line(body, content);
    append_line(body, string_member(attachment, "image_url"));
    for (const json::value& action : array_member(attachment, "actions")) append_block(body, action);
    append_line(body, member_text(attachment, "footer"));
    // The marker of a code block, a quote or a list must stay at the start of its line.
    const bool starts_block = body.starts_with("```") || body.starts_with('>') || body.starts_with("- ");
    const std::string_view colour = colour_emoji(string_member(attachment, "color"));
    append_line(output, absl::StrCat(text(colour), starts_block ? "\n" : " ", body));
    return output;
  }

  bool mentions_everyone_ = false;
};

}  // namespace

absl::StatusOr<std::string> slack_text(std::string_view body, bool* mentions_everyone) {
  absl::StatusOr<json::value> message = parse_hook_body(body);
  if (!message.ok()) return message.status();
  for (const std::string_view name : {"blocks", "attachments"}) {
    if (absl::Status status = normalize_list(*message, name); !status.ok()) return status;
  }
  if (const std::size_t count = count_values(*message); count > kJsonValuesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("the message has ", count, " JSON values, but the limit is ", kJsonValuesMax, ": split it"));
  }
  SlackRenderer renderer;
  std::string output = renderer.message_text(*message);
  std::erase(output, '\0');  // A quoted log line can contain one, and the alert must not be refused for it.
  if (output.empty())
    return absl::InvalidArgumentError(R"(the message has no text: set "text", "blocks" or "attachments")");
  if (mentions_everyone != nullptr) {
    const bool* requested = member(*message, "mentions_everyone").if_bool();
    *mentions_everyone = requested != nullptr ? *requested : renderer.mentions_everyone();
  }
  return output;
}

}  // namespace chasqui::outbound
