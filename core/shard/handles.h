// The rules for usernames, which the commands that create an account or reserve a username share.
#pragma once

#include <string>
#include <string_view>

#include "core/shard/effects.h"
#include "core/shard/view.h"

namespace chasqui::shard {

[[nodiscard]] bool is_folded_handle(std::string_view handle);
[[nodiscard]] std::string handle_rules();  // as a sentence for an error
[[nodiscard]] Effects handle_is_taken(const std::string& handle);
void put_handle(const ShardView& view, const std::string& handle, UserId user, Effects& effects);

}  // namespace chasqui::shard
