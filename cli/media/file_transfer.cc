// Moves files to and from a server by HTTP, and goes on after an interruption.
//
// Over 400 lines because uploads, copies and downloads share how they call, wait and go on.
#include "cli/media/file_transfer.h"

#include <curl/curl.h>
#include <fcntl.h>
#include <unistd.h>

#include <sys/file.h>
#include <algorithm>
#include <boost/json.hpp>
#include <chrono>
#include <ctime>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/format/json_members.h"
#include "cli/format/outcome.h"
#include "cli/format/printable.h"
#include "cli/home/credentials.h"
#include "cli/home/file.h"
#include "cli/media/stall_detector.h"
#include "core/base/bounds.h"
#include "core/base/text.h"
#include "net/clock.h"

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

constexpr long range_beyond = 416;
constexpr std::size_t answer_bytes_max = 64 * 1'024;
constexpr std::uint64_t chunk_bytes_max = 32 << 20;
constexpr std::uint64_t chunk_bytes_min = 16 << 10;
constexpr char chunk_size_key[] = "chunk_size";  // in the memory file, after a proxy has rejected a larger size

constexpr unsigned upload_restarts_max = 5;

constexpr auto pause_max = std::chrono::seconds(8);
constexpr std::chrono::milliseconds stop_looked_at(50);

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
  Progress progress = nullptr;
  std::uint64_t chunk_bytes = 0;
};

struct FileTransfer::Reply {
  CURLcode failed = CURLE_OK;
  long status = 0;
  std::map<std::string, std::string> fields;  // by name in lower case
  std::string body;                           // as far as it is no file

  [[nodiscard]] std::uint64_t number(const char* name) const {
    std::uint64_t value = 0;
    const auto field = fields.find(name);
    if (field != fields.end()) (void)absl::SimpleAtoi(field->second, &value);
    return value;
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
};

namespace {

// What curl's functions need of one call.
struct Transport {
  CURL* handle = nullptr;
  const OutgoingFile* source = nullptr;
  std::uint64_t source_at = 0;
  std::uint64_t source_end = 0;

  int target = -1;
  std::map<std::string, std::string>* fields = nullptr;
  std::string* body = nullptr;
  const FileTransfer::Progress* progress = nullptr;
  const std::atomic<bool>* is_stopped = nullptr;
  std::uint64_t before = 0;  // bytes that were there already
  std::uint64_t of = 0;
  std::function<void()> has_moved;
  bool is_disk_full = false;
};

std::size_t read_source(char* to, std::size_t size, std::size_t count, void* context) {
  auto& transport = *static_cast<Transport*>(context);
  const std::size_t wanted = std::min<std::uint64_t>(size * count, transport.source_end - transport.source_at);
  if (wanted == 0) return 0;
  const absl::StatusOr<std::size_t> got = transport.source->read(transport.source_at, to, wanted);
  if (!got.ok()) return CURL_READFUNC_ABORT;
  transport.source_at += *got;
  return *got;
}

std::size_t take_field(char* from, std::size_t size, std::size_t count, void* context) {
  const std::string_view line(from, size * count);
  const std::size_t colon = line.find(':');
  if (colon != std::string_view::npos) {
    (*static_cast<Transport*>(context)->fields)[absl::AsciiStrToLower(text(line.substr(0, colon)))] =
        std::string(absl::StripAsciiWhitespace(text(line.substr(colon + 1))));
  }
  return size * count;
}

std::size_t take_body(char* from, std::size_t size, std::size_t count, void* context) {
  auto& transport = *static_cast<Transport*>(context);
  const std::string_view bytes(from, size * count);
  long status = 0;
  curl_easy_getinfo(transport.handle, CURLINFO_RESPONSE_CODE, &status);
  if (transport.target < 0 || (status != ok && status != partial_content)) {
    transport.body->append(bytes.substr(0, answer_bytes_max - std::min(answer_bytes_max, transport.body->size())));
    return bytes.size();
  }
  transport.has_moved();

  transport.is_disk_full = !write_all(transport.target, bytes, "").ok();
  return transport.is_disk_full ? 0 : bytes.size();
}

int look_at_progress(void* context, curl_off_t /*down_of*/, curl_off_t down, curl_off_t /*up_of*/, curl_off_t up) {
  auto& transport = *static_cast<Transport*>(context);
  const auto moved = static_cast<std::uint64_t>(transport.source != nullptr ? up : down);
  if (transport.is_stopped != nullptr && *transport.is_stopped) return 1;
  if (*transport.progress && transport.of > 0) {
    (*transport.progress)(std::min(transport.before + moved, transport.of), transport.of);
  }
  return 0;
}

}  // namespace

FileTransfer::FileTransfer(net::ServerList servers, const client::Credentials& me, Duration patience,
                           const std::atomic<bool>* is_stopped)
    : servers_(std::move(servers)), token_(bearer_token(me)), patience_(patience), is_stopped_(is_stopped) {
  curl_global_init(CURL_GLOBAL_DEFAULT);
}

MonoTime FileTransfer::now() {
  return mono_now();
}

FileTransfer::Reply FileTransfer::perform(const Call& call) {
  Reply reply;
  const std::unique_ptr<CURL, void (*)(CURL*)> handle(curl_easy_init(), &curl_easy_cleanup);
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> fields(nullptr, &curl_slist_free_all);
  const auto add = [&fields](const std::string& field) {
    curl_slist* all = curl_slist_append(fields.get(), field.c_str());
    (void)fields.release();
    fields.reset(all);
  };
  add("Authorization: Bearer " + token_);
  add("Tus-Resumable: 1.0.0");
  add("Expect:");  // the body follows at once
  for (const std::string& field : call.fields) add(field);

  const net::Endpoint& server = servers_.current();
  Transport transport;
  transport.handle = handle.get();
  transport.source = call.source;
  transport.source_at = call.source_offset;
  transport.source_end = call.source_offset + call.chunk_bytes;

  transport.target = call.target;
  transport.fields = &reply.fields;
  transport.body = &reply.body;
  transport.progress = &call.progress;
  transport.before = call.source_offset;
  transport.of = call.source_bytes;
  transport.is_stopped = is_stopped_;
  transport.has_moved = [this] { has_moved(); };
  CURL* curl = handle.get();
  const long patience_s = static_cast<long>(patience_.ns / 1'000'000'000);
  curl_easy_setopt(curl, CURLOPT_URL, (server.url() + call.path).c_str());
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, fields.get());
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, std::clamp(patience_s, 1L, 10L));
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, stall_timeout_s(patience_s, failures_ > 0));
  if (!server.ca_file.empty()) curl_easy_setopt(curl, CURLOPT_CAINFO, server.ca_file.c_str());
  curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, take_field);
  curl_easy_setopt(curl, CURLOPT_HEADERDATA, &transport);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_body);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &transport);
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, look_at_progress);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &transport);
  if (call.source != nullptr) {
    curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(curl, CURLOPT_READFUNCTION, read_source);
    curl_easy_setopt(curl, CURLOPT_READDATA, &transport);
    curl_easy_setopt(curl, CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(call.chunk_bytes));
  } else if (std::string_view(call.method) == "POST") {
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, "");
  } else if (std::string_view(call.method) == "HEAD") {
    curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
  }
  if (std::string_view(call.method) != "HEAD") curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, call.method);
  reply.failed = curl_easy_perform(curl);
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &reply.status);
  if (transport.is_disk_full) reply.body = "disk";
  return reply;
}

absl::Status FileTransfer::wait_after(const Reply& reply, bool is_recoverable) {
  if (is_stopped_ != nullptr && *is_stopped_) return absl::CancelledError("stopped");
  std::string why = absl::StrCat("cannot reach ", servers_.current().url(), ": ", curl_easy_strerror(reply.failed));
  bool is_answer = reply.failed == CURLE_OK && reply.status != 0;
  if (is_answer) {
    boost::system::error_code error;
    const json::value parsed = json::parse(reply.body, error);
    const json::object problem = !error && parsed.is_object() ? parsed.get_object() : json::object();
    const std::string code = string_at(problem, "code");
    why = problem.contains("detail") ? string_at(problem, "detail")
                                     : absl::StrCat("the server responded with HTTP ", reply.status,
                                                    reply.status < 500 ? ": it may be an older version" : "");
    is_answer = problem.contains("detail") || reply.fields.contains("tus-resumable") ||
                reply.status < 500;  // otherwise a proxy cannot reach the server
    if (!is_answer)
      why = absl::StrCat("cannot reach ", servers_.current().url(), ": its proxy responded with HTTP ", reply.status);
    const bool may_pass =
        is_recoverable || reply.status == request_timeout || reply.status == 429 || reply.status >= 500;
    if (!may_pass) return {code.empty() ? absl::StatusCode::kUnimplemented : code_from_name(code), why};
  }
  const auto retry_after = std::chrono::seconds(reply.number("retry-after"));
  const auto pause = std::max<std::chrono::milliseconds>(
      std::min<std::chrono::milliseconds>(std::chrono::milliseconds(250 << std::min(failures_, 6U)), pause_max),
      retry_after);
  ++failures_;
  const MonoTime then = now() + milliseconds(pause.count());
  if (then - moved_at_ > patience_) {
    return {is_answer ? absl::StatusCode::kResourceExhausted : absl::StatusCode::kUnavailable, why};
  }
  for (auto waited = std::chrono::milliseconds(0); waited < pause; waited += stop_looked_at) {
    if (is_stopped_ != nullptr && *is_stopped_) return absl::CancelledError("stopped");
    std::this_thread::sleep_for(std::min(pause - waited, stop_looked_at));
  }
  if (!is_answer && servers_.size() > 1) servers_.next();
  return absl::OkStatus();
}

// ------------------------------------------------------------------------------------------------------------- upload

absl::Status FileTransfer::begin(Upload& upload) {
  if (!upload.location.empty()) return absl::OkStatus();
  while (upload.location.empty()) {
    const Reply reply = perform({"POST",
                                 "/v1/uploads",
                                 {absl::StrCat("Upload-Length: ", upload.file.size_bytes()),
                                  absl::StrCat("Upload-Metadata: conversation ", base64(upload.conversation.hex()))}});
    const auto location = reply.fields.find("location");
    if (reply.status == created && location != reply.fields.end()) {
      upload.location = location->second;
      upload.offset = 0;
      has_moved();
    } else if (absl::Status status = wait_after(reply); !status.ok()) {
      return status;
    }
  }
  change_memory(upload.memory, [&](json::object& memory) { memory[upload.key] = upload.location; });
  return absl::OkStatus();
}

// From where the server stands. True: it has all of it, and so has a majority.
absl::StatusOr<bool> FileTransfer::go_on(Upload& upload, const Progress& progress) {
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
  if (const auto blob = reply.fields.find("chasqui-blob"); reply.failed == CURLE_OK && blob != reply.fields.end()) {
    if (blob->second == to_hex(upload.hash)) return true;
    return absl::DataLossError(absl::StrCat(upload.file.path(), " changed during the upload: send it again"));
  }
  const std::uint64_t confirmed = reply.number("upload-offset");
  const bool has_advanced = call.source != nullptr && confirmed > call.source_offset;
  const bool is_success = reply.failed == CURLE_OK && (reply.status == ok || reply.status == no_content);
  if (is_success && confirmed < upload.file.size_bytes() && (has_advanced || call.source == nullptr)) {
    upload.offset = confirmed;
    if (has_advanced) has_moved();
  } else if (absl::Status status = recover(upload, reply, call.chunk_bytes); !status.ok()) {
    return status;
  }
  return false;
}

absl::Status FileTransfer::recover(Upload& upload, const Reply& reply, std::uint64_t chunk_bytes) {
  if (reply.status == too_large && !reply.fields.contains("tus-resumable")) {  // from a proxy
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
  if (reply.failed != CURLE_OK || reply.status != not_found) return wait_after(reply, reply.status == conflict);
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
    if (reply.failed == CURLE_OK && reply.status == no_content) return absl::OkStatus();
    if (absl::Status status = wait_after(reply); !status.ok()) return status;
  }
}

// ----------------------------------------------------------------------------------------------------------- download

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
  for (;;) {
    const off_t have = ::lseek(target.get(), 0, SEEK_END);
    if (have < 0) return errno_status("cannot write", part);
    const auto offset = static_cast<std::uint64_t>(have);
    if (offset >= file.size_bytes()) break;
    Call call{"GET", from, {absl::StrCat("Range: bytes=", offset, "-")}};
    call.source_offset = offset;
    call.source_bytes = file.size_bytes();
    call.target = target.get();
    call.progress = progress;
    const Reply reply = perform(call);
    if (reply.body == "disk") return errno_status("cannot write", part);
    if (reply.failed == CURLE_OK && reply.status == range_beyond) break;
    const bool is_given = reply.failed == CURLE_OK && (reply.status == ok || reply.status == partial_content);
    if (is_given && ::lseek(target.get(), 0, SEEK_END) > have) continue;
    if (absl::Status status = wait_after(reply, is_given); !status.ok()) return status;
  }
  const absl::StatusOr<OutgoingFile> whole = OutgoingFile::open(part, true);
  if (!whole.ok()) return whole.status();
  const absl::StatusOr<std::string> hash = hash_of(*whole);
  if (!hash.ok()) return hash.status();
  if (*hash != file.hash()) {
    ::unlink(part.c_str());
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
