// Compares a predicted message with an actual one by reflection, so that a new field is checked without new code.
#pragma once

#include <google/protobuf/message.h>

#include <string>

namespace chasqui::sim::spec {

using Message = google::protobuf::Message;
using Field = google::protobuf::FieldDescriptor;

// In a prediction, this string matches any that is not empty: a secret, or a sentence for people.
// It can also follow a known beginning.
inline constexpr char any_text[] = "(any)";

// Returns the path and both values of the first field that differs, or an empty string. Times, whose names end in
// "_ms", may differ by a second. compare.cc lists the exempt fields and the unordered lists.
[[nodiscard]] std::string difference(const Message& expected, const Message& actual);

// One line of the text format. Unlike ShortDebugString(), it is the same in every run.
[[nodiscard]] std::string text_of(const Message& message);

// Throws a Mismatch with the difference, after `what`.
void require_equal(const std::string& what, const Message& expected, const Message& actual);

}  // namespace chasqui::sim::spec
