#include "cli/media/direct_transfer.h"

#include <openssl/evp.h>

#include <boost/json.hpp>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "cli/format/json_members.h"
#include "cli/home/file.h"
#include "net/clock.h"
#include "net/curl/client.h"
#include "net/transfer_time.h"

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

bool needs_md5(const std::string& response) {
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(response, error);
  return !error && parsed.is_object() && flag_at(parsed.get_object(), "direct_needs_md5");
}

std::string md5_of(const OutgoingFile& file, const DirectProgress& progress) {
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  if (EVP_DigestInit_ex(context.get(), EVP_md5(), nullptr) != 1) return "";
  std::vector<char> buffer(256 * 1'024);
  for (std::uint64_t offset = 0; offset < file.size_bytes();) {
    const std::size_t bytes = file.read(offset, buffer.data(), buffer.size()).value_or(0);
    if (bytes == 0 || !progress(offset)) return "";
    EVP_DigestUpdate(context.get(), buffer.data(), bytes);
    offset += bytes;
  }
  std::string digest(16, '\0');
  EVP_DigestFinal_ex(context.get(), reinterpret_cast<unsigned char*>(digest.data()), nullptr);
  return absl::Base64Escape(digest);
}

bool put_directly(const StoreUrl& store, const OutgoingFile& file, const std::string& md5,
                  const DirectProgress& progress) {
  curl::Request request = store_request(store);
  request.method = "PUT";
  if (!md5.empty()) request.headers = {"Content-MD5: " + md5};
  const auto read = [&file](std::uint64_t offset, std::span<char> buffer) {
    const absl::StatusOr<std::size_t> got = file.read(offset, buffer.data(), buffer.size());
    return got.ok() ? std::optional(*got) : std::nullopt;
  };
  request.body = curl::Source{.size_bytes = file.size_bytes(), .read = read};
  WriteTimeout timeout(mono_now(), *request.timeouts.stall, file.size_bytes(), file.size_bytes());
  request.timeouts.stall.reset();
  request.on_progress = [&](std::uint64_t sent_bytes, std::uint64_t received_bytes) {
    return progress(sent_bytes) && !timeout.has_expired(mono_now(), sent_bytes, received_bytes);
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
