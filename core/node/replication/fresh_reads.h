// Decides when a leader may answer a read (R5). It must have applied every entry that was committed when the read
// arrived. Also, its lease must hold, or it must have applied a barrier. Until then, the read waits.
#pragma once

#include <functional>

#include "core/io.h"
#include "core/node/outcome.h"

namespace chasqui {

struct Shard;
class Proposals;
class Service;
class Shards;

class FreshReads {
 public:
  FreshReads(Shards& shards, Proposals& proposals, Service& node)
      : shards_(shards), proposals_(proposals), node_(node) {}

  [[nodiscard]] static bool is_fresh(Now now, const Shard& shard);
  // Calls `again` when it is, or sends the asker elsewhere.
  void wait(Now now, Shard& shard, const Asker& asker, std::function<void(Now, Outputs&)> again, Outputs& out);
  void serve(Now now, Shard& shard, Outputs& out);  // what waits, if it may be answered now
  void check_invariants(const Shard& shard) const;  // one that is led here

 private:
  void wake(Now now, Shard& shard, Outputs& out);

  Shards& shards_;
  Proposals& proposals_;
  Service& node_;
};

}  // namespace chasqui
