// Equal state is equal bytes, whatever version of Protobuf a replica was built with: or replicas would call each other
// rotten (core/node/replication/state_check.cc). Protobuf itself promises no such thing, so this says what the bytes
// are: fields by ascending number, numbers as short as they go, repeated ones packed, what is not set left out. If a
// version of the library writes anything else, this fails, and that version must not be built with.
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "core/shard/overlay.h"
#include "proto/client.pb.h"
#include "proto/state.pb.h"

namespace chasqui::shard::stored_bytes_test {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;
using Dice = std::mt19937_64;

std::uint64_t draw_number(Dice& dice) {
  return dice() >> (dice() % 64);  // of all lengths, 0 too
}

void fill(Message& message, Dice& dice, int depth) {
  const Reflection& reflection = *message.GetReflection();
  for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
    const FieldDescriptor* field = message.GetDescriptor()->field(i);
    const std::uint64_t count = field->is_repeated() ? dice() % 4 : dice() % 2;
    for (std::uint64_t n = 0; n < count; ++n) {
      const std::uint64_t number = draw_number(dice);
      const std::string text(number % 200, static_cast<char>('a' + number % 26));
      const bool many = field->is_repeated();
      switch (field->cpp_type()) {
        case FieldDescriptor::CPPTYPE_UINT64:
          many ? reflection.AddUInt64(&message, field, number) : reflection.SetUInt64(&message, field, number);
          break;
        case FieldDescriptor::CPPTYPE_UINT32: {
          const auto small = static_cast<std::uint32_t>(number);
          many ? reflection.AddUInt32(&message, field, small) : reflection.SetUInt32(&message, field, small);
          break;
        }
        case FieldDescriptor::CPPTYPE_INT64: {
          const auto either = static_cast<std::int64_t>(number);
          many ? reflection.AddInt64(&message, field, either) : reflection.SetInt64(&message, field, either);
          break;
        }
        case FieldDescriptor::CPPTYPE_BOOL: reflection.SetBool(&message, field, number % 2 == 1); break;
        case FieldDescriptor::CPPTYPE_STRING:
          many ? reflection.AddString(&message, field, text) : reflection.SetString(&message, field, text);
          break;
        case FieldDescriptor::CPPTYPE_ENUM: {
          const int value = static_cast<int>(number % 4);
          many ? reflection.AddEnumValue(&message, field, value) : reflection.SetEnumValue(&message, field, value);
          break;
        }
        case FieldDescriptor::CPPTYPE_MESSAGE: {
          if (depth == 0) break;
          Message* part = many ? reflection.AddMessage(&message, field) : reflection.MutableMessage(&message, field);
          fill(*part, dice, depth - 1);
          break;
        }
        case FieldDescriptor::CPPTYPE_INT32:
        case FieldDescriptor::CPPTYPE_DOUBLE:
        case FieldDescriptor::CPPTYPE_FLOAT: FAIL() << field->full_name() << " is of a kind that this test must learn";
      }
    }
  }
}

void put_varint(std::string& bytes, std::uint64_t number) {
  for (; number >= 0x80; number >>= 7) bytes.push_back(static_cast<char>(number | 0x80));
  bytes.push_back(static_cast<char>(number));
}

void put_number(std::string& bytes, const FieldDescriptor* field, std::uint64_t number) {
  const bool is_short = field->type() == FieldDescriptor::TYPE_FIXED32;  // It occurs only in packed fields.
  if (field->type() != FieldDescriptor::TYPE_FIXED64 && !is_short) return put_varint(bytes, number);
  for (int i = 0; i < (is_short ? 4 : 8); ++i) bytes.push_back(static_cast<char>(number >> (8 * i)));
}

std::string expected(const Message& message);

// Of the n-th of a repeated field; n < 0: of a single one.
std::uint64_t number_of(const Message& message, const FieldDescriptor* field, int n) {
  const Reflection& r = *message.GetReflection();
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_UINT64:
      return n < 0 ? r.GetUInt64(message, field) : r.GetRepeatedUInt64(message, field, n);
    case FieldDescriptor::CPPTYPE_UINT32:
      return n < 0 ? r.GetUInt32(message, field) : r.GetRepeatedUInt32(message, field, n);
    case FieldDescriptor::CPPTYPE_INT64:
      return static_cast<std::uint64_t>(n < 0 ? r.GetInt64(message, field) : r.GetRepeatedInt64(message, field, n));
    case FieldDescriptor::CPPTYPE_BOOL: return r.GetBool(message, field) ? 1 : 0;
    case FieldDescriptor::CPPTYPE_ENUM:
      return static_cast<std::uint64_t>(n < 0 ? r.GetEnumValue(message, field)
                                              : r.GetRepeatedEnumValue(message, field, n));
    case FieldDescriptor::CPPTYPE_STRING:
    case FieldDescriptor::CPPTYPE_MESSAGE:
    case FieldDescriptor::CPPTYPE_INT32:
    case FieldDescriptor::CPPTYPE_DOUBLE:
    case FieldDescriptor::CPPTYPE_FLOAT: break;
  }
  return 0;
}

std::string bytes_of(const Message& message, const FieldDescriptor* field, int n) {
  const Reflection& r = *message.GetReflection();
  if (field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
    return expected(n < 0 ? r.GetMessage(message, field) : r.GetRepeatedMessage(message, field, n));
  }
  return n < 0 ? r.GetString(message, field) : r.GetRepeatedString(message, field, n);
}

std::string expected(const Message& message) {
  std::vector<const FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);  // those that are set
  std::sort(fields.begin(), fields.end(), [](const auto* a, const auto* b) { return a->number() < b->number(); });
  std::string bytes;
  constexpr unsigned varint = 0, fixed64 = 1, length_and_bytes = 2;
  for (const FieldDescriptor* field : fields) {
    const auto tag = [&](unsigned kind) { put_varint(bytes, static_cast<unsigned>(field->number()) << 3 | kind); };
    const int count = field->is_repeated() ? message.GetReflection()->FieldSize(message, field) : -1;
    const bool has_bytes =
        field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE || field->cpp_type() == FieldDescriptor::CPPTYPE_STRING;
    if (has_bytes) {
      for (int n = count < 0 ? -1 : 0; n < std::max(count, 0); ++n) {
        const std::string part = bytes_of(message, field, n);
        tag(length_and_bytes);
        put_varint(bytes, part.size());
        bytes += part;
      }
    } else if (count < 0) {
      tag(field->type() == FieldDescriptor::TYPE_FIXED64 ? fixed64 : varint);
      put_number(bytes, field, number_of(message, field, -1));
    } else {
      std::string packed;
      for (int n = 0; n < count; ++n) put_number(packed, field, number_of(message, field, n));
      tag(length_and_bytes);
      put_varint(bytes, packed.size());
      bytes += packed;
    }
  }
  return bytes;
}

void check(const google::protobuf::Descriptor* kind, std::uint64_t seed) {
  Dice dice(seed);
  const std::unique_ptr<Message> row(google::protobuf::MessageFactory::generated_factory()->GetPrototype(kind)->New());
  fill(*row, dice, 3);
  RC_ASSERT(serialize(*row) == expected(*row));
}

RC_GTEST_PROP(StoredBytes, are_the_same_by_every_version_of_protobuf, (std::uint64_t seed)) {
  const google::protobuf::FileDescriptor* rows = state::Header::descriptor()->file();
  for (int i = 0; i < rows->message_type_count(); ++i) check(rows->message_type(i), seed + static_cast<unsigned>(i));
  check(client::Event::descriptor(), seed);
}

}  // namespace
}  // namespace chasqui::shard::stored_bytes_test
