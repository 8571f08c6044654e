// Counts the receipts that decide the ticks of a group message (client.PassiveMembers).
#pragma once

#include "proto/client.pb.h"

namespace chasqui::wire {

class TickCounter {
 public:
  // Call it for each other member who can see the message.
  void add(bool is_passive, bool is_delivered, bool is_read) {
    if (is_passive) {
      passive_.set_of(1);
      if (is_delivered) passive_.set_delivered(1);
      if (is_read) passive_.set_read(1);
      return;
    }
    awaited_.set_of(awaited_.of() + 1);
    if (is_delivered) awaited_.set_delivered(awaited_.delivered() + 1);
    if (is_read) awaited_.set_read(awaited_.read() + 1);
  }

  // If there are only passive members, they count as one reader.
  [[nodiscard]] const client::ReceiptCounts& counts() const { return awaited_.of() > 0 ? awaited_ : passive_; }

 private:
  client::ReceiptCounts awaited_;
  client::ReceiptCounts passive_;
};

}  // namespace chasqui::wire
