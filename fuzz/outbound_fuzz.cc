// Reads the input as gzip data, as JSON to repair, as Slack's markup, as a Slack webhook body, and as four lines: a
// JWKS document, and an ID token's header, claims and signature. The first two lines also serve as the keys of a push
// subscription.
#include <boost/json/serialize.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/base/percent_encoding.h"
#include "runtime/formats/encoding.h"
#include "runtime/formats/gzip.h"
#include "runtime/formats/json_syntax.h"
#include "runtime/services/bots/slack_markup.h"
#include "runtime/services/bots/slack_message.h"
#include "runtime/services/identity/id_token.h"
#include "runtime/services/push/push_encryption.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace outbound = chasqui::outbound;
  const std::string bytes(data, data + size);
  CHASQUI_ASSERT(outbound::form_unescape(chasqui::percent_encode(bytes)) == bytes, "form encoding is reversible");
  if (const auto plain = outbound::gunzip(bytes, 20'000); plain.ok()) {
    CHASQUI_ASSERT(plain->size() <= 20'000, "decompression is bounded");
  }
  const auto repaired = outbound::repair_json(bytes);
  CHASQUI_ASSERT(!repaired.ok() || outbound::check_json_syntax(*repaired).ok(), "a repair leaves no mistake");
  if (outbound::check_json_syntax(bytes).ok()) {
    CHASQUI_ASSERT(repaired.ok() && outbound::parse_object(*repaired) == outbound::parse_object(bytes),
                   "a repair does not change the meaning of valid JSON");
  }
  outbound::SlackLine line;
  line.add_markup(bytes);
  line.add_text(outbound::colour_emoji(bytes));
  CHASQUI_ASSERT(line.str().size() <= 8 * size, "markup is not inflated");
  if (const auto plain = outbound::slack_text(bytes); plain.ok()) {
    CHASQUI_ASSERT(!plain->empty() && plain->size() <= 24 * size, "the text is neither empty nor inflated");
    const boost::json::object wrapped{{"text", *plain}};
    CHASQUI_ASSERT(outbound::parse_object(boost::json::serialize(wrapped)), "the text is valid UTF-8");
  }

  std::vector<std::string> lines = absl::StrSplit(bytes, absl::MaxSplits('\n', 3));
  lines.resize(4);
  if (const auto device = outbound::parse_subscription_keys(lines[0], lines[1]); device.ok()) {
    CHASQUI_ASSERT(outbound::encrypt_push("{}", *device).ok(), "accepted subscription keys are usable");
  }
  const std::string token =
      absl::StrCat(absl::WebSafeBase64Escape(lines[1]), ".", absl::WebSafeBase64Escape(lines[2]), ".", lines[3]);
  const auto keys = outbound::parse_object(lines[0]).value_or(nullptr);
  if (const auto claims = outbound::verify_id_token(token, keys, {"issuer", "client", "nonce", 1000}); claims.ok()) {
    CHASQUI_ASSERT(outbound::string_member(*claims, "sub") == "signed", "only the corpus's signed claims are accepted");
  }
  return 0;
}
