// Reads and changes the settings of the session's own account.
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/gateway/setting_rules.h"
#include "core/node/requests/requests.h"

namespace chasqui::requests {

void get_settings(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  node.read_fresh(
      now, shard, request->asker, {RangeRead::row(keys::settings(shard.id, request->user))},
      [&node, request](Now then, ReadDone& done, Outputs& outputs) {
        client::ServerFrame frame;
        *frame.mutable_settings() = parsed_or_empty<client::AccountSettings>(done, 0);
        node.respond(then, request->asker, std::move(frame), outputs);
      },
      out);
}

void set_setting(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  absl::StatusOr<log::SetSetting> change = gateway::setting_command(request->user, request->frame.set_setting());
  if (!change.ok())
    return node.refuse(now, request->asker, client::INVALID_ARGUMENT, std::string(change.status().message()), out);
  const bool stores_content = !change->value().empty();
  log::Command command;
  *command.mutable_set_setting() = *std::move(change);
  const auto answer = [](const shard::Reply& reply) -> Outcome {
    const auto* result = std::get_if<shard::SettingsResult>(&reply);
    client::ServerFrame frame;
    const bool is_update = result != nullptr && frame.mutable_settings_update()->ParseFromString(result->update);
    CHASQUI_ASSERT(is_update, "a SetSetting results in an update or a refusal");
    return frame;
  };
  node.propose_for(now, shard, request->asker, command, request->deadline, stores_content, answer, out);
}

}  // namespace chasqui::requests
