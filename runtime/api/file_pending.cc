// Requests that wait for work on a whole file (docs/reference/protocol.md, Slow work on a file).
#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "net/transfer_time.h"
#include "runtime/api/file_requests.h"
#include "runtime/api/file_syntax.h"

namespace chasqui {
namespace {

constexpr Duration poll_answered_after = seconds(5);

}  // namespace

void FileRequests::allow_time(CallId call, Duration time) {
  Exchange& exchange = at(call);
  if (time <= poll_answered_after || exchange.allowed) return;
  exchange.allowed = time;
  server_.hold(call, time);
  if (!metadata_of(exchange.request.field("upload-metadata")).contains("poll")) return;
  const auto timer = std::make_shared<boost::asio::steady_timer>(io_, std::chrono::nanoseconds(poll_answered_after.ns));
  timer->async_wait([this, call, timer](boost::system::error_code cancelled) {
    if (!cancelled && exchanges_.contains(call.value()) && at(call).allowed) answer_pending(call);
  });
}

void FileRequests::answer_pending(CallId call) {
  HttpResponse response = problem(unavailable, "the server is still copying this file: try again", 1'000);
  response.fields.emplace_back("Tus-Resumable", tus_version);
  response.fields.emplace_back("Chasqui-Pending-Ms", absl::StrCat(at(call).allowed->ns / 1'000'000));
  answer(call, std::move(response));
}

// A file that does not arrive at all gets no extra time, however large it is.
void FileRequests::await_arrival(CallId call, const std::string& hash, const FileAnswer& granted,
                                 std::function<void()> again) {
  puller_.want({hash, granted.size_bytes, granted.at});
  on_disk(
      call, [this, hash] { return files_.is_arriving(hash); },
      [this, call, time = time_for_bytes(granted.size_bytes), again = std::move(again)](bool is_arriving) {
        if (is_arriving) {
          allow_time(call, time);
        } else if (files_.health != nullptr && files_.health->is_suspect(Dependency::Attachments)) {
          const char* const why = "this node cannot write the file to its disk: try another server";
          return refuse(call, {call, unavailable, why, 2'000, 0, {}});
        }
        if (again_later(call, again)) return;
        if (at(call).allowed) return answer_pending(call);
        const char* const why =
            "the file is still being copied to this node, from another node or from an object store that may be down: "
            "try again";
        refuse(call, {call, unavailable, why, 2'000, 0, {}});
      });
}

}  // namespace chasqui
