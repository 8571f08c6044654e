// The part of the client that detects a restored server and rewinds its state.
#include <algorithm>

#include "core/client/client_impl.h"

namespace chasqui::client {

// A head that the device has already reached causes no fetch, so nothing else would compare the hash chains.
void ClientImpl::probe_history(MonoTime now, const std::vector<Known>& announced, bool is_suspect) {
  const auto is_reached = [this](const Known& entry) {
    return entry.head && entry.head <= inbox_.taken(entry.conversation);
  };
  // An event from after the last sync should have been announced, so it is checked even if it was not.
  const bool is_any_reached = std::any_of(announced.begin(), announced.end(), is_reached);
  if (const std::optional<Fetch> probe = inbox_.probe(is_suspect || is_any_reached ? 0 : sync_.version_time_ms()))
    request_history(now, Asked::Probe, *probe);
}

void ClientImpl::resync(MonoTime now, Outputs& out) {
  sync_.distrust();
  if (link_.is_up()) lose(now, Duration{}, false, true, out);
}

// These values normally only grow. The full sync that follows brings them back.
void ClientImpl::forget_server_state() {
  outbox_.on_history_restored();
  acks_.confirm_all_anew();
  receipts_.forget_all();
  unread_.forget_all();
  gates_.forget_all();
}

void ClientImpl::on_position_checked(const ConversationId& conversation, Seq before, Outputs& out) {
  const Seq last = inbox_.taken(conversation);
  if (last >= before) return;
  rewind(conversation, last);
  out.rewinds.push_back({conversation, last, before.value() - last.value()});
  hidden_.take_changes(out.chat_changes);
}

// The journal's replay repeats this, so it writes no record.
void ClientImpl::rewind(const ConversationId& conversation, Seq last) {
  acks_.go_back(conversation, last);
  gaps_.truncate(conversation, last);
  receipts_.rewind(conversation, last);
  hidden_.rewind(conversation, last);
  outbox_.rewind(conversation, last);
  phone_.rewind(conversation, last);
}

}  // namespace chasqui::client
