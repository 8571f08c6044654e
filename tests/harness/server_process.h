// Runs chasquid as a child process. Every C++ test and benchmark that needs a running server uses this class.
//
// The server's log and configuration are chasquid.log and chasquid.toml, beside its data directory.
// Invariant: no child outlives its object.
#pragma once

#include <sys/types.h>

#include <csignal>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/client/client.h"
#include "net/client/endpoint.h"

namespace chasqui::bench {

// The folder of this very program: where its neighbours are.
[[nodiscard]] std::string program_folder();

// A TCP port of loopback, for a server that is not there yet or is started again. The system gives it to nobody, and
// other tests leave it alone: this process holds the UDP port of the same number until it ends.
[[nodiscard]] std::uint16_t free_port();

// A folder that goes away with all that is in it.
class TemporaryFolder {
 public:
  // Under `parent`, or $TMPDIR, or /tmp.
  explicit TemporaryFolder(const std::string& parent = "");
  ~TemporaryFolder();
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  std::string path_;
};

class ServerProcess {
 public:
  // `config`: the text of its chasquid.toml, which names its address then; empty: it has none.
  ServerProcess(std::string program, std::string data_dir, std::string limits, std::string config = "");
  ~ServerProcess();
  ServerProcess(const ServerProcess&) = delete;
  ServerProcess& operator=(const ServerProcess&) = delete;

  // These four apply to every later start.
  void use_config_file() { has_config_file_ = true; }  // The caller writes and edits chasquid.toml.
  void add_environment(const std::vector<std::string>& assignments) {
    environment_.insert(environment_.end(), assignments.begin(), assignments.end());
  }
  void set_wrapper(std::vector<std::string> command) { wrapper_ = std::move(command); }  // It runs the server.
  void set_network_namespace(std::string path) { network_namespace_ = std::move(path); }

  // Starts it, on the port that it had before if there was one, and waits until it is ready. The kernel kills it when
  // the thread that spawned it ends: spawn from one that lives.
  [[nodiscard]] absl::Status start();
  [[nodiscard]] absl::Status spawn();             // the first half of start()
  [[nodiscard]] absl::Status wait_until_ready();  // the second, from any thread
  void kill_9();                                  // and waits for it
  [[nodiscard]] absl::Status stop();  // SIGTERM; not Ok if it takes over 10 s or says that something is wrong
  void signal(int number);
  [[nodiscard]] bool is_running() { return !has_ended(); }
  // The server writes the file `listen` once it is ready. Unlike wait_until_ready(), this never blocks.
  [[nodiscard]] bool has_become_ready();
  // Of the last run that has ended. It is -1 if a signal ended that run.
  [[nodiscard]] int exit_code() const;

  [[nodiscard]] const net::Endpoint& endpoint() const { return endpoint_; }
  [[nodiscard]] pid_t pid() const { return pid_; }
  [[nodiscard]] const std::string& data_dir() const { return data_dir_; }
  [[nodiscard]] std::string log_path() const { return folder_ + "/chasquid.log"; }
  [[nodiscard]] std::string log() const;                                    // since the last start
  [[nodiscard]] std::string log_tail(std::size_t bytes_max = 3'000) const;  // including earlier runs
  // Users PREFIX0 .. PREFIX(n-1), by the admin socket.
  [[nodiscard]] absl::StatusOr<std::vector<client::Credentials>> provision(std::uint64_t count,
                                                                           const std::string& prefix) const;
  // What its admin socket says of its inside, in one line of JSON; empty if it does not answer.
  [[nodiscard]] std::string stats() const { return admin("stats"); }
  [[nodiscard]] std::string admin(const std::string& command) const;  // likewise, for any command
  // The HTTP response of its Prometheus endpoint; empty if it has none.
  [[nodiscard]] std::string metrics() const;
  // User and system time so far; 0 if it does not run.
  [[nodiscard]] std::uint64_t cpu_us() const;

 private:
  [[nodiscard]] bool has_ended();

  std::string program_;
  std::string data_dir_;
  std::string folder_;  // the parent of data_dir_
  std::string limits_;
  std::string config_;
  bool has_config_file_;
  std::vector<std::string> environment_;
  std::vector<std::string> wrapper_;
  std::string network_namespace_;
  std::size_t earlier_log_bytes_ = 0;
  pid_t pid_ = -1;
  int exit_status_ = SIGKILL;  // No run has exited yet.
  net::Endpoint endpoint_;
};

}  // namespace chasqui::bench
