// One thread, one io_context, one node: the only maker of Inputs, and the one that carries out every Output.
//
// A turn: wait until something is ready, take what is ready with it, step the node over it, hand the log what it
// appended (as one group), start the reads (one snapshot for all), write what sessions are told (one message each).
// What happens on other threads (log, reads, passwords, disk) comes back by post. Idle, it sleeps: the one timer is
// armed for the node's next deadline.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/json.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "absl/status/status.h"
#include "core/node.h"
#include "net/clock.h"
#include "net/http/server.h"
#include "proto/peer.pb.h"
#include "runtime/admin/admin.h"
#include "runtime/admin/why.h"
#include "runtime/api/file_requests.h"
#include "runtime/auth/password.h"
#include "runtime/base/worker.h"
#include "runtime/config/config.h"
#include "runtime/json_api/api_server.h"
#include "runtime/json_api/request_body.h"
#include "runtime/maintenance/store_maintenance.h"
#include "runtime/media/blob_puller.h"
#include "runtime/reactor/load_meter.h"
#include "runtime/reactor/log_thread.h"
#include "runtime/reactor/pressure.h"
#include "runtime/reactor/read_pool.h"
#include "runtime/reactor/stream_files.h"
#include "runtime/reactor/withdrawal.h"
#include "runtime/telemetry/flood_meter.h"
#include "runtime/telemetry/note_log.h"
#include "storage/node_store.h"

namespace chasqui {

class PeerExchange;

// Which of its process's nodes a reactor drives.
struct NodeSeat {
  std::size_t place = 0;
  NodeId node{1};
  std::vector<Member> members;  // as NodeConfig has them
  std::string cluster_map;      // as the process has kept it
  bool is_new_store = false;
  std::shared_ptr<DescriptorBudget> descriptors;   // shared by all reactors
  std::vector<std::string> region_names = {};      // as NodeConfig has them
  std::shared_ptr<meta::MapCache> maps = nullptr;  // shared by all reactors
};

// What the reactors of a process have in common (process_nodes.h). From the first one's thread, but where it says any.
class ReactorOwner {
 public:
  virtual void on_node_ready(std::size_t place) = 0;  // once; any thread
  virtual void on_node_done(std::size_t place) = 0;   // once; any thread
  // True: of the store, and it is durable. That node's thread.
  [[nodiscard]] virtual bool refuse_older(std::size_t place, const RefuseOlder& refuse) = 0;
  // Answered to all nodes of the process, once it is kept. Any thread.
  virtual void keep_cluster_map(std::size_t place, KeepClusterMap keep) = 0;
  virtual void compare_files(std::size_t place, CompareBlobs compare) = 0;  // any thread
  virtual void on_archive_wanted(ShardId shard) = 0;                        // any thread
  // Reads all attachments, and returns how many are damaged or missing. Any thread.
  [[nodiscard]] virtual AttachmentCheck check_attachments(IoThrottle& throttle) = 0;
  // Verifies the files that identify this process in its cluster, and rewrites or logs damaged ones. Returns false if
  // one remains damaged.
  [[nodiscard]] virtual bool check_identity_files() = 0;
  [[nodiscard]] virtual bool are_all_done() const = 0;      // any thread
  [[nodiscard]] virtual bool are_all_ready() const = 0;     // any thread
  [[nodiscard]] virtual Withdrawal withdrawal() const = 0;  // any thread
  virtual void on_disk_hung(bool is_hung) = 0;              // at each change for one core node; any thread
  virtual void on_signal_stop() = 0;
  virtual void on_reload() = 0;
  // Any thread, and so is `done`. See ExternalWork.
  virtual void on_external_work(const std::string& request, std::function<void(std::string)> done) = 0;
  virtual void on_why(Why why, std::function<void(std::string)> done) = 0;
  // Serves a request of the admin socket for a cluster operation (api::is_cluster_operation).
  virtual void on_cluster_operation(const ApiCall& call, const std::function<void(const ApiAnswer&)>& done) = 0;

 protected:
  ~ReactorOwner() = default;
};

class Reactor final : public ServerOwner, public AdminOwner {
 public:
  // `store`, `files` and `owner` outlive it. `tls`: none for plain text. `failed`: must end the process; from any
  // thread.
  Reactor(const Config& config, NodeSeat seat, storage::NodeStore& store, FileStore& files,
          std::shared_ptr<TlsContext> tls, ReactorOwner& owner, std::function<void(const absl::Status&)> failed);
  ~Reactor();

  // Where frames to peers go; none: there are no peers.
  void set_exchange(PeerExchange* exchange) { exchange_ = exchange; }
  // `all`: the reactors of the process in order, including this one. See reactor_forwarding.cc. Call it before run().
  void set_siblings(std::vector<Reactor*> all, bool shares_limits) {
    siblings_ = std::move(all);
    shares_limits_ = shares_limits;
  }
  // Binds; `is_shared`: other reactors of this process have the same port. The admin socket is the first one's.
  [[nodiscard]] absl::Status listen(const Endpoint& endpoint, bool is_shared);
  [[nodiscard]] absl::Status listen_admin();
  [[nodiscard]] Endpoint endpoint() const { return server_.endpoint(); }
  // Serves until stop(), and returns when all is written.
  void run();

  [[nodiscard]] boost::asio::io_context& io() { return io_; }
  void wake();                     // has it take a turn; any thread
  void want(BlobWanted wanted);    // any thread
  void tell(ClusterMapKept kept);  // these three likewise
  void tell(BlobsHere here);
  void tell(BlobsMoved moved);
  void tell(ArchiveProgress progress) { post(std::move(progress)); }

  // On its own thread.
  void stop();
  void set_tls(std::shared_ptr<TlsContext> tls) { server_.set_tls(std::move(tls)); }
  [[nodiscard]] boost::json::object stats();
  [[nodiscard]] NodeId node_id() const { return seat_.node; }
  [[nodiscard]] std::map<CellId, CellWork> cell_work() const { return node_.cell_work(); }
  [[nodiscard]] NodePerformance performance() const { return node_.performance(); }
  [[nodiscard]] ShardStanding standing(ShardId shard) const { return node_.standing(shard); }
  [[nodiscard]] NodeWatch watch() const { return node_.watch(now()); }
  [[nodiscard]] VerificationStatus verification() const { return node_.verification(); }
  [[nodiscard]] std::vector<ReplicaPosition> replica_positions() const { return node_.replica_positions(now()); }
  [[nodiscard]] bool is_disk_low() const { return pressure_.disk != Pressure::Disk::Ok; }
  [[nodiscard]] const FloodMeter& flood_meter() const { return flood_meter_; }
  [[nodiscard]] boost::json::object request_stats() const;
  void step_now(Input input);                // instead of in the next turn, so that its effect can be read immediately
  void write_rows() { node_.write_rows(); }  // before the store is read directly
  void replace_stores(std::vector<NodeStore> stores, std::function<void(const MapAnswer&)> done);
  void raise_level(bool is_trial, std::function<void(const MapAnswer&)> done);
  void change_map(const peer::MapWish& wish, std::function<void(const MapAnswer&)> done);
  void inspect(ShardId shard, const peer::ApiQuery& query, std::function<void(const InspectAnswer&)> done);
  [[nodiscard]] std::optional<std::string> stored_row(const std::string& key) const { return store_.store().get(key); }

 private:
  // ServerOwner and AdminOwner: from handlers, so they only take notes.
  void on_session_opened(SessionId session, const Address& address) override;
  void on_session_frame(SessionId session, std::string bytes) override;
  void on_session_writable(SessionId session, std::uint64_t bytes) override;
  void on_session_closed(SessionId session) override;
  void on_call_abandoned(CallId call) override;
  void on_api_request(CallId call, ApiRequest request) override;
  std::optional<HttpResponse> timeout_response(CallId call) override;
  void on_operator_request(ApiRequest request, std::function<void(std::string)> done) override;
  void on_exchange(CallId call, ExchangeRequest request) override;
  void on_exchange_bytes(CallId call, std::string bytes) override {
    pressure_watch_.wrote(0);  // to the log, but files fill the disk too
    file_requests_.take_bytes(call, std::move(bytes));
  }
  void on_exchange_written(CallId call) override { file_requests_.written(call); }
  [[nodiscard]] BucketDiagnostics bucket_diagnostics() override { return file_requests_.bucket_diagnostics(); }
  std::vector<std::string> why_not_ready() override;
  std::vector<std::string> why_node_not_ready() override;
  void on_limit_reached(LimitId limit) override { notes_.take(limit_reached(limit), mono_now()); }
  void on_proxy_mismatch(ProxyMismatch mismatch, const Address& peer) override;

  std::string why_elsewhere() override;
  void on_net_event(std::string what) override;
  void on_descriptors_exhausted(std::uint64_t connections_max) override;
  CallId new_admin_call() override { return server_.new_call(); }
  void on_provision(CallId call, ProvisionCall body) override;
  void on_why(Why why, std::function<void(std::string)> done) override {
    owner_.on_why(std::move(why), std::move(done));
  }
  void submit_operator_call(ApiCall call);

  // reactor_forwarding.cc
  Server* server_for(std::string_view first_message) override;
  void on_session_moved_in(SessionId session, const Address& address) override;
  void submit_call(ApiCall call);   // to the core node that keeps the call's limits
  void enqueue_call(ApiCall call);  // to this core node
  void abandon_forwarded(CallId call);
  // Returns true, and consumes `output`, if it is the response to a call from another reactor.
  [[nodiscard]] bool return_forwarded(Output& output);

  void add_watch(boost::json::object& stats);
  void take_events();
  void turn();
  void carry_out(Now now);
  void take(const Note& note, Now now);
  void hand_over_appends();
  void hand_over_reads();
  void hand_over_peer_sends();
  void arm_deadline();

  // From other threads: as an input, on the reactor's.
  void post(Input input);
  void on_synced(AppendId id);

  void close_unserved_sessions(MonoTime time);
  void wait_for_signal();
  void on_signal(int number);
  void watch_log();  // for a disk that hangs
  void set_disk_hung(bool is_hung);

  const Config config_;
  const NodeSeat seat_;
  storage::NodeStore& store_;
  ReactorOwner& owner_;
  PeerExchange* exchange_ = nullptr;
  std::function<void(const absl::Status&)> failed_;
  boost::asio::io_context io_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{io_.get_executor()};
  boost::asio::signal_set signals_{io_};
  Timer deadline_timer_{io_.get_executor()};
  MonoTime deadline_armed_ = MonoTime::never();
  Timer stop_timer_{io_.get_executor()};
  Timer log_timer_{io_.get_executor()};
  bool log_watched_ = false;
  StuckWrite stuck_write_;
  bool is_disk_hung_ = false;
  MonoTime next_closing_;  // of the sessions, during a withdrawal
  LoadMeter load_;
  bool is_due_ = false;  // the node has work left from the last turn

  Node node_;
  Server server_;
  AdminSocket admin_;
  ApiServer api_{config_};
  NoteLog notes_;
  FloodMeter flood_meter_;
  std::map<CallId, std::shared_ptr<RequestBody>> passwords_;  // the calls of this node that have a password
  std::unordered_map<std::uint64_t, std::function<void(const MapAnswer&)>> map_calls_;  // by call
  std::map<CallId, std::function<void(const InspectAnswer&)>> inspections_;
  std::vector<Reactor*> siblings_{this};
  bool shares_limits_ = false;
  std::map<CallId, std::pair<Reactor*, CallId>> forwarded_;  // calls from siblings, with their origin and ID there
  std::vector<Input> inputs_;
  Outputs outputs_;
  std::vector<LogAppend> appends_;
  std::vector<Read> reads_;
  std::vector<PeerSend> peer_sends_;
  Pressure pressure_;
  std::uint64_t steps_ = 0;
  std::uint64_t log_entries_ = 0;  // appended since the start, as a leader or a follower
  std::uint64_t log_payload_bytes_ = 0;
  std::uint64_t peer_received_bytes_ = 0;
  MonoTime started_;
  bool is_ready_ = false;
  bool is_stopping_ = false;
  bool is_drained_ = false;
  bool is_done_ = false;

  std::atomic<std::uint64_t> synced_{0};  // the highest append that is durable
  std::atomic<bool> synced_posted_{false};

  // Last: their threads must be gone before what they post to.
  ReadPool read_pool_;
  StreamFiles stream_files_;
  BlobPuller blob_puller_;
  FileRequests file_requests_;
  PasswordPool passwords_pool_;
  LogThread log_thread_;
  PressureWatch pressure_watch_;
  StoreMaintenance maintenance_;
  Worker format_writer_{1, 64};  // a disk that hangs must not keep this thread from noticing it
};

}  // namespace chasqui
