// The input is tried as a SCIM filter, as the query of a list, and as the body of a POST, a PUT and a PATCH.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/percent_encoding.h"
#include "core/gateway/content.h"
#include "proto/api.pb.h"
#include "runtime/formats/json_codec.h"
#include "runtime/json_api/request_parser.h"

namespace chasqui::scim_fuzz {
namespace {

// Returns null if the request is refused.
std::unique_ptr<api::Message> parse(api::Operation operation, const std::string& rest, const std::string& body) {
  const api::Route& route = api::route_of(operation);
  auto message = api::parse_request(route, std::string(route.path.substr(0, route.path.find("/{"))) + rest, body);
  CHASQUI_ASSERT(gateway::is_utf8(std::string(message.status().message())), "an error can be written as JSON");
  if (!message.ok()) return nullptr;
  CHASQUI_ASSERT(gateway::is_utf8(boost::json::serialize(api::to_json(**message))), "every attribute is UTF-8");
  return *std::move(message);
}

std::unique_ptr<api::Message> parse_filter(const std::string& filter) {
  return parse(api::Operation::list_scim_users, "?filter=" + percent_encode(filter), "");
}

void check_filter(const std::string& filter) {
  const std::unique_ptr<api::Message> parsed = parse_filter(filter);
  if (!parsed || !dynamic_cast<const api::ScimListRequest&>(*parsed).terms().empty()) return;
  std::string printed;
  for (const api::ScimAttributes& condition : dynamic_cast<const api::ScimListRequest&>(*parsed).conditions()) {
    const bool is_name = condition.has_user_name();
    CHASQUI_ASSERT(is_name != condition.has_external_id(), "a condition has one attribute");
    const boost::json::string value(is_name ? condition.user_name() : condition.external_id());
    absl::StrAppend(&printed, printed.empty() ? "" : " and ", is_name ? "userName" : "externalId", " eq ",
                    boost::json::serialize(value));
  }
  CHASQUI_ASSERT(!printed.empty(), "no filter selects all users");
  const std::unique_ptr<api::Message> again = parse_filter(printed);
  CHASQUI_ASSERT(again && again->SerializeAsString() == parsed->SerializeAsString(), "a filter keeps its meaning");
}

void run(const std::string& input) {
  check_filter(input);
  (void)parse(api::Operation::list_scim_users, "?" + input, "");
  (void)parse(api::Operation::create_scim_user, "", input);
  (void)parse(api::Operation::replace_scim_user, "/1", input);
  (void)parse(api::Operation::patch_scim_user, "/1", input);
  (void)parse(api::Operation::list_scim_groups, "?filter=" + percent_encode(input), "");
  (void)parse(api::Operation::create_scim_group, "", input);
  (void)parse(api::Operation::patch_scim_group, "/1", input);
}

}  // namespace
}  // namespace chasqui::scim_fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  chasqui::scim_fuzz::run({reinterpret_cast<const char*>(data), size});
  return 0;
}
