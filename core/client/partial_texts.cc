#include "core/client/partial_texts.h"

#include "core/base/bounds.h"
#include "core/base/check.h"

namespace chasqui::client {

std::string PartialTextJoiner::join(MonoTime now, const PartialText& update) {
  std::erase_if(streams_, [now](const auto& entry) { return entry.second.expires <= now; });
  const std::pair key(update.conversation(), update.user());
  Stream stream;
  if (auto known = streams_.extract(key)) stream = std::move(known.mapped());
  if (update.is_over()) return {};
  const bool is_whole = update.extends() == 0;
  if (is_whole) stream = Stream();
  if (stream.digest == update.extends() && stream.text.size() + update.text().size() <= text_bytes_max) {
    stream.text += update.text();
    stream.digest = update.digest();
  } else if (stream.after_seq != update.after_seq()) {
    stream = Stream();  // The text may belong to an answer that has been finished since.
  }
  stream.after_seq = update.after_seq();
  stream.expires = now + milliseconds(static_cast<std::int64_t>(bounds::partial_text_ms));
  if (streams_.size() < streams_max) streams_.emplace(key, stream);
  return std::move(stream.text);
}

void PartialTextJoiner::check_invariants() const {
  CHASQUI_ASSERT(streams_.size() <= streams_max, "the remembered streams are bounded");
  for (const auto& [key, stream] : streams_)
    CHASQUI_ASSERT(stream.text.size() <= text_bytes_max, "a partial text is bounded");
}

}  // namespace chasqui::client
