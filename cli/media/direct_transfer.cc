#include "cli/media/direct_transfer.h"

#include <boost/json.hpp>
#include <optional>
#include <span>

#include "absl/strings/str_cat.h"
#include "cli/format/json_members.h"
#include "cli/home/file.h"
#include "net/curl/client.h"

namespace chasqui::cli {
namespace {

curl::Request store_request(const StoreUrl& store) {
  return {.url = store.url,
          .proxy = curl::no_proxy(),
          .trust = curl::TrustFiles{.ca_file = store.ca_file, .includes_system_directory = true},
          .timeouts = {.connect = seconds(3), .stall = seconds(10)},
          .user_agent = "chasqui"};
}

}  // namespace

std::string direct_url_in(const std::string& response) {
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(response, error);
  const boost::json::object* direct = !error && parsed.is_object() ? object_at(parsed.get_object(), "direct") : nullptr;
  const std::string url = direct != nullptr ? string_at(*direct, "url") : "";
  return url.starts_with("https://") || url.starts_with("http://") ? url : "";
}

bool put_directly(const StoreUrl& store, const OutgoingFile& file, const DirectProgress& progress) {
  curl::Request request = store_request(store);
  request.method = "PUT";
  const auto read = [&file](std::uint64_t offset, std::span<char> buffer) {
    const absl::StatusOr<std::size_t> got = file.read(offset, buffer.data(), buffer.size());
    return got.ok() ? std::optional(*got) : std::nullopt;
  };
  request.body = curl::Source{.size_bytes = file.size_bytes(), .read = read};
  request.on_progress = [&](std::uint64_t sent_bytes, std::uint64_t /*received_bytes*/) {
    return progress(sent_bytes);
  };
  const curl::Result result = curl::Client().send(request);
  return result.is_complete() && result.status / 100 == 2;
}

void get_directly(const StoreUrl& store, std::uint64_t offset, std::uint64_t size_bytes, int target,
                  const DirectProgress& progress) {
  curl::Request request = store_request(store);
  if (offset > 0) request.headers = {absl::StrCat("Range: bytes=", offset, "-")};
  std::uint64_t received = 0;
  request.on_body = [&](unsigned status, std::string_view bytes) {
    if (status != (offset > 0 ? 206 : 200) || offset + received + bytes.size() > size_bytes) return false;
    received += bytes.size();
    return write_all(target, bytes, "").ok();
  };
  request.on_progress = [&](std::uint64_t /*sent_bytes*/, std::uint64_t /*received_bytes*/) {
    return progress(received);
  };
  (void)curl::Client().send(request);
}

}  // namespace chasqui::cli
