// The released text commands for cluster operations, as an adapter over the routes in core/api/routes.h.
//
//   stats | cluster | verify | verify-status | confirm-clock | accept-data-loss | backup-info | checkpoint
//   invite [address=HOST:PORT] [zone=NAME]
//   drain N | undrain N | remove N | replace N | move SHARD FROM TO | upgrade | rescue, each with an optional "dry-run"
//
// Each prints one JSON object. On success, that is the route's response. Otherwise it has the member "why" if the same
// command may succeed in a moment, and the member "error" if it will not. New operations get only a route.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/http/api_request.h"

namespace chasqui {

struct TextCommand {
  // Returns nullopt if the words are none of the commands above.
  [[nodiscard]] static std::optional<TextCommand> parse(const std::vector<std::string>& words);

  // Converts the result of `request`, an object with "status" and "body", to the line that the command prints.
  [[nodiscard]] std::string output(std::string_view result) const;

  ApiRequest request;
  std::optional<std::uint64_t> replaced_node;  // only of `replace`, whose output names the node even while it waits
};

}  // namespace chasqui
