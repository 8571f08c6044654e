#include "net/client/come_later.h"

#include <boost/json.hpp>
#include <cstdint>
#include <string>

#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace chasqui::net {
namespace {

constexpr char come_after_ms_key[] = "chasqui/come_after_ms";

}  // namespace

std::optional<absl::Status> come_later(const Endpoint& endpoint, std::string_view answer) {
  const std::size_t body = answer.find('{');
  if (body == std::string_view::npos) return std::nullopt;
  boost::json::error_code error;
  const boost::json::value parsed = boost::json::parse({answer.data() + body, answer.size() - body}, error);
  const boost::json::object* problem = parsed.if_object();
  if (error || problem == nullptr) return std::nullopt;
  if (!problem->contains("crowded")) return std::nullopt;
  const boost::json::value* after = problem->if_contains("retry_after_ms");
  const boost::json::value* detail = problem->if_contains("detail");
  if (after == nullptr || !after->is_int64() || after->as_int64() <= 0) return std::nullopt;
  const std::string why = detail != nullptr && detail->is_string() ? std::string(detail->as_string())
                                                                   : "the server is temporarily unavailable";
  absl::Status status = absl::UnavailableError(absl::StrCat("cannot reach ", endpoint.url(), ": ", why));
  status.SetPayload(come_after_ms_key, absl::Cord(absl::AlphaNum(after->as_int64()).Piece()));
  return status;
}

Duration come_after(const absl::Status& why) {
  std::int64_t ms = 0;
  const auto payload = why.GetPayload(come_after_ms_key);
  return payload && absl::SimpleAtoi(std::string(*payload), &ms) ? milliseconds(ms) : Duration{};
}

}  // namespace chasqui::net
