// `chasqui api JSON` sends one protocol request and prints the response, both in Protobuf's JSON format.
#include <google/protobuf/util/json_util.h>
#include <cstdio>

#include "cli/commands/ask_once.h"
#include "cli/commands/commands.h"

namespace chasqui::cli {
namespace {

absl::Status call_api(const Options& options) {
  namespace protobuf = google::protobuf::util;
  client::ClientFrame request;
  if (const auto parsed = protobuf::JsonStringToMessage(options.request, &request); !parsed.ok()) {
    return usage_error("the request is not a ClientFrame in JSON, such as {\"ask_devices\": {}}: " +
                       std::string(parsed.message()));
  }
  absl::StatusOr<client::ServerFrame> response = send_request(options, request);
  if (!response.ok()) return response.status();
  response->clear_request_id();
  protobuf::JsonPrintOptions format;
  format.preserve_proto_field_names = true;
  std::string line;
  if (const auto printed = protobuf::MessageToJsonString(*response, &line, format); !printed.ok()) {
    return absl::InternalError("cannot print the response as JSON: " + std::string(printed.message()));
  }
  std::puts(line.c_str());
  return std::fflush(stdout) == 0 ? absl::OkStatus() : absl::DataLossError("stdout cannot be written");
}

}  // namespace

int run_api(const Options& options) {
  const absl::Status status = call_api(options);
  report(status);
  return exit_code(status);
}

}  // namespace chasqui::cli
