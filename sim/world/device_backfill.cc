// The application of a device that takes recent events first (client::Config::recent_events).
#include <algorithm>

#include "sim/world/devices.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

// A third of the devices take every event in order, and a third extend their history.
std::uint32_t Devices::recent_events_of(const Device& device) const {
  return device.index % 3 == 2 ? 0 : static_cast<std::uint32_t>(plan_.knobs.recent_events);
}

void Devices::resume_backfill(Device& device, client::Outputs& outputs) {
  for (const ConversationId& conversation : device.client->conversations()) {
    const SeqRanges gaps = device.client->gaps(conversation);
    for (std::size_t i = 0; i < gaps.numbers().size(); i += 2)
      see(EventsSkipped{device.index, conversation, Seq(gaps.numbers()[i]), Seq(gaps.numbers()[i + 1])});
  }
  if (recent_events_of(device) == 0 || device.index % 3 != 0) return;
  see(BackfillObserved{device.index, BackfillObserved::Extends});
  device.client->extend_history(device.now(now()), true, outputs);
}

void Devices::observe_skips(const Device& device, const client::Outputs& outputs) {
  for (const client::Skip& skip : outputs.skips)
    see(EventsSkipped{device.index, skip.conversation, skip.first, skip.last});
}

void Devices::observe_acks(const Device& device, const client::Outputs& outputs) {
  if (plan_.knobs.recent_events == 0) return;
  for (const std::string& bytes : outputs.send) {
    client::ClientMessage message;
    if (!message.ParseFromString(bytes)) continue;
    for (const client::ClientFrame& frame : message.frames()) {
      const auto conversation = ConversationId::parse(frame.ack().conversation());
      const Seq last(std::max(frame.ack().delivered_seq(), frame.ack().read_seq()));
      if (conversation) see(BackfillObserved{device.index, BackfillObserved::Acknowledged, *conversation, {}, last});
    }
  }
}

void Devices::store_backfills(Device& device, const client::Outputs& outputs, client::Outputs& more) {
  for (const client::Backfilled& page : outputs.backfills) {
    for (const client::Event& event : page.events) saw(device, page.conversation, event, true);
    see(BackfillObserved{device.index, BackfillObserved::Covered, page.conversation, page.first, page.last});
    device.client->mark_backfilled(device.now(now()), page.ticket, more);
  }
}

}  // namespace chasqui::sim
