#include "runtime/services/identity/scim_syntax.h"

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/text.h"
#include "core/gateway/content.h"
#include "runtime/formats/encoding.h"
#include "runtime/formats/json_syntax.h"

namespace chasqui::api::scim_parser {
namespace {

absl::Status read_operation(const json::value& operation, const ApplyOperation& apply) {
  const std::string op = lower_string(member_in_any_case(operation, "op"));
  if (op != "add" && op != "replace" && op != "remove")
    return error("invalidSyntax", "the op of each operation must be add, replace or remove");
  const json::value& sent_path = member_in_any_case(operation, "path");
  if (!sent_path.is_null() && !sent_path.is_string()) return error("invalidPath", "path must be a string");
  const std::string path = normalized(lower_string(sent_path));
  if (op == "remove" && path.empty()) return error("noTarget", "remove needs a path");
  return apply(op == "add"       ? Mode::Add
               : op == "replace" ? Mode::Replace
                                 : Mode::Remove,
               path, member_in_any_case(operation, "value"));
}

absl::Status read_body(bool is_patch, const json::value& body, const ApplyOperation& apply) {
  if (!is_patch) return apply(Mode::Whole, "", body);
  const json::array* operations = member_in_any_case(body, "Operations").if_array();
  if (operations == nullptr || operations->empty())
    return error("invalidSyntax", "Operations must be an array of one or more operations");
  absl::Status status;
  for (const json::value& operation : *operations) status.Update(read_operation(operation, apply));
  return status;
}

}  // namespace

absl::Status error(const char* type, const std::string& detail) {
  return absl::InvalidArgumentError(absl::StrCat(type, ": ", detail));
}

std::string normalized(std::string_view path) {
  std::string lower = absl::AsciiStrToLower(text(path));
  std::erase(lower, ' ');
  absl::string_view rest = lower;
  if (absl::ConsumePrefix(&rest, "urn:ietf:params:scim:schemas:core:2.0:user") ||
      absl::ConsumePrefix(&rest, "urn:ietf:params:scim:schemas:core:2.0:group"))
    absl::ConsumePrefix(&rest, ":");
  return std::string(rest);
}

const json::value& member_in_any_case(const json::value& object, const char* name) {
  if (object.is_object()) {
    for (const auto& member : object.get_object()) {
      if (absl::EqualsIgnoreCase(text(member.key()), name)) return member.value();
    }
  }
  return outbound::member(object, name);
}

std::string lower_string(const json::value& value) {
  return value.is_string() ? absl::AsciiStrToLower(text(value.get_string())) : std::string();
}

std::optional<std::string> take_value_filter(std::string_view attribute, std::string& path) {
  const std::string start = absl::StrCat(text(attribute), "[valueeq\"");
  const std::size_t end = path.find('"', start.size());
  if (!path.starts_with(start) || end == std::string::npos || path.compare(end, 2, "\"]") != 0) return std::nullopt;
  std::string value = path.substr(start.size(), end - start.size());
  path.erase(0, end + 2);
  return value;
}

absl::Status read_text(const std::string& path, const json::value& value, std::string& out) {
  const std::string_view sent = value.is_string() ? std::string_view(value.get_string()) : "";
  if ((!value.is_string() && !value.is_null()) || !gateway::is_utf8(sent) || sent.find('\0') != std::string_view::npos)
    return absl::InvalidArgumentError(absl::StrCat(path, " must be a string without NUL characters"));
  out = sent;
  return absl::OkStatus();
}

absl::Status read_operations(bool is_patch, std::string_view body, const ApplyOperation& apply) {
  if (body.starts_with("\xEF\xBB\xBF")) body.remove_prefix(3);
  if (const std::optional<json::value> value = outbound::parse_object(body)) return read_body(is_patch, *value, apply);
  // The request is refused, but a name with half an emoji or in Latin-1 must not hide a removal.
  if (const auto repaired = outbound::parse_object(outbound::repair_json(body).value_or("")))
    read_body(is_patch, *repaired, apply).IgnoreError();
  const absl::Status syntax = outbound::check_json_syntax(body);
  return error("invalidSyntax", syntax.ok() ? "the body must be a JSON object in UTF-8"
                                            : absl::StrCat("the body is not JSON at ", syntax.message()));
}

}  // namespace chasqui::api::scim_parser
