#include "sim/invariants/i50_retention.h"

#include <algorithm>

#include "core/shard/records.h"

namespace chasqui::sim {

void RetentionPeriod::requested(const ApiExchange& exchange) {
  const std::int64_t period_ms = std::int64_t{exchange.asked<api::Retention>().period_s()} * 1'000;
  if (period_ms != 0) shortest_ms_ = std::min(period_ms, shortest_ms_.value_or(period_ms));
}

void RetentionPeriod::committed(const LoggedCommand& command, const EntryCommitted& entry) {
  if (!has_settled_) settled_wall_ms_ = entry.wall_ms;
  const auto* retention = std::get_if<LoggedRetention>(&command);
  if (retention == nullptr) return;
  if (model_.conversation(retention->conversation) != nullptr) swept_[retention->conversation] = entry.entry.shard;
  const std::int64_t drift_ms = 1'000 + now_ / millisecond / 20;  // clocks run up to 5 % fast
  require(shortest_ms_ && (has_clock_jumped_ || retention->before_ms + *shortest_ms_ <= entry.wall_ms + drift_ms),
          retention->conversation.hex(), "loses messages that are younger than the retention period");
}

std::string RetentionPeriod::outstanding() const {
  const auto row =
      model_.records().find(shard::record_key(ShardId(0), shard::Table::Settings, shard::retention_setting));
  records::Record setting;
  const bool is_on =
      row != model_.records().end() && setting.ParseFromString(row->second) && setting.retention_s() != 0;
  for (const auto& [id, shard] : swept_) {
    if (model_.level(shard) < 18 || !model_.can_raise_floor(id)) continue;
    // What was the last event or message when retention ended may stay.
    const Model::Conversation& known = *model_.conversation(id);
    const bool was_last = known.floor + 1 == known.retention_seq ||
                          model_.is_last_message(id, Seq(known.floor + 1), Seq(known.retention_seq));
    if (is_on || !was_last) return event_name(id, model_.floor(id).next()) + " is erased, but keeps its row";
  }
  if (has_clock_jumped_ || !is_on) return {};
  for (const auto& [id, conversation] : model_.conversations()) {
    const Seq oldest(conversation.retention_seq + 1);
    const Model::Event* event = model_.event(id, oldest);
    if (event != nullptr && event->time.ms + std::int64_t{setting.retention_s()} * 1'000 < settled_wall_ms_)
      return event_name(id, oldest) + " has outlived the retention period";
  }
  return {};
}

}  // namespace chasqui::sim
