#include "cli/ipc/channel.h"

#include "cli/format/outcome.h"

namespace chasqui::cli {

namespace json = boost::json;

json::object error_reply(std::uint64_t id, const absl::Status& status) {
  const absl::string_view message = status.message();
  return {{"id", id},
          {"error", json::object{{"code", code_name(status.code())},
                                 {"message", json::string_view(message.data(), message.size())}}}};
}

absl::Status error_of(const json::object& reply) {
  const json::object* error = object_at(reply, "error");
  if (error == nullptr) return absl::OkStatus();
  const absl::StatusCode code = code_from_name(string_at(*error, "code"));
  return absl::Status(code == absl::StatusCode::kOk ? absl::StatusCode::kUnknown : code, string_at(*error, "message"));
}

std::uint64_t id_of(const json::object& object) {
  return number_at(object, "id");
}

}  // namespace chasqui::cli
