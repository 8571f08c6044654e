#include "runtime/reactor/reactor.h"

#include <sodium.h>

#include <boost/asio/post.hpp>
#include <csignal>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/text.h"
#include "net/admin_client.h"
#include "net/build_version.h"
#include "net/clock.h"
#include "runtime/base/logging.h"
#include "runtime/cluster/peer_exchange.h"
#include "runtime/config/object_config.h"
#include "runtime/json_api/integrations.h"
#include "runtime/media/file_rows.h"
#include "storage/quarantine.h"

namespace chasqui {

namespace asio = boost::asio;
using logging::Level;

namespace {

std::string server_name() {
  return std::string("chasqui/") + build_version();
}

template <class... Functions>
struct Visitor : Functions... {
  using Functions::operator()...;
};

Seed new_seed() {
  Seed seed{};
  randombytes_buf(seed.data(), seed.size());
  return seed;
}

NodeConfig node_config(const Config& config, const NodeSeat& seat, storage::NodeStore& store) {
  NodeConfig node;
  node.node = seat.node;
  node.members = seat.members;
  node.region_names = seat.region_names;
  node.cluster_map = seat.cluster_map;
  node.maps = seat.maps;
  node.shards = store.format().shards;
  node.cluster = store.format().cluster;
  node.version = server_name();
  node.limits = config.limits;
  node.confirms_upgrades = config.confirms_upgrades;
  node.clock = saved_clock(store);
  node.repairs = config.auto_repair;
  node.is_new_store = seat.is_new_store;
  node.disk_bytes = store.disk().disk_bytes();
  node.accounts = account_policy(config);
  node.is_archived = !config.backup_destination.empty();
  if (node.is_archived) node.data = DataState::Checking;

  if (storage::quarantined_store(store.directory())) node.rebuilt_store = store.format().store;
  return node;
}

// Until the state is flushed a kill -9 has each entry applied again, small ones as well: 64 MiB are 60,000 of these.
constexpr std::uint64_t replay_bytes = 1'024;

}  // namespace

Reactor::Reactor(const Config& config, NodeSeat seat, storage::NodeStore& store, FileStore& files,
                 std::shared_ptr<TlsContext> tls, ReactorOwner& owner, std::function<void(const absl::Status&)> failed)
    : config_(config),
      seat_(std::move(seat)),
      store_(store),
      owner_(owner),
      failed_(std::move(failed)),
      node_(node_config(config, seat_, store), store.store(), store.take_log(), new_seed()),
      server_(io_,
              ServerConfig{config.limits, config.http_origins, server_name(), std::move(tls), true,
                           config.http_web ? embedded_web_files() : std::span<const WebFile>(), config.http_public,
                           TrustedProxies::parse(config.trusted_proxies).value(), config.proxy_protocol, true,
                           seat_.descriptors, direct_address(config).value_or(S3Address()).origin},
              *this),
      admin_(io_, *this),
      started_(mono_now()),
      read_pool_(store.store(), config.limits.reads_outstanding_max, [this](ReadDone done) { post(std::move(done)); }),
      stream_files_(
          store, [this](Input done) { post(std::move(done)); }, failed_),
      blob_puller_(io_, files,
                   {seat_.node, [this](PeerSend send) { node_.route(peer_sends_.emplace_back(std::move(send))); },
                    [this](const std::string& hash) { inputs_.emplace_back(BlobHere{hash}); }, std::chrono::seconds(5),
                    [&store](const std::string& hash) { return FileRows({&store}).needs_local_file(hash); }}),
      file_requests_(io_, server_, files, blob_puller_,
                     [this](FileCall call) { inputs_.emplace_back(std::move(call)); },
                     {seat_.node, [this](NodeId node) { return node_.is_peer(node); },
                      [this](PeerSend send) { node_.route(peer_sends_.emplace_back(std::move(send))); },
                      config.limits.exchange_idle_ms, store.format().shards}),
      passwords_pool_(config.limits, [this](PasswordHashed done) { post(std::move(done)); }),
      log_thread_(
          LogSink{[&store](std::span<const LogAppend> group) { return store.log().write(group); },
                  [&store] { return store.log().gap_due(); }, [&store] { return store.log().close_gap(); }},
          [this](AppendId id) { on_synced(id); }, [&store](const absl::Status& status) { store.fail(status); }),
      pressure_watch_(
          store, flush_bytes_for(store.disk().disk_bytes()), [this](Pressure pressure) { post(pressure); }, failed_),
      maintenance_(io_, config_.limits, store, node_,
                   {[this](Input input) { inputs_.push_back(std::move(input)); },
                    [this](IoThrottle& throttle) {
                      return seat_.place == 0 ? owner_.check_attachments(throttle) : AttachmentCheck();
                    },
                    [this] { return seat_.place != 0 || owner_.check_identity_files(); }}) {}

Reactor::~Reactor() {
  maintenance_.stop();
  store_.store().set_on_flushed(nullptr);
  pressure_watch_.stop();
  log_thread_.stop();
  read_pool_.stop();
  stream_files_.stop();
  file_requests_.stop();
  blob_puller_.stop();
  passwords_pool_.stop();
  format_writer_.stop();
}

absl::Status Reactor::listen(const Endpoint& endpoint, bool is_shared) {
  return server_.listen(endpoint, is_shared);
}

absl::Status Reactor::listen_admin() {
  return admin_.listen(admin_socket_path(config_.data_dir));
}

void Reactor::run() {
  if (seat_.place == 0) {
    signals_.add(SIGTERM);
    signals_.add(SIGINT);
    signals_.add(SIGHUP);
    wait_for_signal();
  }
  store_.store().set_on_flushed(
      [this](std::vector<StoreFlushed::Shard> shards) { post(StoreFlushed{std::move(shards)}); });
  inputs_.emplace_back(StoreFlushed{store_.store().flushed_applied()});
  inputs_.emplace_back(pressure_ = pressure_watch_.start());
  inputs_.emplace_back(Tick{});
  turn();
  maintenance_.start();
  while (!is_done_) {
    take_events();
    turn();
  }
  server_.abort_all();
  admin_.stop();
}

// A thread that has slept was almost always woken by a single event, so it does not poll for more. A busy thread takes
// all events that are ready, so that they share log entries and writes.
void Reactor::take_events() {
  const MonoTime before = mono_now();
  if (!is_due_) io_.run_one();
  if (load_.waited(before, mono_now()) && !is_due_) return;
  constexpr int handlers_max = 1'024;  // so that a flood of what is ready cannot keep the node from stepping
  for (int i = 0; i < handlers_max && io_.poll_one() != 0; i++) {
  }
}

// ------------------------------------------------------------------------------------------------------ what came in

void Reactor::on_session_opened(SessionId session, const Address& address) {
  if (logging::is_on(Level::Debug)) {
    logging::log(Level::Debug, "session opened", {{"session", session.value()}, {"from", network_of(address)}});
  }
  inputs_.emplace_back(SessionOpened{session, address});
}

void Reactor::on_session_frame(SessionId session, std::string bytes) {
  inputs_.emplace_back(SessionFrame{session, std::move(bytes)});
}

// A small write completes at the end of a turn. It cannot end a backlog, so its input waits for the next turn.
void Reactor::on_session_writable(SessionId session, std::uint64_t bytes) {
  inputs_.emplace_back(SessionWritable{session, bytes});
}

void Reactor::on_session_closed(SessionId session) {
  inputs_.emplace_back(SessionClosed{session});
}

void Reactor::on_net_event(std::string what) {
  logging::log(Level::Info, what);
}

void Reactor::on_descriptors_exhausted(std::uint64_t connections_max) {
  logging::log(Level::Warn, "refusing new connections: raise the limit of open files, or add a node",
               {{"connections_max", connections_max}});
}

void Reactor::post(Input input) {
  asio::post(io_, [this, input = std::move(input)]() mutable {
    if (const auto* pressure = std::get_if<Pressure>(&input)) {
      pressure_ = *pressure;
    }
    inputs_.push_back(std::move(input));
  });
}

void Reactor::on_synced(AppendId id) {
  synced_ = id.value();
  if (!synced_posted_.exchange(true)) {
    asio::post(io_, [this] {
      synced_posted_ = false;  // before the number is read: a later sync posts anew
      set_disk_hung(false);
      inputs_.emplace_back(LogAppended{AppendId(synced_), {log_thread_.last_write_ns()}});
    });
  }
}

// ---------------------------------------------------------------------------------------------------------- the turn

void Reactor::turn() {
  Now time = now();
  if (exchange_ != nullptr) {
    exchange_->take(seat_.place, inputs_);
  }
  if (node_.next_deadline() <= time.mono) {
    inputs_.emplace_back(Tick{load_.cpu_percent(time.mono), load_.is_saturated()});
  }
  close_unserved_sessions(time.mono);
  constexpr std::size_t steps_per_clock = 32;  // a step may take a millisecond
  for (std::size_t i = 0; i < inputs_.size(); i++) {
    if (i % steps_per_clock == steps_per_clock - 1) {
      time = now();
    }
    if (i + 1 < inputs_.size()) batch_with_next(inputs_[i], inputs_[i + 1]);
    if (const auto* frame = std::get_if<PeerFrame>(&inputs_[i])) peer_received_bytes_ += frame->bytes.size();
    node_.step(time, std::move(inputs_[i]), outputs_);
    steps_++;
    carry_out(time);  // may answer an HTTP call, which may bring the next one: the vector may grow
  }
  inputs_.clear();
  hand_over_appends();
  hand_over_reads();
  hand_over_peer_sends();
  server_.flush(log_thread_.bytes_in_flight() >= config_.limits.log_in_flight_bytes_max, load_.is_saturated());
  arm_deadline();
  if (!is_ready_ && node_.ready()) {
    is_ready_ = true;
    owner_.on_node_ready(seat_.place);
  }
  if (is_stopping_ && server_.sessions() == 0 && server_.sockets_without_session() == 0 && node_.handed_over()) {
    // The other reactors may still need this one's shards, and the first one's links.
    if (!std::exchange(is_drained_, true)) owner_.on_node_done(seat_.place);
    is_done_ = is_done_ || owner_.are_all_done();
  }
}

void Reactor::carry_out(Now now) {
  for (std::size_t i = 0; i < outputs_.size(); i++) {
    if (const auto* answer = std::get_if<ApiAnswer>(&outputs_[i])) passwords_.erase(answer->call);
    if (!forwarded_.empty() && return_forwarded(outputs_[i])) continue;
    std::visit(
        Visitor{
            [this](SessionSend& send) { server_.send(send.session, std::move(send.bytes)); },
            [this](SessionClose& close) { server_.close(close.session, close.code, std::move(close.reason)); },
            [this](const SessionRead& read) { server_.set_reading(read.session, read.on); },
            [this](const PasswordWork& work) {
              const auto found = passwords_.find(work.call);
              Secret password = found != passwords_.end() ? found->second->take_password(work.kind) : Secret();
              passwords_pool_.submit(work, std::move(password));
            },
            [this](HttpAnswer& answer) {
              const AccountAnswer told{
                  answer.code,           std::move(answer.message), answer.retry_after_ms,    answer.user.value(),
                  answer.device.value(), std::move(answer.handle),  std::move(answer.details)};
              admin_.answer(answer.call, told);
            },
            [this](const ApiAnswer& answer) { api_.finish(answer); },
            [this](const ExternalWork& work) {
              owner_.on_external_work(work.request, [this, id = work.id](std::string response) {
                post(ExternalDone{id, std::move(response)});
              });
            },
            [this](const FileAnswer& answer) { file_requests_.answered(answer); },
            [this](BlobWanted& wanted) { blob_puller_.want(std::move(wanted)); },
            [this](const CompareBlobs& compare) { owner_.compare_files(seat_.place, compare); },
            [this](const BlobFrame& frame) {
              if (!frame.is_upload_relay) return blob_puller_.take(frame);
              pressure_watch_.wrote(0);
              file_requests_.take_relay_frame(frame);
            },
            [this](PeerSend& send) { peer_sends_.push_back(std::move(send)); },
            [this](LogAppend& append) { appends_.push_back(std::move(append)); },
            [this](Read& read) { reads_.push_back(std::move(read)); },
            [this, now](const Note& note) { take(note, now); },
            [this](const StreamOpen& open) { stream_files_.carry_out(open); },
            [this](StreamRead& read) { stream_files_.carry_out(read); },
            [this](StreamWrite& write) { stream_files_.carry_out(write); },
            [this](StreamIngest& ingest) { stream_files_.carry_out(ingest); },
            [this](const StreamClose& close) { stream_files_.carry_out(close); },
            [this](const LogRead& read) { stream_files_.carry_out(read); },
            [this](CompactLog) { maintenance_.compact_log(); },
            [this](FlushStore) { stream_files_.flush_store(); },
            [this](CheckDisk) { maintenance_.check(true); },
            [this](const LogsTrimmed& trimmed) { maintenance_.logs_trimmed(trimmed); },
            [this](const ArchiveWanted& wanted) { owner_.on_archive_wanted(wanted.shard); },
            [this](KeepClusterMap& keep) { owner_.keep_cluster_map(seat_.place, std::move(keep)); },
            [this](const MapAnswer& answer) {
              if (const auto asked = map_calls_.extract(answer.call.value())) {
                asked.mapped()(answer);
              }
            },
            [this](const InspectAnswer& answer) {
              if (const auto asked = inspections_.extract(answer.call)) asked.mapped()(answer);
            },
            [this](const RefuseOlder& refuse) {
              // Two at most for each level, so that there is room.
              (void)format_writer_.submit([this, refuse] {
                if (owner_.refuse_older(seat_.place, refuse)) {
                  post(OlderRefused{refuse.level});
                }
              });
            },
        },
        outputs_[i]);
  }
  outputs_.clear();
}

void Reactor::hand_over_appends() {
  if (appends_.empty()) {
    return;
  }
  std::uint64_t bytes = 0;
  for (const LogAppend& append : appends_) {
    bytes += LogThread::bytes_of(append);
    log_entries_ += append.entries.size();
    for (const LogEntry& entry : append.entries) log_payload_bytes_ += entry.payload ? entry.payload->size() : 0;
  }
  const std::uint64_t appends_handed_over = appends_.size();
  log_thread_.submit(std::exchange(appends_, {}));
  pressure_watch_.wrote(bytes + appends_handed_over * replay_bytes);
  watch_log();
}

void Reactor::hand_over_reads() {
  if (reads_.empty()) {
    return;
  }
  // One snapshot for all: it is younger than each of them asked for.
  std::shared_ptr<const storage::ReadSnapshot> snapshot;
  for (Read& read : reads_) {
    if (!read.is_prefetch && !snapshot) snapshot = store_.store().snapshot();
    if (!(read.is_prefetch ? read_pool_.prefetch(std::move(read)) : read_pool_.submit(snapshot, std::move(read)))) {
      logging::log(Level::Error, "internal error: the read queue has overflowed");
    }
  }
  reads_.clear();
}

// All of this turn at once, so that it leaves in one write to each peer.
void Reactor::hand_over_peer_sends() {
  if (!peer_sends_.empty() && exchange_ != nullptr) {
    exchange_->send(seat_.place, std::exchange(peer_sends_, {}));
  }
  peer_sends_.clear();
}

void Reactor::arm_deadline() {
  const MonoTime next = node_.next_deadline();
  const MonoTime time = mono_now();
  is_due_ = next <= time;
  if (is_due_ || next >= deadline_armed_) {
    return;  // it rings before, and looks again then
  }
  deadline_armed_ = next;
  deadline_timer_.expires_after(std::chrono::nanoseconds((next - time).ns));
  deadline_timer_.async_wait([this](ErrorCode cancelled) {
    if (!cancelled) {
      deadline_armed_ = MonoTime::never();
    }
  });
}

}  // namespace chasqui
