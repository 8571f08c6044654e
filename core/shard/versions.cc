#include "core/shard/versions.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "core/base/check.h"
#include "core/base/keys.h"

namespace chasqui::shard {

void move_versions(const ShardView& view, UserId user, Version now, std::span<const ChangedEntry> changed,
                   Effects& effects) {
  CHASQUI_ASSERT(now && !changed.empty(), "a version is given to something that has changed");
  CHASQUI_ASSERT(std::ranges::is_sorted(changed), "the entries of one version are adjacent");
  const auto id_of = [](const ChangedEntry& entry) { return entry.conversation.bytes(); };
  for (auto next = changed.begin(); next != changed.end();) {
    const Version version = next->old;
    const std::span left(next, std::ranges::upper_bound(changed, version, {}, &ChangedEntry::old));
    next += std::ssize(left);
    if (!version || version == now) continue;
    const state::Version* old = view.version_row(user, version);
    CHASQUI_ASSERT(old != nullptr, "each version that an index entry names has its row");
    state::Version rest;
    rest.set_time_ms(old->time_ms());
    for (const std::string& conversation : old->conversations()) {
      if (!std::ranges::binary_search(left, std::string_view(conversation), {}, id_of))
        rest.add_conversations(conversation);
    }
    CHASQUI_ASSERT(static_cast<std::size_t>(old->conversations_size() - rest.conversations_size()) == left.size(),
                   "a version's row names each conversation of that version");
    if (rest.conversations().empty()) {
      effects.remove(keys::version(view.shard(), user, version));
    } else {
      effects.put(keys::version(view.shard(), user, version), std::move(rest));
    }
  }

  absl::InlinedVector<std::string_view, 4> all;
  for (const ChangedEntry& entry : changed) all.push_back(id_of(entry));
  if (const state::Version* begun = view.version_row_begun(user)) {  // by an earlier command of this entry
    all.insert(all.end(), begun->conversations().begin(), begun->conversations().end());
  }
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  state::Version row;
  if (view.level() >= levels::restore_detection) row.set_time_ms(view.time().ms);
  for (const std::string_view conversation : all) row.add_conversations(std::string(conversation));
  effects.put_new(keys::version(view.shard(), user, now), std::move(row));
}

}  // namespace chasqui::shard
