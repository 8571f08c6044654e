// Linearizable reads of a shard's rows, for API handlers and background jobs on any node.
#include <algorithm>

#include "core/base/keys.h"
#include "core/node/requests/requests.h"

namespace chasqui::requests {

namespace {

Service::Continuation respond_with_rows(Service& node, const Asker& asker, bool is_scan = false) {
  return [&node, asker, is_scan](Now then, ReadDone& done, Outputs& more) {
    peer::ApiRows rows;
    if (is_scan) rows.set_added_cells(node.cells().added_and_founded());
    for (RangeResult& result : done.results) {
      rows.set_more(result.more);
      for (Row& found : result.rows) {
        peer::StateRow& row = *rows.add_rows();
        row.set_key(std::move(found.key));
        row.set_value(std::move(found.value));
      }
    }
    node.respond(then, asker, std::move(rows), more);
  };
}

}  // namespace

// Cached rows are read synchronously. A round trip through the read threads for each token and
// handle would cost more CPU than the send that follows.
void get_rows(Service& node, Now now, Shard& shard, const Asker& asker, const peer::ApiQuery::Keys& query,
              Outputs& out) {
  if (!node.is_fresh(now, shard)) {
    const auto again = [&node, &shard, asker, query](Now then, Outputs& more) {
      get_rows(node, then, shard, asker, query, more);
    };
    return node.wait_until_fresh(now, shard, asker, again, out);
  }
  const auto is_here = [&](const std::string& key) { return keys::shard_of(key) == shard.id; };
  if (query.keys_size() > 64 || !std::ranges::all_of(query.keys(), is_here)) {
    return node.refuse(now, asker, client::INVALID_ARGUMENT, "a read can name at most 64 keys of its own shard", out);
  }
  peer::ApiRows rows;
  for (const std::string& key : query.keys()) {
    std::optional<CachedRow> cached = key == keys::numbers(shard.id)
                                          ? CachedRow{shard.machine.numbers().SerializeAsString()}
                                          : shard.machine.peek(key);
    if (!cached) {
      std::vector<RangeRead> all;
      for (const std::string& each : query.keys()) all.push_back(RangeRead::row(each));
      return node.read_for(now, asker, std::move(all), respond_with_rows(node, asker), out);
    }
    if (!cached->value) continue;
    peer::StateRow& row = *rows.add_rows();
    row.set_key(key);
    row.set_value(*std::move(cached->value));
  }
  node.respond(now, asker, std::move(rows), out);
}

void scan_rows(Service& node, Now now, Shard& shard, const Asker& asker, const peer::ApiQuery::Range& query,
               Outputs& out) {
  if (keys::shard_of(query.begin()) != shard.id || keys::shard_of(query.end()) != shard.id ||
      query.begin() > query.end()) {
    return node.refuse(now, asker, client::INVALID_ARGUMENT, "a scan must stay within its own shard", out);
  }
  const RangeRead range{query.begin(), query.end(), std::clamp(query.rows_max(), 1U, 256U),
                        node.limits().page_bytes_max};
  node.read_fresh(now, shard, asker, {range}, respond_with_rows(node, asker, true), out);
}

}  // namespace chasqui::requests
