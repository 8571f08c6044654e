#include "tests/harness/fault_proxy.h"

#include <array>
#include <cstdio>
#include <cstdlib>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace chasqui::e2e {
namespace {

[[noreturn]] void fail(const std::string& message) {
  (void)std::fprintf(stderr, "the fault-injecting proxy failed: %s\n", message.c_str());
  std::abort();
}

// The proxy's responses are flat objects of numbers.
std::uint64_t member(const std::string& response, const std::string& name) {
  const std::string key = absl::StrCat("\"", name, "\":");
  const std::size_t at = response.find(key);
  if (at == std::string::npos) fail(absl::StrCat("there is no ", key, " in ", response));
  return std::stoull(response.substr(at + key.size()));
}

const char* json_boolean(bool value) {
  return value ? "true" : "false";
}

}  // namespace

FaultProxy::FaultProxy() : program_({"/usr/bin/env", "node", CHASQUI_PROXY_PROGRAM}) {}

FaultProxy::Route FaultProxy::open(const std::string& target) {
  const std::string response = call(absl::StrCat(R"({"call":"open","target":")", target, R"("})"));
  return {member(response, "proxy"), absl::StrCat("127.0.0.1:", member(response, "port"))};
}

void FaultProxy::set(const Route& route, Direction direction, const LinkFault& fault) {
  constexpr std::array names{"up", "down", "both"};
  call(absl::StrCat(R"({"call":"set","proxy":)", route.id, R"(,"direction":")",
                    names.at(static_cast<std::size_t>(direction)), R"(","faults":{"delayMs":)", fault.delay_ms,
                    R"(,"jitterMs":)", fault.jitter_ms, R"(,"lossPerMille":)", fault.lost_per_mille, R"(,"bytesPerS":)",
                    fault.bytes_per_s, R"(,"isHeld":)", json_boolean(fault.is_held), R"(,"connectsLate":)",
                    json_boolean(fault.connects_late), "}}"));
}

void FaultProxy::reset_connections(const Route& route) {
  call(absl::StrCat(R"({"call":"reset","proxy":)", route.id, "}"));
}

std::uint64_t FaultProxy::connections() {
  return member(call(R"({"call":"counts"})"), "connections");
}

std::uint64_t FaultProxy::bytes() {
  return member(call(R"({"call":"counts"})"), "bytes");
}

std::string FaultProxy::call(const std::string& request) {
  const std::size_t begin = program_.out().size();
  program_.type(request + "\n");
  if (!program_.sees("\n", 60'000)) fail(absl::StrCat("no response to ", request, ": ", program_.errors_so_far()));
  std::string response = program_.out().substr(begin);
  if (absl::StrContains(response, R"("error":)")) fail(absl::StrCat(request, ": ", response));
  return response;
}

}  // namespace chasqui::e2e
