// What is over at a time of its own: messages that disappear, and blobs that no message names. The leader of their
// shard reads which are due, and proposes that they go.
#pragma once

#include "core/io.h"
#include "core/node/shard.h"

namespace chasqui {

class Service;
class Shards;

class Expiry {
 public:
  Expiry(Shards& shards, Service& node) : shards_(shards), node_(node) {}

  void leads(Shard& shard);  // from now on
  void stored(Shard& shard, std::int64_t expires_ms);
  void applied(Shard& shard);  // an entry, whatever it held
  void propose_due(Shard& shard, Now now, Outputs& out);
  void read_due(Shard& shard, Now now, Outputs& out);
  [[nodiscard]] MonoTime next_deadline(const Shard& shard, Now now) const;
  static void check_invariants(const Shard& shard);  // one that is led here

 private:
  using KeyOf = std::string (*)(ShardId);
  template <class Row>
  using Due = fanout::DueRows<Row> Leading::*;
  template <class Row>
  void propose(Shard& shard, Due<Row> due, log::Command command, Now now, Outputs& out);
  template <class Row>
  void read(Shard& shard, Due<Row> due, KeyOf begin, KeyOf end, Now now, Outputs& out);

  // Rows up to this time are due: both the log and the confirmed clock have reached it (R7).
  [[nodiscard]] LogTime due_time(const Shard& shard, Now now) const;

  Shards& shards_;
  Service& node_;
};

}  // namespace chasqui
