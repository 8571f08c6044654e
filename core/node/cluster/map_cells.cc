// The part of MapChanges that says whether a cell exists, and prepares the first new cell of a cluster.
//
// Below feature level 15, a shard parks updates as if all users were in cell 0. So no cell is added until every shard
// has that level. The same read finds the history epoch, with which the new shards must begin.
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/node.h"
#include "core/node/cluster/map_changes.h"
#include "core/node/service.h"

namespace chasqui {

struct MapChanges::FirstCellSurvey {
  Wished request;
  std::uint32_t unanswered = 0;
  std::optional<ShardId> unready;
};

// The stored map is newer than the one in force, except in a shard that has not stored any yet.
void MapChanges::find_shard(Now now, Shard& shard, const Asker& asker, const peer::MapWish& wish, Outputs& out) {
  const auto again = [this, &shard, asker, wish](Now then, Outputs& more) { serve(then, shard, asker, wish, more); };
  if (!node_.fresh(now, shard, asker, again, out)) return;
  const ShardId wanted(wish.find_shard());
  const state::ClusterMap* stored = shard.machine.cluster_map();
  const bool is_stored =
      stored != nullptr && std::ranges::binary_search(stored->places(), wanted.value(), {}, &state::ShardPlace::shard);
  if (is_stored || placement_.cells().contains(wanted)) return node_.respond(now, asker, CommandTaken{}, out);
  node_.refuse(now, asker, client::NOT_FOUND, absl::StrCat("no cell has shard ", wanted.value()), out);
}

void MapChanges::prepare_cell(Now now, Wished request, Outputs& out) {
  if (placement_.cells().has_added()) {
    request.wish.mutable_add_cell()->set_history_epoch(placement_.cells().all().back().history_epoch());
    return queue(now, std::move(request), out);
  }
  if (std::exchange(is_surveying_, true))
    return node_.refuse(now, request.asker, client::UNAVAILABLE, "another cell is being added: try again", out);
  const auto survey = std::make_shared<FirstCellSurvey>(FirstCellSurvey{std::move(request), config_.shards.value, {}});
  const MonoTime deadline = now.mono + Duration{limit_ms(config_.limits.deadline_ms_max).ns / 2};
  for (const ShardId shard : placement_.cells().shards()) {
    peer::ApiQuery query;
    query.mutable_get()->add_keys(keys::numbers(shard));
    const auto then = [this, survey, shard](Now later, Outcome& outcome, Outputs& more) {
      take_survey_result(later, *survey, shard, outcome, more);
    };
    node_.ask_shard(now, shard, deadline, {std::move(query), then}, out);
  }
}

void MapChanges::take_survey_result(Now now, FirstCellSurvey& survey, ShardId shard, const Outcome& outcome,
                                    Outputs& out) {
  const auto* rows = std::get_if<peer::ApiRows>(&outcome);
  state::Shard numbers;
  const bool is_read = rows != nullptr && rows->rows_size() == 1 && numbers.ParseFromString(rows->rows(0).value());
  if (is_read && numbers.feature_level() >= levels::cells) {
    survey.request.wish.mutable_add_cell()->set_history_epoch(numbers.history_epoch());
  } else {
    survey.unready = shard;
  }
  CHASQUI_ASSERT(is_surveying_ && survey.unanswered > 0, "each shard answers the survey once");
  if (--survey.unanswered > 0) return;
  is_surveying_ = false;
  if (!survey.unready) return queue(now, std::move(survey.request), out);
  node_.refuse(now, survey.request.asker, client::UNAVAILABLE,
               absl::StrCat("shard ", survey.unready->value(),
                            " has no leader or has not finished the upgrade, and the first new cell needs all shards: "
                            "check `chasqui cluster status`, then try again"),
               out);
}

}  // namespace chasqui
