#include "core/shard/versions.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/keys.h"

namespace chasqui::shard {

void move_versions(const ShardView& view, UserId user, Version now,
                   const std::map<Version, std::set<std::string>>& leaving, const std::set<std::string>& joining,
                   Effects& effects) {
  CHASQUI_ASSERT(now && !joining.empty(), "a version is given to something that has changed");
  for (const auto& [version, left] : leaving) {
    CHASQUI_ASSERT(version && version != now, "an entry leaves an earlier version for this one");
    const state::Version* old = view.version_row(user, version);
    CHASQUI_ASSERT(old != nullptr, "each version that an index entry names has its row");
    state::Version rest;
    rest.set_time_ms(old->time_ms());
    for (const std::string& conversation : old->conversations()) {
      if (!left.contains(conversation)) rest.add_conversations(conversation);
    }
    CHASQUI_ASSERT(static_cast<std::size_t>(old->conversations_size() - rest.conversations_size()) == left.size(),
                   "a version's row names each conversation of that version");
    if (rest.conversations().empty()) {
      effects.remove(keys::version(view.shard(), user, version));
    } else {
      effects.put(keys::version(view.shard(), user, version), std::move(rest));
    }
  }

  std::set<std::string> all = joining;  // an earlier command of this entry may have begun the row
  if (const state::Version* begun = view.version_row_begun(user)) {
    all.insert(begun->conversations().begin(), begun->conversations().end());
  }
  state::Version row;
  if (view.level() >= levels::restore_detection) row.set_time_ms(view.time().ms);
  for (const std::string& conversation : all) row.add_conversations(conversation);
  effects.put_new(keys::version(view.shard(), user, now), std::move(row));
}

}  // namespace chasqui::shard
