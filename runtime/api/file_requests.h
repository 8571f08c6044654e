// Files over HTTP: uploads by tus 1.0 (https://tus.io/protocols/resumable-upload), downloads with ranges.
//
//   POST   /v1/uploads                        a new upload, or a copy of a file  (docs/reference/protocol.md, Files)
//   HEAD   /v1/uploads/ID                     how far it is
//   PATCH  /v1/uploads/ID                     goes on with it
//   POST   /v1/uploads/ID                     completes it with what the client has put into the object store
//   DELETE /v1/uploads/ID                     gives it up
//   GET    /v1/files/CONVERSATION/SEQ/HASH    what that message names
//   POST   /v1/files/CONVERSATION/SEQ/HASH    a link to it (file_links.h)
//
// Who may is the node's matter (core/node/messaging/files.h), asked at each request; here bytes go between sockets and
// the disk. On the reactor's thread but for the disk.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/json/object.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/io.h"
#include "net/http/server.h"
#include "runtime/api/upload_relay.h"
#include "runtime/base/worker.h"
#include "runtime/media/blob_puller.h"
#include "runtime/media/file_pieces.h"
#include "runtime/media/file_store.h"

namespace chasqui {

class FileRequests {
 public:
  struct Cluster {
    NodeId node;
    std::function<bool(NodeId)> is_peer;
    std::function<void(PeerSend)> send;
    std::uint64_t exchange_idle_ms = 0;
    ShardCount shards = {};
  };

  // `ask`: the node, which answers by answered().
  FileRequests(boost::asio::io_context& io, Server& server, FileStore& files, BlobPuller& puller,
               std::function<void(FileCall)> ask, Cluster cluster);
  void stop() { disk_.stop(); }

  void begin(CallId call, ExchangeRequest request);
  void take_bytes(CallId call, std::string bytes);
  void written(CallId call);
  void abandoned(CallId call) {
    relay_.cancel(call);
    exchanges_.erase(call.value());
  }
  void take_relay_frame(const BlobFrame& frame);
  void answered(const FileAnswer& answer);
  [[nodiscard]] BucketDiagnostics bucket_diagnostics() const;

 private:
  struct Exchange {
    ExchangeRequest request;
    std::string method;
    DeviceProof proof;
    std::function<void(const FileAnswer&)> on_answer;
    std::function<void(std::string)> on_bytes;
    std::function<void()> on_written;
    MonoTime begun;
    std::optional<Duration> allowed;  // see allow_time()
    bool has_asked = false;           // the node has seen this request, and has counted it if necessary
  };
  static constexpr std::uint32_t unavailable = 14;  // client::UNAVAILABLE
  static constexpr const char* tus_version = "1.0.0";

  struct Patch;
  struct Download;
  using Fields = std::vector<std::pair<std::string, std::string>>;

  // `then` is called if somebody still waits; the job is done in any case.
  template <class Job, class Then>
  void on_disk(CallId call, Job job, Then then);
  template <class Job, class Then>
  [[nodiscard]] std::function<void()> result_of(CallId call, Job job, Then then);
  void ask(CallId call, decltype(FileCall::body) body, std::function<void(const FileAnswer&)> then);
  void answer(CallId call, HttpResponse response);
  void count_and_answer(CallId call, HttpResponse response);
  void refuse(CallId call, const FileAnswer& why);
  void refuse(CallId call, unsigned status, std::string_view why);
  void refuse_full(CallId call);  // the disk
  // After a pause, if nobody has given up until then; false: it has taken too long.
  [[nodiscard]] bool again_later(CallId call, std::function<void()> again);
  [[nodiscard]] Exchange& at(CallId call) { return exchanges_.at(call.value()); }

  // file_pending.cc
  // The request waits for work that may take `time`, and that continues without it. A client that polls is soon told
  // so.
  void allow_time(CallId call, Duration time);
  void answer_pending(CallId call);
  // Fetches a file that this node lacks, and calls `again` after a pause, unless the request has waited for too long.
  void await_arrival(CallId call, const std::string& hash, const FileAnswer& granted, std::function<void()> again);

  // file_relay.cc
  [[nodiscard]] SendRelayFrame relay_sender();
  [[nodiscard]] UploadRelay make_relay();
  [[nodiscard]] RelayedUploads make_relayed();
  [[nodiscard]] bool relay_to_holder(CallId call, const std::string& id);  // false if no peer can have the upload
  void begin_relayed(CallId call, const peer::UploadRelay::Request& request);
  void tick_relays();

  void discard_probe(CallId call);

  void begin_upload_request(CallId call, std::string_view id);
  void create(CallId call);
  void copy(CallId call, const DownloadCall& from, const ConversationId& to);
  void copy_here(CallId call, const DownloadCall& from, const ConversationId& to, const FileAnswer& granted);
  using OnUpload = std::function<void(const storage::UploadAbout&, const FileAnswer& granted)>;
  void with_upload(CallId call, const std::string& id, OnUpload then);
  void say_offset(CallId call, const std::string& id, const storage::UploadAbout& about);
  void patch(CallId call, const std::string& id, const storage::UploadAbout& about);
  void patch_bytes(CallId call, const std::shared_ptr<Patch>& patch);
  void end_patch(CallId call, const std::shared_ptr<Patch>& patch);
  void finish(CallId call, const std::string& id, const storage::UploadAbout& about);
  void keep(CallId call, const storage::UploadAbout& about, const std::string& direct_id = {});

  // file_direct.cc
  [[nodiscard]] static boost::json::object describe_direct_url(std::string url);
  [[nodiscard]] DirectFile direct_file(const DownloadCall& file, const FileAnswer& granted) const;
  void sign_checksum(CallId call, const std::string& id, const storage::UploadAbout& about, const FileAnswer& granted);
  void finish_direct(CallId call, const std::string& id, const storage::UploadAbout& about, const FileAnswer& granted);
  void copy_direct(CallId call, const DirectFile& source, const ConversationId& to);
  void adopt(CallId call, const ConversationId& conversation, DirectObjects::Adoption adoption,
             const FileAnswer& granted);
  [[nodiscard]] std::optional<MovedFile> moved_file(const DownloadCall& file, const FileAnswer& granted) const;
  using OpenObject = std::function<absl::StatusOr<std::shared_ptr<const storage::BlobReader>>()>;
  void open_object(CallId call, const std::string& hash, OpenObject open);  // `open` may wait for the network.

  // What the path names, if who asks may have it.
  using OnFile = std::function<void(const DownloadCall&, const FileAnswer& granted)>;
  void with_file(CallId call, std::string_view path, OnFile then);
  void download(CallId call, std::string_view path);
  void follow_link(CallId call, std::string_view path);
  void give_link(CallId call, std::string_view path);
  void open(CallId call, const DownloadCall& file, const FileAnswer& granted);
  void serve(CallId call, const std::string& hash, std::shared_ptr<const storage::BlobReader> reader);
  template <class Job, class Then>
  void where_it_is(CallId call, const Download& download, Job job, Then then);
  void refuse_moved(CallId call, const absl::Status& why);
  void read_ahead(CallId call, const std::shared_ptr<Download>& download);
  void give(CallId call, const std::shared_ptr<Download>& download);

  boost::asio::io_context& io_;
  Server& server_;
  FileStore& files_;
  BlobPuller& puller_;
  std::function<void(FileCall)> ask_;
  std::unordered_map<std::uint64_t, Exchange> exchanges_;  // by call
  Cluster cluster_;
  UploadRelay relay_ = make_relay();
  RelayedUploads relayed_ = make_relayed();
  boost::asio::steady_timer relay_timer_{io_};
  bool is_relay_timer_armed_ = false;
  CallId probe_;  // the last request to /v1/uploads/probe

  FilePieces pieces_;
  Worker disk_;
};

template <class Job, class Then>
std::function<void()> FileRequests::result_of(CallId call, Job job, Then then) {
  return [this, call, job = std::move(job), then = std::move(then)]() mutable {
    boost::asio::post(io_, [this, call, then = std::move(then), result = job()]() mutable {
      if (exchanges_.contains(call.value())) then(std::move(result));
    });
  };
}

template <class Job, class Then>
void FileRequests::on_disk(CallId call, Job job, Then then) {
  const bool taken = disk_.submit(result_of(call, std::move(job), std::move(then)));
  if (!taken) refuse(call, {call, unavailable, "the server's disk is overloaded: try again later", 1'000, 0, {}});
}

}  // namespace chasqui
