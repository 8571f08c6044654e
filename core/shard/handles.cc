#include "core/shard/handles.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/keys.h"

namespace chasqui::shard {
namespace {

constexpr std::uint64_t handle_bytes_min = Limits{}.handle_bytes_min;
constexpr std::uint64_t handle_bytes_max = Limits{}.handle_bytes_max;

}  // namespace

bool is_folded_handle(std::string_view handle) {
  if (handle.size() < handle_bytes_min || handle.size() > handle_bytes_max) return false;
  for (const char c : handle) {
    const bool fits = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '.';
    if (!fits) return false;
  }
  return true;
}

std::string handle_rules() {
  return absl::StrCat("a handle must have ", handle_bytes_min, " to ", handle_bytes_max,
                      " characters from a-z, 0-9, '_' and '.': choose another");
}

Effects handle_is_taken(const std::string& handle) {
  return Effects::refused(client::ALREADY_EXISTS,
                          absl::StrCat("handle ", handle, " is taken: choose another, or log in"));
}

void put_handle(const ShardView& view, const std::string& handle, UserId user, Effects& effects) {
  state::Handle row;
  row.set_user(user.value());
  row.set_claim(view.index().value());
  effects.put(keys::handle(view.shard(), handle), std::move(row));
}

}  // namespace chasqui::shard
