// Reads the input as a typed search query.
#include <cstddef>
#include <cstdint>
#include <string>

#include "core/base/check.h"
#include "core/gateway/content.h"
#include "core/shard/folded_text.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string query(data, data + size);
  const std::string text = chasqui::shard::folded(query);
  CHASQUI_ASSERT(chasqui::gateway::is_utf8(text), "folded text is valid UTF-8");
  for (const std::string& term : chasqui::shard::search_terms(query)) {
    CHASQUI_ASSERT(!term.empty() && term.find(' ') == std::string::npos, "a term is one word");
    CHASQUI_ASSERT(text.find(term) != std::string::npos, "a message with the same text matches its query");
  }
  (void)chasqui::shard::has_web_address(query);
  return 0;
}
