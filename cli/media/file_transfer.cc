// Moves files to and from a server by HTTP, and goes on after an interruption.
//
// Over 400 lines because uploads, copies and downloads share how they call, wait and go on.
#include "cli/media/file_transfer.h"

#include <fcntl.h>
#include <unistd.h>

#include <sys/file.h>
#include <algorithm>
#include <boost/json.hpp>
#include <chrono>
#include <ctime>
#include <mutex>
#include <optional>
#include <span>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/home/credentials.h"
#include "cli/home/file.h"
#include "cli/media/direct_transfer.h"
#include "cli/media/stall_detector.h"
#include "core/base/bounds.h"
#include "core/base/text.h"
#include "net/client/direct_request.h"
#include "net/clock.h"
#include "net/curl/client.h"
#include "net/transfer_time.h"

namespace chasqui::cli {
namespace {

namespace json = boost::json;

constexpr long ok = 200;
constexpr long created = 201;
constexpr long no_content = 204;
constexpr long partial_content = 206;
constexpr long not_found = 404;
constexpr long conflict = 409;
constexpr long too_large = 413;
constexpr long request_timeout = 408;
constexpr long gateway_timeout = 504;

constexpr long range_beyond = 416;
constexpr std::size_t answer_bytes_max = 64 * 1'024;
constexpr std::uint64_t chunk_bytes_max = 32 << 20;
constexpr std::uint64_t chunk_bytes_min = 16 << 10;
constexpr char chunk_size_key[] = "chunk_size";  // in the memory file, after a proxy has rejected a larger size

constexpr unsigned upload_restarts_max = 5;
constexpr std::uint64_t verified_bytes_per_s_min = 5 << 20;

constexpr auto pause_max = std::chrono::seconds(8);
constexpr std::chrono::milliseconds stop_looked_at(50);
constexpr std::chrono::milliseconds poll_pause(100);
constexpr Duration explanation_timeout = seconds(2);

// The seconds without any traffic after which a request is abandoned. A proxy may have chosen a node that hangs, so the
// first attempt leaves time for a retry. A retry waits longer, because replicating a large file can be slow.
long stall_timeout_s(long patience_s, bool is_retry) {
  constexpr long first_s = 12;  // a node that relays an upload responds within 10 s
  constexpr long retry_s = 30;
  return is_retry || patience_s < first_s + first_s / 2 ? std::max(patience_s, retry_s) : first_s;
}

// A reduced chunk size is remembered only for the day, because the operator may raise the proxy's limit.
std::uint64_t current_day() {
  return static_cast<std::uint64_t>(std::time(nullptr)) / 86'400;
}

std::string base64(const std::string& bytes) {
  std::string encoded;
  absl::Base64Escape(bytes, &encoded);
  return encoded;
}

json::object read_memory(const std::string& path) {
  const auto bytes = read_file(path);
  boost::system::error_code error;
  json::value value = bytes.ok() ? json::parse(*bytes, error) : json::value();
  return !error && value.is_object() ? value.get_object() : json::object();
}

// Changes what other threads of this process change, too. If it cannot be written, uploads begin anew after a restart.
void change_memory(const std::string& path, const std::function<void(json::object&)>& change) {
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  json::object memory = read_memory(path);
  change(memory);
  (void)write_file_durably(path, json::serialize(memory));
}

std::string key_of(const ConversationId& conversation, const std::string& hash) {
  return absl::StrCat(conversation.hex(), "/", to_hex(hash));
}

std::string name_of(const std::string& path) {
  std::string name = path.substr(path.find_last_of('/') + 1);
  if (is_utf8(name)) return name;
  for (char& byte : name) {
    if (static_cast<unsigned char>(byte) >= 0x80) byte = '_';
  }
  return name;
}

}  // namespace

struct FileTransfer::Call {
  const char* method = "GET";
  std::string path;
  std::vector<std::string> fields = {};
  const OutgoingFile* source = nullptr;  // the body: `chunk_bytes` of this file, from `source_offset`
  std::uint64_t source_offset = 0;
  std::uint64_t source_bytes = 0;
  int target = -1;  // where the answer's body goes, if it is what was asked for
  std::string target_path = {};
  Progress progress = nullptr;
  std::uint64_t chunk_bytes = 0;
};

struct FileTransfer::Reply : curl::Result {
  absl::Status written = absl::OkStatus();  // The result of writing to the call's target.

  [[nodiscard]] std::uint64_t number(const char* name) const {
    std::uint64_t value = 0;
    return absl::SimpleAtoi(header(name), &value) ? value : 0;
  }
};

struct FileTransfer::Upload {
  ConversationId conversation;
  const OutgoingFile& file;
  std::string memory;
  std::string key;       // in it
  std::string location;  // at the server; empty: not begun
  std::string hash;
  std::optional<std::uint64_t> offset = std::nullopt;  // as the server last confirmed it; none after a failure
  std::uint64_t chunk_bytes = chunk_bytes_max;
  unsigned restarts = 0;
  StallDetector sent = {};
  std::string direct_url = {};  // offered with `location`, and not yet tried
  bool needs_md5 = false;       // a URL was offered in exchange for the MD5, and not yet requested
};

FileTransfer::FileTransfer(net::ServerList servers, const client::Credentials& me, Duration patience,
                           const std::atomic<bool>* is_stopped)
    : servers_(std::move(servers), patience, is_stopped),
      token_(bearer_token(me)),
      patience_(patience),
      is_stopped_(is_stopped) {}

MonoTime FileTransfer::now() {
  return mono_now();
}

FileTransfer::Reply FileTransfer::perform(const Call& call) {
  const long patience_s = static_cast<long>(patience_.ns / 1'000'000'000);
  curl::Request request = net::direct_request(servers_.choose(), call.path,
                                              {.connect = seconds(std::clamp(patience_s, 1L, 10L)),
                                               .stall = seconds(stall_timeout_s(patience_s, failures_ > 0))});
  request.method = call.method;
  request.headers = {"Authorization: Bearer " + token_, "Tus-Resumable: 1.0.0"};
  request.headers.insert(request.headers.end(), call.fields.begin(), call.fields.end());
  // With `poll`, the server reports slow work on a file instead of staying silent.
  const auto metadata = std::ranges::find_if(
      request.headers, [](const std::string& header) { return header.starts_with("Upload-Metadata:"); });
  if (metadata == request.headers.end()) {
    request.headers.emplace_back("Upload-Metadata: poll MQ==");
  } else {
    metadata->append(",poll MQ==");
  }
  if (call.source != nullptr) {
    const auto read = [&call](std::uint64_t offset, std::span<char> buffer) {
      const absl::StatusOr<std::size_t> got =
          call.source->read(call.source_offset + offset, buffer.data(), buffer.size());
      return got.ok() ? std::optional(*got) : std::nullopt;
    };
    request.body = curl::Source{.size_bytes = call.chunk_bytes, .read = read};
  } else if (request.method == "POST") {
    request.body = std::string_view();
  }

  std::string answer;  // The part of the response that is not a file.
  absl::Status written;
  request.on_body = [&](unsigned status, std::string_view bytes) {
    if (call.target < 0 || (status != ok && status != partial_content)) {
      answer.append(bytes.substr(0, answer_bytes_max - answer.size()));
      return true;
    }
    has_moved();
    if (!write_all(call.target, bytes, "").ok()) written = errno_status("cannot write", call.target_path);
    return written.ok();
  };
  request.on_progress = [&](std::uint64_t sent_bytes, std::uint64_t received_bytes) {
    if (is_stopped()) return false;
    const std::uint64_t done_bytes = call.source_offset + (call.source != nullptr ? sent_bytes : received_bytes);
    if (call.progress && call.source_bytes > 0)
      call.progress(std::min(done_bytes, call.source_bytes), call.source_bytes);
    return true;
  };
  Reply reply{curl::Client().send(request)};
  reply.body = std::move(answer);
  reply.written = std::move(written);
  if (servers_.doubts_refusal(reply.status, reply.body)) return perform(call);
  // Any node can continue a transfer, because it relays an upload to the node that holds the bytes.
  if (!reply.is_complete() || (reply.status >= 500 && reply.number("chasqui-pending-ms") == 0)) servers_.leave();
  return reply;
}

bool FileTransfer::is_pending(const Reply& reply) {
  const std::uint64_t allowed_ms = reply.number("chasqui-pending-ms");
  if (allowed_ms == 0) return false;
  if (!pending_since_) pending_since_ = now();
  if (std::cmp_greater((now() - *pending_since_).ns / 1'000'000, allowed_ms)) return false;
  moved_at_ = now();
  on_waiting_();
  std::this_thread::sleep_for(poll_pause);
  return true;
}

absl::Status FileTransfer::wait_after(const Reply& reply, bool is_recoverable) {
  if (is_stopped()) return absl::CancelledError("stopped");
  if (is_pending(reply)) return absl::OkStatus();
  std::string why;
  absl::StatusCode final_code = absl::StatusCode::kUnavailable;
  if (reply.is_complete()) {
    boost::system::error_code error;
    const json::value parsed = json::parse(reply.body, error);
    const json::object problem = !error && parsed.is_object() ? parsed.get_object() : json::object();
    const std::string code = string_at(problem, "code");
    why = problem.contains("detail") ? string_at(problem, "detail")
                                     : absl::StrCat("the server responded with HTTP ", reply.status,
                                                    reply.status < 500 ? ": it may be an older version" : "");
    const bool is_answer = problem.contains("detail") || reply.headers.contains("tus-resumable") ||
                           reply.status < 500;  // otherwise a proxy cannot reach the server
    if (!is_answer)
      why = absl::StrCat("cannot reach ", servers_.current().url(), ": its proxy responded with HTTP ", reply.status);
    const bool may_pass =
        is_recoverable || reply.status == request_timeout || reply.status == 429 || reply.status >= 500;
    if (!may_pass) return {code.empty() ? absl::StatusCode::kUnimplemented : code_from_name(code), why};
    // Any other failure is reported as temporary, so that a queued upload stays queued.
    if (reply.status == 429 || code == "RESOURCE_EXHAUSTED") final_code = absl::StatusCode::kResourceExhausted;
    if (code == "DATA_LOSS") final_code = absl::StatusCode::kDataLoss;
  }
  const auto retry_after = std::chrono::seconds(reply.number("retry-after"));
  const auto pause = std::max<std::chrono::milliseconds>(
      std::min<std::chrono::milliseconds>(std::chrono::milliseconds(250 << std::min(failures_, 6U)), pause_max),
      retry_after);
  ++failures_;
  const MonoTime then = now() + milliseconds(pause.count());
  if (then - moved_at_ > patience_) {
    if (!reply.is_complete())
      why = std::string(net::explain_failure(servers_.current(), reply, explanation_timeout).message());
    return {final_code, why};
  }
  for (auto waited = std::chrono::milliseconds(0); waited < pause; waited += stop_looked_at) {
    if (is_stopped()) return absl::CancelledError("stopped");
    std::this_thread::sleep_for(std::min(pause - waited, stop_looked_at));
  }
  return absl::OkStatus();
}

// ------------------------------------------------------------------------------------------------------------- upload

absl::Status FileTransfer::begin(Upload& upload) {
  if (!upload.location.empty()) return absl::OkStatus();
  while (upload.location.empty()) {
    const Reply reply = perform({"POST",
                                 "/v1/uploads",
                                 {absl::StrCat("Upload-Length: ", upload.file.size_bytes()),
                                  absl::StrCat("Upload-Metadata: conversation ", base64(upload.conversation.hex()),
                                               tries_direct_ ? ",direct " + base64("1") : "")}});
    const auto location = reply.headers.find("location");
    if (reply.status == created && location != reply.headers.end()) {
      upload.location = location->second;
      upload.offset = 0;
      upload.direct_url = direct_url_in(reply.body);
      upload.needs_md5 = needs_md5(reply.body);
      has_moved();
    } else if (absl::Status status = wait_after(reply); !status.ok()) {
      return status;
    }
  }
  change_memory(upload.memory, [&](json::object& memory) { memory[upload.key] = upload.location; });
  return absl::OkStatus();
}

bool FileTransfer::upload_directly(Upload& upload, const Progress& progress) {
  std::string url = std::exchange(upload.direct_url, {});
  std::string md5;
  if (std::exchange(upload.needs_md5, false)) {
    md5 = md5_of(upload.file, [this](std::uint64_t /*bytes*/) {
      on_waiting_();
      return !is_stopped();
    });
    if (!md5.empty()) url = direct_url_in(perform({"POST", upload.location, {"Upload-Metadata: md5 " + md5}}).body);
  }
  const std::uint64_t size_bytes = upload.file.size_bytes();
  const auto report = [&](std::uint64_t sent_bytes) {
    if (progress) progress(std::min(sent_bytes, size_bytes), size_bytes);
    if (sent_bytes >= size_bytes) on_waiting_();
    return !is_stopped();
  };
  tries_direct_ = !url.empty() && put_directly({url, servers_.current().ca_file}, upload.file, md5, report) &&
                  finish_directly(upload);
  has_moved();
  return tries_direct_;
}

// The server copies and reads the whole file, and a repeated request joins that work. The larger the file, the longer a
// failure is retried before all of it is sent again through a node.
bool FileTransfer::finish_directly(const Upload& upload) {
  const std::uint64_t size_bytes = upload.file.size_bytes();
  // Version 0.2.0 cannot be polled, so its work looks like a timeout.
  const MonoTime silent_until = now() + seconds(static_cast<std::int64_t>(size_bytes / verified_bytes_per_s_min));
  MonoTime retried_until = MonoTime::never();
  while (!is_stopped()) {
    const Reply reply = perform({"POST", upload.location, {"Upload-Metadata: hash " + base64(to_hex(upload.hash))}});
    if (reply.is_complete() && reply.header("chasqui-blob") == to_hex(upload.hash)) return true;
    if (is_pending(reply)) continue;
    if (reply.is_complete() && reply.status < 500) return false;
    const bool is_timeout = reply.failure == curl::Failure::Timeout || reply.status == gateway_timeout;
    if (is_timeout && now() < silent_until) {
      on_waiting_();
    } else {
      retried_until = std::min(retried_until, now() + seconds(1) + std::min(time_for_bytes(size_bytes), patience_));
      if (now() > retried_until) return false;
    }
    std::this_thread::sleep_for(5 * poll_pause);
  }
  return false;
}

// From where the server stands. True: it has all of it, and so has a majority.
absl::StatusOr<bool> FileTransfer::go_on(Upload& upload, const Progress& progress) {
  if (!upload.direct_url.empty() || upload.needs_md5) return upload_directly(upload, progress);
  Call call{"HEAD", upload.location};
  if (const std::optional<std::uint64_t> offset = std::exchange(upload.offset, std::nullopt)) {
    call.method = "PATCH";
    call.fields = {"Content-Type: application/offset+octet-stream", absl::StrCat("Upload-Offset: ", *offset)};
    call.source = &upload.file;
    call.source_offset = *offset;
    call.source_bytes = upload.file.size_bytes();
    call.chunk_bytes = std::min(upload.chunk_bytes, call.source_bytes - *offset);
    call.progress = [&](std::uint64_t done, std::uint64_t of) {
      if (upload.sent.advances_to(done)) has_moved();
      if (progress) progress(done, of);
    };
  }
  const Reply reply = perform(call);
  if (const auto blob = reply.headers.find("chasqui-blob"); reply.is_complete() && blob != reply.headers.end()) {
    if (blob->second == to_hex(upload.hash)) return true;
    return absl::DataLossError(absl::StrCat(upload.file.path(), " changed during the upload: send it again"));
  }
  const std::uint64_t confirmed = reply.number("upload-offset");
  const bool has_advanced = call.source != nullptr && confirmed > call.source_offset;
  const bool is_success = reply.is_complete() && (reply.status == ok || reply.status == no_content);
  if (is_success && confirmed < upload.file.size_bytes() && (has_advanced || call.source == nullptr)) {
    upload.offset = confirmed;
    if (has_advanced) has_moved();
  } else if (absl::Status status = recover(upload, reply, call.chunk_bytes); !status.ok()) {
    return status;
  }
  return false;
}

absl::Status FileTransfer::recover(Upload& upload, const Reply& reply, std::uint64_t chunk_bytes) {
  if (reply.status == too_large && !reply.headers.contains("tus-resumable")) {  // from a proxy
    if (chunk_bytes <= chunk_bytes_min) {
      return absl::FailedPreconditionError(
          absl::StrCat("a proxy in front of ", servers_.current().url(), " rejects a request of ", chunk_bytes,
                       " bytes as too large: ask the operator to raise its body size limit"));
    }
    upload.chunk_bytes = std::max(chunk_bytes / 2, chunk_bytes_min);
    upload.sent = {};
    change_memory(upload.memory, [&](json::object& memory) {
      memory[chunk_size_key] = {{"bytes", upload.chunk_bytes}, {"day", current_day()}};
    });
    return absl::OkStatus();
  }
  if (!reply.is_complete() || reply.status != not_found) return wait_after(reply, reply.status == conflict);
  if (upload.restarts == upload_restarts_max) {
    return absl::FailedPreconditionError(
        "the server keeps losing the upload: if it is an older version behind a load balancer, ask the operator to "
        "upgrade it or to enable session affinity");
  }
  has_moved();
  failures_ = upload.restarts++;
  if (absl::Status status = wait_after(reply, true); !status.ok()) return status;
  upload.location.clear();
  return begin(upload);
}

absl::StatusOr<client::Attachment> FileTransfer::upload(const ConversationId& conversation, const OutgoingFile& file,
                                                        const std::string& memory, const Progress& progress) {
  absl::StatusOr<std::string> hash = hash_of(file, is_stopped_);
  if (!hash.ok()) return hash.status();
  const std::string key = key_of(conversation, *hash);
  const json::object remembered = read_memory(memory);
  Upload upload{conversation, file, memory, key, string_at(remembered, key.c_str()), *hash};
  if (const json::object* size = object_at(remembered, chunk_size_key);
      size && number_at(*size, "day") == current_day()) {
    upload.chunk_bytes = std::clamp<std::uint64_t>(number_at(*size, "bytes"), chunk_bytes_min, chunk_bytes_max);
  }
  if (progress) progress(0, file.size_bytes());
  has_moved();
  if (absl::Status status = begin(upload); !status.ok()) return status;
  for (absl::StatusOr<bool> is_there = false; !*is_there;) {
    is_there = go_on(upload, progress);
    if (!is_there.ok()) return is_there.status();
  }
  client::Attachment sent = describe_file(file);
  sent.set_hash(*hash);
  return sent;
}

absl::Status FileTransfer::copy(const ConversationId& from, Seq seq, const client::Attachment& file,
                                const ConversationId& to) {
  has_moved();
  const std::string copied = absl::StrCat(from.hex(), "/", seq.value(), "/", to_hex(file.hash()));
  for (;;) {
    const Reply reply =
        perform({"POST",
                 "/v1/uploads",
                 {absl::StrCat("Upload-Metadata: conversation ", base64(to.hex()), ",copy ", base64(copied))}});
    if (reply.is_complete() && reply.status == no_content) return absl::OkStatus();
    if (absl::Status status = wait_after(reply); !status.ok()) return status;
  }
}

// ----------------------------------------------------------------------------------------------------------- download

bool FileTransfer::download_directly(const std::string& path, const client::Attachment& file, int target,
                                     std::uint64_t offset, const Progress& progress) {
  const std::string url = direct_url_in(perform({"POST", path + "?direct=1"}).body);
  if (url.empty()) return false;
  get_directly({url, servers_.current().ca_file}, offset, file.size_bytes(), target, [&](std::uint64_t received_bytes) {
    if (progress) progress(offset + received_bytes, file.size_bytes());
    return !is_stopped();
  });
  has_moved();
  tries_direct_ = std::cmp_greater(::lseek(target, 0, SEEK_END), offset);
  return tries_direct_;
}

absl::Status FileTransfer::download(const ConversationId& conversation, Seq seq, const client::Attachment& file,
                                    const std::string& path, const Progress& progress) {
  // Named after the content, so that a download resumes only its own partial file.
  const std::string part =
      absl::StrCat(path.substr(0, path.find_last_of('/') + 1), ".chasqui-", to_hex(file.hash()), ".part");
  const Descriptor target(::open(part.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (!target.is_open()) return errno_status("cannot write", part);
  if (::flock(target.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    return absl::AlreadyExistsError(absl::StrCat("another process is downloading ", path, ": wait for it to finish"));
  }
  const std::string from = absl::StrCat("/v1/files/", conversation.hex(), "/", seq.value(), "/", to_hex(file.hash()));
  has_moved();
  bool is_direct = tries_direct_;
  bool has_direct_bytes = false;
  for (;;) {
    const off_t have = ::lseek(target.get(), 0, SEEK_END);
    if (have < 0) return errno_status("cannot write", part);
    const auto offset = static_cast<std::uint64_t>(have);
    if (offset >= file.size_bytes()) break;
    is_direct = is_direct && download_directly(from, file, target.get(), offset, progress);
    has_direct_bytes = has_direct_bytes || is_direct;
    if (is_direct) continue;
    Call call{"GET", from, {absl::StrCat("Range: bytes=", offset, "-")}};
    call.source_offset = offset;
    call.source_bytes = file.size_bytes();
    call.target = target.get();
    call.target_path = part;
    call.progress = progress;
    const Reply reply = perform(call);
    if (!reply.written.ok()) return reply.written;
    if (reply.is_complete() && reply.status == range_beyond) break;
    const bool is_given = reply.is_complete() && (reply.status == ok || reply.status == partial_content);
    if (is_given && ::lseek(target.get(), 0, SEEK_END) > have) continue;
    if (absl::Status status = wait_after(reply, is_given); !status.ok()) return status;
  }
  const absl::StatusOr<OutgoingFile> whole = OutgoingFile::open(part, true);
  if (!whole.ok()) return whole.status();
  const absl::StatusOr<std::string> hash = hash_of(*whole);
  if (!hash.ok()) return hash.status();
  if (*hash != file.hash()) {
    ::unlink(part.c_str());
    if (has_direct_bytes) {  // a cache on the way may have altered them
      tries_direct_ = false;
      return download(conversation, seq, file, path, progress);
    }
    return absl::DataLossError("the download does not match the file's checksum: try again");
  }
  return ::fsync(target.get()) == 0 ? rename_without_replacing(part, path) : errno_status("cannot write", path);
}

// --------------------------------------------------------------------------------------------------------------------

client::Attachment describe_file(const OutgoingFile& file) {
  client::Attachment described;
  described.set_size_bytes(file.size_bytes());
  described.set_name(name_of(file.path()));
  described.set_type(file.info().type.empty() ? "application/octet-stream" : file.info().type);
  return described;
}

void forget_upload(const std::string& memory, const ConversationId& conversation, const std::string& hash) {
  change_memory(memory, [&](json::object& known) { known.erase(key_of(conversation, hash)); });
}

}  // namespace chasqui::cli
