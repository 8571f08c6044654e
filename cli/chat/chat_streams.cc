#include "cli/chat/chat_streams.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "core/base/bounds.h"

namespace chasqui::cli {

bool ChatStreams::update(const client::TypingHeard& typing) {
  constexpr std::size_t shown_max = 3;
  const bool is_new = !streams_.contains(typing.user);
  if (is_new && (typing.is_over || streams_.size() >= shown_max)) return false;
  if (typing.is_over) {
    streams_.erase(typing.user);
  } else {
    Stream& stream = streams_[typing.user];
    stream.shown.text = typing.partial_text.value_or("");
    stream.after = typing.after;
    stream.expires = std::chrono::steady_clock::now() + std::chrono::milliseconds(bounds::partial_text_ms);
  }
  redraw();
  return is_new;
}

void ChatStreams::set_name(UserId user, const std::string& name) {
  const auto found = streams_.find(user);
  if (found == streams_.end()) return;
  found->second.shown.from = name;
  redraw();
}

void ChatStreams::on_message(UserId sender, Seq seq) {
  const auto found = streams_.find(sender);
  if (found == streams_.end() || seq <= found->second.after) return;
  streams_.erase(found);
  redraw();
}

void ChatStreams::redraw() {
  const auto now = std::chrono::steady_clock::now();
  std::erase_if(streams_, [now](const auto& entry) { return entry.second.expires <= now; });
  std::vector<Screen::Partial> shown;
  auto next = std::chrono::steady_clock::time_point::max();
  for (const auto& [user, stream] : streams_) {
    if (!stream.shown.from.empty()) shown.push_back(stream.shown);
    next = std::min(next, stream.expires);
  }
  screen_.show_partials(shown);
  timer_.cancel();
  if (streams_.empty()) return;
  timer_.expires_at(next);
  timer_.async_wait([this, alive = std::weak_ptr<int>(alive_)](boost::system::error_code error) {
    if (!error && !alive.expired()) redraw();
  });
}

}  // namespace chasqui::cli
