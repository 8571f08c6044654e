#include "sim/hostile/invalid_payloads.h"

#include <array>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/check.h"
#include "google/protobuf/text_format.h"

namespace chasqui::sim {
namespace {

// In protobuf's text format. HASH is a string of 32 bytes, and LONG a string of 2,000 bytes.
constexpr std::array invalid_payloads{
    "change { create { } }",
    "change { create { title: 't' picture: HASH } }",
    "change { create { title: 't' members: [5, 5] } }",
    "change { add { } }",
    "change { add { users: 0 } }",
    "change { edit { } }",
    "change { edit { title: LONG } }",
    "change { edit { title: 'a\\nb' } }",
    "change { edit { description: LONG } }",
    "change { edit { description: 'a\\0b' } }",
    "change { edit { picture: 'short' } }",
    "change { create_link { secret_hash: 'short' } }",
    "change { revoke_link { secret_hash: 'short' } }",
    "change { join { secret: 'short' } }",
    "change { leave { } } about { kind: REPLY seq: 1 }",
    "about { kind: REPLY seq: 1 }",
    "about { kind: REACTION seq: 1 } text: LONG",
    "about { kind: REACTION seq: 1 } sealed: LONG",
    "about { kind: PIN seq: 1 } text: 't'",
    "about { kind: VOTE seq: 1 } votes: [1, 1]",
    "about { kind: VOTE seq: 1 } votes: 1000",
    "text: 't' votes: 0",
    "text: 't' mentions: [5, 5]",
    "text: 't' mentions: 0",
    "text: 't' sealed_blobs: HASH",
    "sealed: 's' sealed_blobs: 'short'",
    "sealed: 's' sealed_blobs: HASH about { kind: REACTION seq: 1 }",
    "location { latitude_e7: 900000001 }",
    "location { latitude_e7: -900000001 }",
    "location { longitude_e7: 1800000001 }",
    "location { longitude_e7: -1800000001 }",
    "location { name: LONG }",
    "contact { }",
    "contact { name: LONG }",
    "contact { phone: LONG }",
    "contact { user: 0xffffffffffffffff }",
    "poll { options: ['a', 'b'] }",
    "poll { question: LONG options: ['a', 'b'] }",
    "poll { question: 'q' options: 'a' }",
    "poll { question: 'q' options: ['a', ''] }",
    "poll { question: 'q' options: ['a', LONG] }",
    "poll { question: 'q' options: ['a', 'b'] choices_max: 3 }",
    "poll { question: 'q' options: ['a', 'b'] } about { kind: EDIT seq: 1 }",
    "timer { seconds: 0xffffffff }",
    "timer { seconds: 5 } about { kind: REPLY seq: 1 }",
    "files { }",
    "files { attachments { hash: HASH } }",
    "files { attachments { hash: 'short' size_bytes: 1 } }",
    "files { attachments { hash: HASH size_bytes: 1 name: '.' } }",
    "files { attachments { hash: HASH size_bytes: 1 name: '..' } }",
    "files { attachments { hash: HASH size_bytes: 1 name: 'a/b' } }",
    "files { attachments { hash: HASH size_bytes: 1 name: 'a\\nb' } }",
    "files { attachments { hash: HASH size_bytes: 1 name: LONG } }",
    "files { attachments { hash: HASH size_bytes: 1 type: LONG } }",
    "files { attachments { hash: HASH size_bytes: 1 } } about { kind: REACTION seq: 1 }",
};

}  // namespace

std::string fill_invalid_payload(Dice& dice, client::Payload& payload) {
  const auto literal = [](std::size_t bytes) { return absl::StrCat("'", std::string(bytes, 'x'), "'"); };
  const char* pattern = invalid_payloads[dice.roll(0, invalid_payloads.size() - 1)];
  const std::string text = absl::StrReplaceAll(pattern, {{"HASH", literal(32)}, {"LONG", literal(2'000)}});
  const bool is_parsed = google::protobuf::TextFormat::ParseFromString(text, &payload);
  CHASQUI_ASSERT(is_parsed, "each pattern is a Payload in text format");
  return pattern;
}

}  // namespace chasqui::sim
