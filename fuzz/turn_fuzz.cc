// Fuzzes the parsers of TURN URLs and of a TURN server's responses.
#include <cstddef>
#include <cstdint>
#include <string>

#include "cli/admin/stun.h"
#include "core/base/check.h"
#include "net/turn_url.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using chasqui::net::TurnUrl;
  const std::string input(data, data + size);
  if (const auto url = TurnUrl::parse(input); url.ok()) {
    const auto again = TurnUrl::parse(url->text());
    CHASQUI_ASSERT(again.ok() && again->text() == url->text(), "the normalized URL means the same");
  }
  if (const auto response = chasqui::cli::stun::decode(input))
    CHASQUI_ASSERT(response->realm.size() + response->nonce.size() < size, "the attributes lie within the message");
  return 0;
}
