// Admits the scans of searches, which cost far more than other reads.
#include <utility>

#include "core/node/impl.h"

namespace chasqui {

void Node::Impl::scan_for(Now now, const Asker& asker, SearchRead scan, Continuation then, Outputs& out) {
  if (!rows_.has_room_for_scan())
    return refuse(now, asker, client::RESOURCE_EXHAUSTED, "too many searches are running: try again shortly", out, 500);
  if (auto refusal = gateway_.rates().take_search(now.mono, scan.user, scan.charged_events)) {
    out.push_back(limit_reached(refusal->limit, scan.user));
    return refuse(now, asker, refusal->code(), std::move(refusal->message), out, refusal->retry_after_ms);
  }
  rows_.scan(std::move(scan.ranges), std::move(scan.filter), std::move(then), out);
}

}  // namespace chasqui
