// The admin socket, <data-dir>/admin.sock: for whoever owns the process's files, on this machine alone.
//
// One command a line, answered by lines:
//   provision N PREFIX   N users PREFIX0 .. PREFIX(N-1), each with one device: "HANDLE USER DEVICE SECRET_HEX" a line,
//                        in order; "error HANDLE CODE MESSAGE" for one that could not be made
//   stats                one JSON object
//   why CONVERSATION [SEQ]  where that message is and what it waits for (why.h): lines, then an empty one
//   cluster              one JSON object: who is in the cluster, and how they stand (process_cluster.cc)
//   replace N [dry-run]  process N has lost its stores for good, and has those with which it was refused: one JSON
//                        object. "error": that cannot be; "replaced": false: not yet, say it again in a moment
//   invite [address=HOST:PORT] [zone=NAME], drain N, undrain N, remove N, move SHARD FROM TO, upgrade, rescue; all
//                        but the first also with dry-run: one JSON object (process_changes.cc). "error": as above;
//                        "why": not yet
//   verify, verify-status  starts a verification of the cluster, or only reports its progress: one JSON object
//   confirm-clock        confirms that the clock of this machine is right: one JSON object
//   backup-info, checkpoint  what `chasquid backup create` needs; the second also makes checkpoints: one JSON object
//   api METHOD TARGET [JSON]  an administrative route of the HTTP API: one JSON object with "status" and "body"
// Anything else: "error ...". Bounded: 8 connections, lines of 16 KiB, 64 users in flight for each.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "absl/status/status.h"
#include "core/io.h"
#include "net/http/account_api.h"
#include "net/http/api_request.h"
#include "net/peer/peer_hello.h"
#include "runtime/admin/why.h"

namespace chasqui {

struct ReplaceOrder {
  ProcessId process;
  bool is_trial = false;  // only whether it could be done, and what for
};

struct ChangeOrder {
  enum class Kind : std::uint8_t {
    Invite,
    Drain,
    Undrain,
    Remove,
    Move,
    Upgrade,
    Rescue,
    Verify,
    VerifyStatus,
    ConfirmClock,
    BackupInfo,
    Checkpoint
  } kind = Kind::Invite;
  ProcessId process;  // of a move: from which
  ProcessId to;
  std::uint32_t shard = 0;
  std::string address;  // these two: of this process, if it stands alone and invites
  std::string zone;
  bool is_trial = false;
};

class AdminOwner {
 public:
  [[nodiscard]] virtual CallId new_admin_call() = 0;
  virtual void on_provision(CallId call, ProvisionCall body) = 0;
  virtual void on_operator_request(ApiRequest request, std::function<void(std::string)> done) = 0;
  virtual void on_stats(std::function<void(std::string)> done) = 0;  // one JSON object, now or later
  virtual void on_why(Why why, std::function<void(std::string)> done) = 0;
  virtual void on_cluster(std::function<void(std::string)> done) = 0;  // these three: likewise
  virtual void on_replace(ReplaceOrder order, std::function<void(std::string)> done) = 0;
  virtual void on_change(ChangeOrder order, std::function<void(std::string)> done) = 0;

 protected:
  ~AdminOwner() = default;
};

class AdminConnection;

class AdminSocket {
 public:
  AdminSocket(boost::asio::io_context& io, AdminOwner& owner);
  ~AdminSocket();

  // Replaces a socket that an earlier process left: the caller holds the directory's lock.
  [[nodiscard]] absl::Status listen(const std::string& path);
  // False: the call is none of its own.
  bool answer(CallId call, const AccountAnswer& answer);
  void stop();

 private:
  friend class AdminConnection;
  void accept();

  AdminOwner& owner_;
  boost::asio::local::stream_protocol::acceptor acceptor_;
  boost::asio::steady_timer retry_;
  std::string path_;
  std::shared_ptr<std::size_t> connections_ = std::make_shared<std::size_t>(0);  // they may outlive this
  std::unordered_map<std::uint64_t, std::shared_ptr<AdminConnection>> calls_;
};

// The other end, for `chasquid admin`: sends the command, prints the answer to stdout. Returns the exit code.
[[nodiscard]] int run_admin_command(const std::string& data_dir, const std::vector<std::string>& words);

}  // namespace chasqui
