#include "core/node/messaging/expiry.h"

#include <algorithm>
#include <utility>

#include "core/base/keys.h"
#include "core/base/points.h"
#include "core/node/replication/prefetcher.h"
#include "core/node/replication/proposals.h"
#include "core/node/service.h"
#include "core/node/shards.h"
#include "core/shard/blobs.h"

namespace chasqui {
namespace {

void put(const keys::Parsed& key, log::DueEvent& due) {
  due.set_conversation(key.conversation.str());
  due.set_seq(key.number);
  due.set_expires_ms(key.expires_ms);
}

void put(const keys::Parsed& key, log::DueBlob& due) {
  due.set_conversation(key.conversation.str());
  due.set_hash(key.hash);
  due.set_expires_ms(key.expires_ms);
}

}  // namespace

void Expiry::leads(Shard& shard) {
  shard.leading->expiry.lead(CHASQUI_CANARY("new_leader_lets_stand") ? 0 : shard.machine.numbers().expiries());
  shard.leading->unnamed_blobs.lead(shard.machine.numbers().unnamed_blobs());
}

void Expiry::stored(Shard& shard, std::int64_t expires_ms) {
  if (CHASQUI_CANARY("newest_timer_counts") && expires_ms > 0) shard.leading->expiry.lead(0);
  shard.leading->expiry.stored(expires_ms);
}

// Whatever let go of a blob in that entry, it is kept for a day from then.
void Expiry::applied(Shard& shard) {
  if (shard.machine.numbers().unnamed_blobs() == 0) return;
  shard.leading->unnamed_blobs.stored(shard::unnamed_until_ms(shard.machine.log_time()));
}

void Expiry::propose_due(Shard& shard, Now now, Outputs& out) {
  if (google::protobuf::RepeatedPtrField<log::DueEvent> events; shard.leading->expiry.take(events)) {
    log::Command expire;
    *expire.mutable_expire()->mutable_events() = std::move(events);
    // Seq 0 stands for a deleted group, and Expire ignores it. The row stays due until the whole group is erased.
    for (const log::DueEvent& due : expire.expire().events()) {
      if (due.seq() != 0) continue;
      log::Command erase;
      erase.mutable_erase_group()->set_conversation(due.conversation());
      node_.prefetcher().propose(now, shard, std::move(erase), nullptr, out);
    }
    propose(shard, &Leading::expiry, std::move(expire), now, out);
  }
  if (google::protobuf::RepeatedPtrField<log::DueBlob> blobs; shard.leading->unnamed_blobs.take(blobs)) {
    log::Command forget;
    *forget.mutable_forget_blobs()->mutable_blobs() = std::move(blobs);
    propose(shard, &Leading::unnamed_blobs, std::move(forget), now, out);
  }
}

template <class Row>
void Expiry::propose(Shard& shard, Due<Row> due, log::Command command, Now now, Outputs& out) {
  Proposer proposer = [this, &shard, due](Now then, Fate& fate, Outputs&) {
    if (!shard.led()) return;
    fanout::DueRows<Row>& rows = (*shard.leading).*due;
    if (std::holds_alternative<Outcome>(fate)) return rows.refused(then);
    rows.applied();
    shards_.touch(shard.id);
  };
  node_.prefetcher().propose(now, shard, std::move(command), std::move(proposer), out);
}

void Expiry::read_due(Shard& shard, Now now, Outputs& out) {
  read(shard, &Leading::expiry, keys::expiry_begin, keys::expiry_end, now, out);
  read(shard, &Leading::unnamed_blobs, keys::unnamed_blob_begin, keys::unnamed_blob_end, now, out);
}

template <class Row>
void Expiry::read(Shard& shard, Due<Row> due, KeyOf begin, KeyOf end, Now now, Outputs& out) {
  fanout::DueRows<Row>& rows = (*shard.leading).*due;
  if (!rows.wants_rows(now, due_time(shard, now))) return;
  RangeRead range;
  range.begin = begin(shard.id);
  range.end = end(shard.id);
  range.rows_max = fanout::DueRows<Row>::rows_max;
  const RaftTerm term = shard.replica.term();
  const bool asked = node_.read(
      {std::move(range)},
      [this, id = shard.id, due, term](Now then, ReadDone& done, Outputs&) {
        Shard& reader = shards_.at(id);
        if (!reader.led() || reader.replica.term() != term || done.results.empty()) return;
        std::vector<Row> found;
        for (const chasqui::Row& row : done.results[0].rows) {
          if (const auto key = keys::parse(row.key)) put(*key, found.emplace_back());
        }
        ((*reader.leading).*due).rows_read(found, due_time(reader, then));
        shards_.touch(id);
      },
      out);
  if (asked) {
    CHASQUI_MARK("expiry_read");
    rows.reading();
  } else {
    rows.put_off(now);
  }
}

LogTime Expiry::due_time(const Shard& shard, Now now) const {
  return {std::min(entry_time(shard, now).ms, node_.clock().erasure_time(now).ms)};
}

MonoTime Expiry::next_deadline(const Shard& shard, Now now) const {
  const LogTime log_time = due_time(shard, now);
  return std::min(shard.leading->expiry.next_deadline(now, log_time),
                  shard.leading->unnamed_blobs.next_deadline(now, log_time));
}

void Expiry::check_invariants(const Shard& shard) {
  shard.leading->expiry.check_invariants();
  shard.leading->unnamed_blobs.check_invariants();
}

}  // namespace chasqui
