// Each line of the input is "METHOD TARGET BODY". It passes through the JSON layer to a real node, as a request of the
// administrator ana. Parsed requests survive a round trip through JSON, and every response is valid JSON.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/gateway/content.h"
#include "core/testing/nodes.h"
#include "google/protobuf/util/message_differencer.h"
#include "runtime/formats/json_codec.h"
#include "runtime/json_api/request_parser.h"

namespace chasqui::api_fuzz {
namespace {

std::optional<ApiCall> parse(absl::string_view line) {
  std::vector<std::string> parts = absl::StrSplit(line, absl::MaxSplits(' ', 2));
  parts.resize(3);
  std::string allowed;
  const api::Route* route = api::find_route(parts[0], parts[1], allowed);
  if (route == nullptr) return std::nullopt;
  auto message = api::parse_request(*route, parts[1], parts[2]);
  CHASQUI_ASSERT(gateway::is_utf8(std::string(message.status().message())), "an error can be written as JSON");
  if (!message.ok()) return std::nullopt;
  const std::unique_ptr<api::Message> copy(route->request->New());
  const std::string json = boost::json::serialize(api::to_json(**message));
  const absl::Status status = api::set_from_json(boost::json::parse(json).as_object(), *copy);
  CHASQUI_ASSERT(status.ok() && google::protobuf::util::MessageDifferencer::Equals(**message, *copy),
                 "JSON keeps every field");
  ApiCall call;
  call.operation = static_cast<std::uint8_t>(route->operation);
  call.request = *std::move(message);
  return call;
}

void run(absl::string_view input) {
  std::vector<ApiCall> calls{parse(R"(PUT /v1/admin/users/ana/role {"is_admin":true})").value()};
  calls.front().is_operator = true;
  for (const absl::string_view line : absl::StrSplit(input, '\n')) {
    if (auto call = parse(line); call && calls.size() < 24) calls.push_back(*std::move(call));
  }
  if (calls.size() == 1) return;
  testing::Nodes world(1, {2});
  const testing::Login ana = world.provision("ana");
  CallId id(100);
  for (ApiCall& call : calls) {
    call.call = id = id.next();
    call.token = testing::proof_of(ana);
    world.input(1, call);
    world.run_for(milliseconds(300));
  }
  CHASQUI_ASSERT(world.api_answers.at(calls.front().call).code == 0, "the requests reach the administrative routes");
  for (const auto& [call, answer] : world.api_answers) {
    CHASQUI_ASSERT((answer.code == 0) == answer.message.empty(), "an error is explained");
    const std::string text = answer.code == 0 ? boost::json::serialize(api::to_json(*answer.response)) : answer.message;
    CHASQUI_ASSERT(gateway::is_utf8(text), "a response is UTF-8");
  }
}

}  // namespace
}  // namespace chasqui::api_fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  chasqui::api_fuzz::run({reinterpret_cast<const char*>(data), size});
  return 0;
}
