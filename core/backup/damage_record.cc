#include "core/backup/damage_record.h"

#include <set>

namespace chasqui::backup {

Job read_damage_record(Lane& lane, format::Damage& damage) {
  const std::vector<std::string> paths(1, damage_path);
  CHASQUI_AWAIT(got, lane.get(paths));
  if (!got.contents[0].ok() || !damage.ParseFromString(*got.contents[0])) damage.Clear();
  co_return absl::OkStatus();
}

Job drop_returned_objects(Lane& lane, format::Damage& damage) {
  constexpr std::size_t objects_max = 1'024;
  constexpr std::size_t objects_per_read = 16;
  std::set<std::string> missing;
  for (const format::Damage::Item& item : damage.items()) {
    const bool is_in_history = item.path().find("..") == std::string::npos;  // stored paths are not trusted
    if (item.is_missing() && is_in_history && missing.size() < objects_max) missing.insert(item.path());
  }
  std::set<std::string> returned;
  for (auto next = missing.begin(); next != missing.end();) {
    std::vector<std::string> paths;
    while (next != missing.end() && paths.size() < objects_per_read) paths.push_back(*next++);
    CHASQUI_AWAIT(got, lane.get(paths));
    for (std::size_t i = 0; i < paths.size(); ++i) {
      if (got.contents[i].ok()) returned.insert(paths[i]);
    }
  }
  format::Damage rest;
  for (const format::Damage::Item& item : damage.items()) {
    if (!item.is_missing() || !returned.contains(item.path())) *rest.add_items() = item;
  }
  damage = std::move(rest);
  co_return absl::OkStatus();
}

}  // namespace chasqui::backup
