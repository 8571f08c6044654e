#include "net/http/problem.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <ctime>

#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "proto/client.pb.h"

namespace chasqui {

namespace {

struct CodeRow {
  std::string_view name;
  unsigned status;
};

// Index: google.rpc.Code.
constexpr std::array<CodeRow, 17> codes{{
    {"OK", 200},
    {"CANCELLED", 499},
    {"UNKNOWN", 500},
    {"INVALID_ARGUMENT", 400},
    {"DEADLINE_EXCEEDED", 504},
    {"NOT_FOUND", 404},
    {"ALREADY_EXISTS", 409},
    {"PERMISSION_DENIED", 403},
    {"RESOURCE_EXHAUSTED", 429},
    {"FAILED_PRECONDITION", 400},
    {"ABORTED", 409},
    {"OUT_OF_RANGE", 400},
    {"UNIMPLEMENTED", 501},
    {"INTERNAL", 500},
    {"UNAVAILABLE", 503},
    {"DATA_LOSS", 500},
    {"UNAUTHENTICATED", 401},
}};

std::uint32_t code_of_status(unsigned status) {
  switch (status) {
    case 401: return 16;
    case 403: return 7;
    case 404: return 5;
    case 405:
    case 501: return 12;
    case 409: return 6;
    case 429: return 8;
    case 500: return 13;
    case 503: return 14;
    case 504: return 4;
    default: return 3;
  }
}

boost::json::object members_of_details(const std::string& bytes) {
  client::ErrorDetails details;
  if (bytes.empty() || !details.ParseFromString(bytes)) return {};
  boost::json::object members{{"reason", client::ErrorDetails::Reason_Name(details.reason())}};
  boost::json::array devices;
  for (const client::DeviceInfo& device : details.devices()) {
    devices.push_back({{"device", device.device()}, {"name", device.name()}, {"last_seen_ms", device.last_seen_ms()}});
  }
  if (!devices.empty()) members["devices"] = std::move(devices);
  if (!details.subject().empty()) members["subject"] = details.subject();
  return members;
}

HttpResponse make(unsigned status, std::uint32_t code, std::string_view detail, std::uint32_t retry_after_ms,
                  boost::json::object body = {}) {
  body["type"] = "about:blank";
  body["title"] = boost::json::string_view(reason_phrase(status).data(), reason_phrase(status).size());
  body["status"] = status;
  body["detail"] = boost::json::string_view(detail.data(), detail.size());
  body["code"] = boost::json::string_view(code_name(code).data(), code_name(code).size());
  HttpResponse response;
  if (retry_after_ms != 0) {
    body["retry_after_ms"] = retry_after_ms;
    response.fields.emplace_back("Retry-After", absl::StrCat((retry_after_ms + 999) / 1000));
  }
  // A scheme of our own: a browser would open its own window for one that it knows.
  if (status == 401) response.fields.emplace_back("WWW-Authenticate", "Chasqui realm=\"accounts\"");
  response.status = status;
  response.content_type = "application/problem+json";
  response.body = boost::json::serialize(body);
  return response;
}

}  // namespace

std::string http_date(std::time_t time) {
  constexpr const char* days[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  constexpr const char* months[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  std::tm utc{};
  gmtime_r(&time, &utc);
  const auto two = [](int number) { return absl::Dec(number, absl::kZeroPad2); };
  return absl::StrCat(days[utc.tm_wday], ", ", two(utc.tm_mday), " ", months[utc.tm_mon], " ", utc.tm_year + 1900, " ",
                      two(utc.tm_hour), ":", two(utc.tm_min), ":", two(utc.tm_sec), " GMT");
}

std::string_view code_name(std::uint32_t code) {
  return code < codes.size() ? codes[code].name : codes[2].name;
}

unsigned http_status(std::uint32_t code) {
  return code < codes.size() ? codes[code].status : 500;
}

std::string_view reason_phrase(unsigned status) {
  switch (status) {
    case 200: return "OK";
    case 201: return "Created";
    case 204: return "No Content";
    case 206: return "Partial Content";
    case 303: return "See Other";
    case 304: return "Not Modified";
    case 400: return "Bad Request";
    case 401: return "Unauthorized";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 408: return "Request Timeout";
    case 409: return "Conflict";
    case 411: return "Length Required";
    case 412: return "Precondition Failed";
    case 413: return "Content Too Large";
    case 414: return "URI Too Long";
    case 415: return "Unsupported Media Type";
    case 416: return "Range Not Satisfiable";
    case 417: return "Expectation Failed";
    case 422: return "Unprocessable Content";
    case 426: return "Upgrade Required";
    case 429: return "Too Many Requests";
    case 460: return "Checksum Mismatch";  // of tus
    case 431: return "Request Header Fields Too Large";
    case 499: return "Cancelled";
    case 500: return "Internal Server Error";
    case 501: return "Not Implemented";
    case 503: return "Service Unavailable";
    case 504: return "Gateway Timeout";
    case 505: return "HTTP Version Not Supported";
    default: return "Status";
  }
}

HttpResponse problem(std::uint32_t code, std::string_view detail, std::uint32_t retry_after_ms,
                     const std::string& details, unsigned status) {
  return make(status != 0 ? status : http_status(code), code, detail, retry_after_ms, members_of_details(details));
}

HttpResponse crowded(std::uint32_t come_after_ms) {
  constexpr std::uint32_t unavailable = 14;
  return make(503, unavailable, "too many devices are reconnecting: try again later", come_after_ms,
              {{"crowded", true}});
}

HttpResponse out_of_descriptors() {
  return problem(code_of_status(503), "this node has reached its limit of open files: try again or use another node",
                 2'000);
}

HttpResponse http_problem(unsigned status, std::string_view detail) {
  return make(status, code_of_status(status), detail, 0);
}

HttpResponse method_not_allowed(std::string_view allowed) {
  HttpResponse response = http_problem(405, "this method is not allowed for this path: see the Allow header");
  response.fields.emplace_back("Allow", std::string(allowed));
  return response;
}

std::string serialized(const HttpResponse& response, bool keep_alive, bool is_to_head) {
  const bool stays = keep_alive && !response.close;
  const bool offers_upgrade = std::any_of(response.fields.begin(), response.fields.end(),
                                          [](const auto& field) { return field.first == "Upgrade"; });
  std::string out = absl::StrCat("HTTP/1.1 ", response.status, " ", text(reason_phrase(response.status)), "\r\n");
  const bool has_body = response.status != 204 && response.status != 304;
  if (has_body) {
    absl::StrAppend(&out, "Content-Type: ", response.content_type, "\r\nContent-Length: ",
                    response.body_bytes.value_or(response.body.size() + response.lasting_body.size()), "\r\n");
  }
  absl::StrAppend(&out, "Date: ", http_date(std::time(nullptr)), "\r\nConnection: ", offers_upgrade ? "upgrade, " : "",
                  stays ? "keep-alive" : "close", "\r\nCache-Control: ", response.caching,
                  "\r\nX-Content-Type-Options: nosniff\r\nReferrer-Policy: no-referrer"
                  "\r\nCross-Origin-Resource-Policy: ",
                  response.allows_embedding ? "cross-origin" : "same-origin",
                  "\r\nContent-Security-Policy: ", response.policy, "\r\n");
  for (const auto& [name, value] : response.fields) {
    absl::StrAppend(&out, name, ": ", value, "\r\n");
  }
  out += "\r\n";
  if (!is_to_head && has_body) out += response.body;
  return out;
}

}  // namespace chasqui
