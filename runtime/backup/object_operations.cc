#include "runtime/backup/object_operations.h"

#include "runtime/backup/bundle.h"
#include "runtime/base/parallel.h"

namespace chasqui::backup {
namespace {

template <class Value>
Result result_with(Value Result::* member, absl::StatusOr<Value> value) {
  Result result{value.status()};
  if (value.ok()) result.*member = *std::move(value);
  return result;
}

Result get_objects(const Repository& history, const std::vector<std::string>& paths) {
  constexpr std::size_t objects_per_thread = 4;  // a round's few heads are not worth a thread each
  Result result;
  result.contents.resize(paths.size());
  const std::size_t threads = std::min(parallel_requests, 1 + paths.size() / objects_per_thread);
  result.status = for_each_in_parallel(paths.size(), threads, [&](std::size_t i) {
    const absl::Status status = (result.contents[i] = history.get(paths[i])).status();
    return absl::IsDataLoss(status) ? absl::OkStatus() : status;
  });
  return result;
}

}  // namespace

std::optional<Result> perform_on_objects(const Repository& history, Operation& operation) {
  if (const auto* list = std::get_if<ListObjects>(&operation))
    return result_with(&Result::names, history.list(list->folder));
  if (const auto* get = std::get_if<GetObjects>(&operation)) return get_objects(history, get->paths);
  if (const auto* put = std::get_if<PutObject>(&operation)) return Result{history.put(put->path, put->content)};
  if (const auto* get = std::get_if<GetBundleTable>(&operation))
    return result_with(&Result::table, read_bundle_table(history, get->path));
  if (auto* put = std::get_if<PutBundle>(&operation))
    return result_with(&Result::table, put_bundle(history, put->path, std::move(put->table), put->segments));
  if (const auto* get = std::get_if<GetSegment>(&operation))
    return result_with(&Result::segment, read_segment(history, get->shard, get->extent));
  if (const auto* remove = std::get_if<RemoveObject>(&operation)) return Result{history.remove(remove->path)};
  if (std::holds_alternative<CheckHistory>(operation)) return Result{history.check_marker()};
  return std::nullopt;
}

absl::StatusOr<Inventory> run_survey(const Repository& history, const Survey::Options& options) {
  Survey survey(options);
  Lane lane;
  lane.start({}, survey.update(lane, history.layout()));  // a survey does not look at the time
  while (std::optional<Operation> operation = lane.take_operation())
    lane.resume({}, perform_on_objects(history, *operation).value());
  CHASQUI_TRY(lane.take_outcome());
  return survey.inventory();
}

}  // namespace chasqui::backup
