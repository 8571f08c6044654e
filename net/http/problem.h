// What an HTTP client is told: answers as values, and errors as problem+json (RFC 9457).
#pragma once

#include <cstdint>
#include <ctime>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace chasqui {

struct HttpResponse {
  // What the request has shown about its sender. The server keeps room for the connections of users, and slows
  // strangers down.
  enum class Sender : std::uint8_t { Unknown, User, Stranger };

  unsigned status = 200;
  std::string content_type = "application/json";
  std::string body;
  std::vector<std::pair<std::string, std::string>> fields;  // beyond those that every answer has
  bool close = false;                                       // the connection ends with it
  std::optional<std::uint64_t> body_bytes = std::nullopt;   // of a body that follows in pieces, instead of `body`
  std::string caching = "no-store";
  std::string policy = "default-src 'none'; frame-ancestors 'none'";  // Content-Security-Policy
  std::string_view lasting_body = {};  // instead of `body`: it lives as long as the program, and is not copied
  bool allows_embedding = false;       // pages of other origins may use it in <img> and <video>
  Sender sender = Sender::Unknown;
};

// Numbers and names of google.rpc.Code, as in proto/client.proto.
[[nodiscard]] std::string_view code_name(std::uint32_t code);
[[nodiscard]] unsigned http_status(std::uint32_t code);
[[nodiscard]] std::string_view reason_phrase(unsigned status);

// "Sun, 06 Nov 1994 08:49:37 GMT", in English whatever the locale is.
[[nodiscard]] std::string http_date(std::time_t time);

// A refusal by a canonical code: the status follows from it, unless one is given. `details` is a serialized
// client.ErrorDetails.
[[nodiscard]] HttpResponse problem(std::uint32_t code, std::string_view detail, std::uint32_t retry_after_ms = 0,
                                   const std::string& details = {}, unsigned status = 0);
// To a device that comes back together with too many others. `crowded` tells it that other servers of the cluster have
// the same to say, so that it need not ask them before its time.
[[nodiscard]] HttpResponse crowded(std::uint32_t come_after_ms);
// For a connection or a file transfer that does not fit into the DescriptorBudget.
[[nodiscard]] HttpResponse out_of_descriptors();
// A refusal of the request as HTTP: the status is what says most; `code` its nearest canonical one.
[[nodiscard]] HttpResponse http_problem(unsigned status, std::string_view detail);
[[nodiscard]] HttpResponse method_not_allowed(std::string_view allowed);

// As bytes, with the security fields that every answer has (design_reference.md, Security). To HEAD: all but the body.
[[nodiscard]] std::string serialized(const HttpResponse& response, bool keep_alive, bool is_to_head = false);

}  // namespace chasqui
