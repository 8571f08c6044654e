#include "sim/spec/compare.h"

#include "sim/spec/mismatch.h"

#include <google/protobuf/text_format.h>

#include <algorithm>
#include <cstdlib>
#include <list>
#include <numeric>
#include <span>
#include <string_view>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "proto/client.pb.h"

namespace chasqui::sim::spec {
namespace {

// Each name is the end of a field's full name.
constexpr std::string_view exempt_fields[] = {
    // Random bytes, and hashes over them. I31 and I35 compare these with the log.
    "Payload.nonce", "Event.digest", "Event.link", ".chain",
    // I43 and I55 check these.
    ".restore_points",
    // Positions in a shard's log. I7 checks the index versions.
    "IndexEntry.version", ".top_version", ".top_time_ms", ".join_request", ".hides",
    // Best effort: these are written at most hourly, or kept for only the latest changes.
    ".last_seen_ms", "Device.network", "DeviceInfo.network", ".delivered_ms", ".read_ms", "PushMessage.read",
    ".last_success_ms", ".last_error_ms"};

constexpr std::string_view unordered_lists[] = {"ConversationPage.items",
                                                "ProfilePage.items",
                                                "AccountPage.items",
                                                "GrantPage.items",
                                                "ScimUserPage.items",
                                                "ManagedGroupPage.items",
                                                "AuditPage.items",
                                                "PolledEvents.items",
                                                "SyncPage.entries",
                                                ".links",
                                                ".presences",
                                                "MarksPage.receipts",
                                                "MarksPage.passive",
                                                "ServerMessage.frames",
                                                "GroupDescription.invitations"};

bool is_listed(const Field& field, std::span<const std::string_view> names) {
  return std::ranges::any_of(names, [&](std::string_view name) { return field.full_name().ends_with(name); });
}

// Prints one line. Bytes are hexadecimal, like the IDs in the HTTP API.
struct Printer : google::protobuf::TextFormat::Printer {
  struct Values : google::protobuf::TextFormat::FastFieldValuePrinter {
    void PrintBytes(const std::string& bytes, google::protobuf::TextFormat::BaseTextGenerator* out) const override {
      out->PrintString(absl::BytesToHexString(bytes));
    }
  };

  Printer() {
    SetSingleLineMode(true);
    SetDefaultFieldValuePrinter(std::make_unique<Values>().release());
  }
};

// A singular field has the index -1.
std::string value_of(const Message& message, const Field& field, int index) {
  if (index < 0 && field.has_presence() && !field.is_required() && !message.GetReflection()->HasField(message, &field))
    return "absent";
  Printer printer;
  std::string text;
  printer.PrintFieldValueToString(message, &field, index, &text);
  return text;
}

bool are_values_equal(const Message& expected, const Message& actual, const Field& field) {
  const auto& reflection = *expected.GetReflection();
  const auto same = [&](auto get) { return (reflection.*get)(expected, &field) == (reflection.*get)(actual, &field); };
  using google::protobuf::Reflection;
  const Field::CppType type = field.cpp_type();
  if (type == Field::CPPTYPE_BOOL) return same(&Reflection::GetBool);
  if (type == Field::CPPTYPE_UINT32) return same(&Reflection::GetUInt32);
  if (type == Field::CPPTYPE_UINT64) return same(&Reflection::GetUInt64);
  if (type == Field::CPPTYPE_ENUM) return same(&Reflection::GetEnumValue);
  // A job that conflicts with another write runs again a second later, so the server's own events can be that late.
  const std::int64_t slack_ms = field.full_name().ends_with("Event.time_ms") ? 1'100 : 1'000;
  if (type == Field::CPPTYPE_INT64 && field.name().ends_with("_ms"))
    return std::abs(reflection.GetInt64(expected, &field) - reflection.GetInt64(actual, &field)) <= slack_ms;
  if (type != Field::CPPTYPE_STRING) return value_of(expected, field, -1) == value_of(actual, field, -1);
  std::string beginning = reflection.GetString(expected, &field);
  const std::string found = reflection.GetString(actual, &field);
  if (!beginning.ends_with(any_text)) return found == beginning;
  beginning.resize(beginning.rfind(any_text));
  return found.starts_with(beginning) && found != beginning;
}

std::string mismatch(const Message& expected, const Message& actual, const Field& field, int index) {
  return absl::StrCat(" is ", value_of(actual, field, index), " instead of ", value_of(expected, field, index));
}

std::string singular_difference(const Message& expected, const Message& actual, const Field& field) {
  const auto& reflection = *expected.GetReflection();
  // JSON always has the required fields.
  if (!field.is_required() && reflection.HasField(expected, &field) != reflection.HasField(actual, &field))
    return mismatch(expected, actual, field, -1);
  if (field.message_type() != nullptr)
    return difference(reflection.GetMessage(expected, &field), reflection.GetMessage(actual, &field));
  if (field.name() == "payload") {
    client::Payload predicted;
    client::Payload sent;
    if (predicted.ParseFromString(reflection.GetString(expected, &field)) &&
        sent.ParseFromString(reflection.GetString(actual, &field)))
      return difference(predicted, sent);
  }
  return are_values_equal(expected, actual, field) ? "" : mismatch(expected, actual, field, -1);
}

std::string list_difference(const Message& expected, const Message& actual, const Field& field) {
  const auto& reflection = *expected.GetReflection();
  const auto compare = [&](int wanted, int got) {
    if (field.message_type() == nullptr)
      return value_of(expected, field, wanted) == value_of(actual, field, got) ? ""
                                                                               : mismatch(expected, actual, field, got);
    return difference(reflection.GetRepeatedMessage(expected, &field, wanted),
                      reflection.GetRepeatedMessage(actual, &field, got));
  };
  std::list<int> unmatched(static_cast<std::size_t>(reflection.FieldSize(actual, &field)));
  std::iota(unmatched.begin(), unmatched.end(), 0);
  const bool is_ordered = !is_listed(field, unordered_lists);
  int missing = -1;
  for (int i = 0; i < reflection.FieldSize(expected, &field) && !(is_ordered && missing >= 0); ++i) {
    const auto end = is_ordered && !unmatched.empty() ? std::next(unmatched.begin()) : unmatched.end();
    const auto match = std::find_if(unmatched.begin(), end, [&](int got) { return compare(i, got).empty(); });
    if (match != end) {
      unmatched.erase(match);
    } else if (missing < 0) {
      missing = i;
    }
  }
  if (unmatched.empty()) return missing < 0 ? "" : absl::StrCat(" lacks {", value_of(expected, field, missing), "}");
  const std::string item = absl::StrCat("{", value_of(actual, field, unmatched.front()), "}");
  if (missing < 0) return " has the unexpected " + item;
  return absl::StrCat("[", unmatched.front(), "]", compare(missing, unmatched.front()), " in ", item);
}

}  // namespace

std::string difference(const Message& expected, const Message& actual) {
  const auto& reflection = *expected.GetReflection();
  std::vector<const Field*> fields;
  std::vector<const Field*> of_actual;
  reflection.ListFields(expected, &fields);
  reflection.ListFields(actual, &of_actual);
  if (fields != of_actual) {
    std::erase_if(of_actual, [&](const Field* field) { return std::ranges::count(fields, field) > 0; });
    fields.insert(fields.end(), of_actual.begin(), of_actual.end());
  }
  for (const Field* field : fields) {
    const std::string found = (field->is_repeated() ? list_difference : singular_difference)(expected, actual, *field);
    if (!found.empty() && !is_listed(*field, exempt_fields)) return absl::StrCat(".", field->name(), found);
  }
  return {};
}

void require_equal(const std::string& what, const Message& expected, const Message& actual) {
  if (const std::string found = difference(expected, actual); !found.empty()) throw Mismatch{what + found};
}

std::string text_of(const Message& message) {
  Printer printer;
  printer.SetTruncateStringFieldLongerThan(80);
  std::string text;
  printer.PrintToString(message, &text);
  return text;
}

}  // namespace chasqui::sim::spec
