// How a history page shows the events at and below the floor of a conversation (core/shard/floor.h).
//
// A reader that sets History.sparse gets the rows that still exist, and hidden ranges for the rest. Other readers have
// two further needs:
// - They accept hidden ranges only in groups, so a forward page of a direct conversation has withheld placeholders.
// - After a restore, a device reads backwards to find the last event that it shares with the server
//   (core/client/chain_trail.h), and deletes its copies above that event. Its copy may be the only one, so such a page
//   shows nothing below the floor except anchors: withheld events with the true links of the last few.
#pragma once

#include <cstdint>

#include "core/shard/group.h"
#include "proto/client.pb.h"
#include "proto/state.pb.h"

namespace chasqui::requests {

struct PageRead {
  const client::History& request;
  std::uint64_t limit = 0;
  bool is_group = false;
  const shard::VisibleRanges& visible;
  const state::Floor& floor;
  bool is_cut = false;  // The limit or the size of a page has ended the read before the end of its range.
};

// Completes a page that has its head, and the rows that were read in ascending order.
void complete_page(const PageRead& read, client::HistoryPage& page);

}  // namespace chasqui::requests
