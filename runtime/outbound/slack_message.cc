#include "runtime/outbound/slack_message.h"

#include <array>
#include <boost/json/serialize.hpp>
#include <charconv>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/text.h"
#include "runtime/outbound/encoding.h"

namespace chasqui::outbound {
namespace {

// Bounds the work that a request causes before its token is checked.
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
  if (label.empty() || label == url) return url;
  return url.empty() ? label : absl::StrCat(label, " (", url, ")");
}

// Renders the inside of <...>. Returns nullopt for ordinary text, because many senders do not escape "a < b".
std::optional<std::string> reference_text(std::string_view inside) {
  const std::size_t bar = inside.find('|');
  const std::string target(inside.substr(0, bar));
  std::string label(bar == std::string_view::npos ? "" : inside.substr(bar + 1));
  if (target == "!here" || target == "!channel" || target == "!everyone") return absl::StrCat("@", target.substr(1));
  if (target.starts_with('!') && !label.empty()) return label;  // A date or a user group.
  if (target.starts_with('@') || target.starts_with('#')) return label.empty() ? target : target.front() + label;
  const std::string first_word = target.substr(0, target.find(' '));
  if (absl::StrContains(first_word, "://") || target.starts_with("mailto:")) return link_text(label, target);
  return std::nullopt;
}

std::string markup_text(std::string_view markup) {
  std::string plain;
  while (!markup.empty()) {
    // A run ends at the next bracket, so no byte is scanned repeatedly.
    const std::string_view run = markup.substr(0, markup.find_first_of("<>", 1));
    markup.remove_prefix(run.size());
    const bool is_bracketed = run.starts_with('<') && markup.starts_with('>');
    if (const auto reference = is_bracketed ? reference_text(run.substr(1)) : std::nullopt) {
      plain += *reference;
      markup.remove_prefix(1);
    } else {
      plain += run;
    }
  }
  return absl::StrReplaceAll(plain, {{"&lt;", "<"}, {"&gt;", ">"}, {"&amp;", "&"}});
}

// Renders a string, a text object of a block, a number or a boolean.
std::string value_text(const json::value& value) {
  if (value.is_string()) return markup_text(value.get_string());
  if (value.is_double()) {  // Boost.JSON would write 0.5 as 5E-1.
    std::array<char, 32> digits{};
    return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), value.get_double()).ptr};
  }
  if (value.is_number() || value.is_bool()) return json::serialize(value);
  const std::string content = string_member(value, "text");
  return string_member(value, "type") == "plain_text" ? content : markup_text(content);
}

std::string member_text(const json::value& object, std::string_view name) {
  return value_text(member(object, name));
}

void append_line(std::string& output, const std::string& line) {
  const absl::string_view trimmed = absl::StripAsciiWhitespace(line);
  if (!trimmed.empty()) absl::StrAppend(&output, output.empty() ? "" : "\n", trimmed);
}

std::string rich_text_paragraph(const json::value& paragraph) {
  std::string line;
  for (const json::value& part : array_member(paragraph, "elements")) {
    const std::string type = string_member(part, "type");
    if (type == "emoji") {
      absl::StrAppend(&line, ":", string_member(part, "name"), ":");
    } else if (type == "user" || type == "broadcast") {
      absl::StrAppend(&line, "@", string_member(part, type == "user" ? "user_id" : "range"));
    } else {
      line += link_text(string_member(part, "text"), string_member(part, "url"));
    }
  }
  return line;
}

// Renders a block or one of its elements. parse_object() bounds the recursion.
void append_block(std::string& output, const json::value& block) {
  const std::string type = string_member(block, "type");
  if (type == "mrkdwn" || type == "plain_text") {
    append_line(output, value_text(block));
  } else if (type == "image") {
    append_line(output, link_text(string_member(block, "alt_text"), string_member(block, "image_url")));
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
  append_line(output, member_text(attachment, "author_name"));
  append_line(output, content);
  append_line(output, string_member(attachment, "image_url"));
  for (const json::value& action : array_member(attachment, "actions")) append_block(output, action);
  append_line(output, member_text(attachment, "footer"));
  return output;
}

std::optional<json::value> parse_payload(absl::string_view body) {
  body = absl::StripAsciiWhitespace(absl::StripPrefix(body, "\xEF\xBB\xBF"));
  // `curl -d 'payload={...}'` does not encode the JSON, so "+" and "&" in it are literal.
  if (auto unencoded = parse_object(std_view(absl::StripPrefix(body, "payload=")))) return unencoded;
  for (absl::string_view field : absl::StrSplit(body, '&')) {
    if (absl::ConsumePrefix(&field, "payload=")) return parse_object(form_unescape(std_view(field)));
  }
  return std::nullopt;
}

}  // namespace

absl::StatusOr<std::string> slack_text(std::string_view body) {
  const auto message = parse_payload(text(body));
  if (!message) {
    return absl::InvalidArgumentError(
        R"(the body is not a JSON object in UTF-8: send {"text": "Hello"}, directly or in the form field "payload")");
  }
  if (const std::size_t count = count_values(*message); count > kJsonValuesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("the message has ", count, " JSON values, but the limit is ", kJsonValuesMax, ": split it"));
  }
  std::string output;
  for (const json::value& block : array_member(*message, "blocks")) append_block(output, block);
  // As in Slack, the text is only a fallback if there are blocks.
  if (output.empty()) append_line(output, member_text(*message, "text"));
  for (const json::value& attachment : array_member(*message, "attachments")) {
    append_line(output, attachment_text(attachment));
  }
  std::erase(output, '\0');  // A quoted log line can contain one, and the alert must not be refused for it.
  if (output.empty())
    return absl::InvalidArgumentError(R"(the message has no text: set "text", "blocks" or "attachments")");
  return output;
}

}  // namespace chasqui::outbound
