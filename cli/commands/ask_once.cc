#include "cli/commands/ask_once.h"

#include "cli/ipc/channel.h"

namespace chasqui::cli {

namespace json = boost::json;

absl::StatusOr<json::object> ask_for(const Options& options, json::object request, const char* kind) {
  auto session = Session::open(options, Session::Holding::Any);
  if (!session.ok()) return session.status();
  json::object found;
  (*session)->channel().listen(
      [&](const json::object& reply) {
        if (const json::object* answer = object_at(reply, kind)) found = *answer;
        const bool is_over = !found.empty() || reply.contains("done") || !error_of(reply).ok();
        if (is_over) (*session)->finish(error_of(reply));
      },
      [&](const absl::Status& why) { (*session)->finish(why); });
  request["id"] = 1;
  (*session)->channel().request(std::move(request));
  if (const absl::Status status = (*session)->run(); !status.ok()) return status;
  return found;
}

}  // namespace chasqui::cli
