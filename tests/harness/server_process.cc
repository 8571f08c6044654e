#include "tests/harness/server_process.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <random>
#include <sstream>
#include <string_view>
#include <thread>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"

namespace chasqui::bench {
namespace {

using Clock = std::chrono::steady_clock;
constexpr auto ready_max = std::chrono::seconds(30);
constexpr auto poll_every = std::chrono::milliseconds(10);
// Below those that Linux gives to connections and to whoever asks for port 0.
constexpr std::uint16_t port_min = 20'000;
constexpr std::uint16_t port_max = 32'767;

std::string read_text(const std::string& path) {
  std::ifstream file(path);
  std::stringstream text;
  text << file.rdbuf();
  return text.str();
}

// A null-terminated array for execve(), which points into `texts`.
std::vector<char*> c_strings(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  for (std::string& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

sockaddr_in loopback(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

class Socket {
 public:
  explicit Socket(int family, int type = SOCK_STREAM) : fd_(::socket(family, type | SOCK_CLOEXEC, 0)) {}
  ~Socket() {
    if (fd_ >= 0) ::close(fd_);
  }
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;
  void keep_open() { fd_ = -1; }  // until the process ends
  [[nodiscard]] bool bind(std::uint16_t port) const {
    const sockaddr_in address = loopback(port);
    return ::bind(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  }
  [[nodiscard]] bool connect(const sockaddr* address, socklen_t size) const {
    return ::connect(fd_, address, size) == 0;
  }
  // Connects to the admin socket in `data_dir`, and sends one command. Sets errno on failure.
  [[nodiscard]] bool send_admin_command(const std::string& data_dir, const std::string& command) const {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    const std::string path = data_dir + "/admin.sock";
    if (path.size() >= sizeof address.sun_path) {
      errno = ENAMETOOLONG;
      return false;
    }
    std::memcpy(address.sun_path, path.c_str(), path.size() + 1);
    return connect(reinterpret_cast<const sockaddr*>(&address), sizeof address) && send(command + "\n");
  }
  [[nodiscard]] bool send(std::string_view bytes) const {
    return ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(bytes.size());
  }
  void set_receive_timeout(std::chrono::seconds timeout) const {
    const timeval time{timeout.count(), 0};
    ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof time);
  }
  // What there is; empty at the end.
  [[nodiscard]] std::string receive() const {
    std::array<char, 65536> chunk;
    const ssize_t count = ::recv(fd_, chunk.data(), chunk.size(), 0);
    return count <= 0 ? std::string() : std::string(chunk.data(), static_cast<std::size_t>(count));
  }

 private:
  int fd_;
};

bool says_ready(std::uint16_t port) {
  const Socket socket(AF_INET);
  const sockaddr_in address = loopback(port);
  if (!socket.connect(reinterpret_cast<const sockaddr*>(&address), sizeof address)) return false;
  if (!socket.send("GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")) return false;
  return socket.receive().starts_with("HTTP/1.1 200");
}

}  // namespace

std::uint16_t free_port() {
  std::random_device random;
  std::uniform_int_distribution<std::uint16_t> ports(port_min, port_max);
  for (int attempts = 0;; ++attempts) {
    CHASQUI_ASSERT(attempts < 1'000, "loopback has a free port");
    const std::uint16_t port = ports(random);
    Socket claim(AF_INET, SOCK_DGRAM);
    if (!claim.bind(port) || !Socket(AF_INET).bind(port)) continue;
    claim.keep_open();
    return port;
  }
}

std::string program_folder() {
  return std::filesystem::read_symlink("/proc/self/exe").parent_path().string();
}

TemporaryFolder::TemporaryFolder(const std::string& parent) {
  std::string pattern = (parent.empty() ? std::filesystem::temp_directory_path().string() : parent) + "/chasqui-XXXXXX";
  if (::mkdtemp(pattern.data()) == nullptr) std::perror(pattern.c_str());
  path_ = pattern;
}

TemporaryFolder::~TemporaryFolder() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

ServerProcess::ServerProcess(std::string program, std::string data_dir, std::string limits, std::string config)
    : program_(std::move(program)),
      data_dir_(std::move(data_dir)),
      folder_(std::filesystem::path(data_dir_).parent_path().string()),
      limits_(std::move(limits)),
      config_(std::move(config)),
      has_config_file_(!config_.empty()) {
  endpoint_.host = "127.0.0.1";
}

ServerProcess::~ServerProcess() {
  // An instrumented server writes its profile only when it exits normally (packaging/optimize_server).
  if (std::getenv("CHASQUI_STOP_SERVERS") != nullptr && pid_ > 0) (void)stop();
  kill_9();
}

absl::Status ServerProcess::start() {
  if (absl::Status spawned = spawn(); !spawned.ok()) return spawned;
  return wait_until_ready();
}

absl::Status ServerProcess::spawn() {
  std::error_code ignored;
  std::filesystem::create_directories(folder_, ignored);
  std::filesystem::remove(data_dir_ + "/listen", ignored);
  std::vector<std::string> words{program_, "--data-dir", data_dir_, "--limits", limits_};
  words.insert(words.begin(), wrapper_.begin(), wrapper_.end());
  if (has_config_file_) {  // The file then sets the address.
    words.insert(words.end(), {"--config", folder_ + "/chasquid.toml"});
    if (!config_.empty()) std::ofstream(words.back()) << config_;
  } else {
    if (endpoint_.port.empty()) endpoint_.port = absl::StrCat(free_port());
    words.insert(words.end(), {"--listen", "127.0.0.1:" + endpoint_.port});
  }
  std::vector<std::string> variables = environment_;
  for (char** variable = environ; *variable != nullptr; ++variable) variables.emplace_back(*variable);
  const std::vector<char*> arguments = c_strings(words);
  const std::vector<char*> environment = c_strings(variables);
  earlier_log_bytes_ = read_text(log_path()).size();
  const std::string log = log_path();
  const pid_t parent = ::getpid();
  pid_ = ::fork();
  if (pid_ < 0) return absl::InternalError(absl::StrCat("fork: ", std::strerror(errno)));
  if (pid_ == 0) {
    // A child of a program that was killed goes as well.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(127);
    if (!network_namespace_.empty()) {
      const int network = ::open(network_namespace_.c_str(), O_RDONLY | O_CLOEXEC);
      if (network < 0 || ::setns(network, CLONE_NEWNET) != 0) ::_exit(126);
    }
    const int fd = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
    if (fd >= 0) {
      ::dup2(fd, STDOUT_FILENO);
      ::dup2(fd, STDERR_FILENO);
    }
    ::execve(arguments.front(), arguments.data(), environment.data());
    ::_exit(127);
  }
  return absl::OkStatus();
}

bool ServerProcess::has_ended() {
  if (pid_ < 0) return true;
  if (::waitpid(pid_, &exit_status_, WNOHANG) != pid_) return false;
  pid_ = -1;
  return true;
}

absl::Status ServerProcess::wait_until_ready() {
  const auto until = Clock::now() + ready_max;
  // says_ready() uses plain text, so a server with TLS is asked through its admin socket.
  const bool has_tls = absl::StrContains(config_, "[tls]");
  while (Clock::now() < until) {
    if (has_ended()) {
      return absl::InternalError(absl::StrCat(program_, " ended at its start:\n", read_text(log_path())));
    }
    const std::string listen = read_text(data_dir_ + "/listen");
    const std::size_t colon = listen.rfind(':');
    std::uint32_t port = 0;
    if (colon != std::string::npos && absl::SimpleAtoi(listen.substr(colon + 1), &port) && port <= 65'535 &&
        (has_tls ? absl::StrContains(stats(), "\"ready\":true") : says_ready(static_cast<std::uint16_t>(port)))) {
      endpoint_.port = absl::StrCat(port);
      return absl::OkStatus();
    }
    std::this_thread::sleep_for(poll_every);
  }
  return absl::DeadlineExceededError(absl::StrCat(program_, " is not ready after 30 s:\n", read_text(log_path())));
}

void ServerProcess::signal(int number) {
  if (!has_ended()) ::kill(pid_, number);
}

bool ServerProcess::has_become_ready() {
  return !has_ended() && std::filesystem::exists(data_dir_ + "/listen");
}

int ServerProcess::exit_code() const {
  return WIFEXITED(exit_status_) ? WEXITSTATUS(exit_status_) : -1;
}

std::string ServerProcess::log() const {
  const std::string all = read_text(log_path());
  return all.substr(std::min(earlier_log_bytes_, all.size()));
}

std::string ServerProcess::log_tail(std::size_t bytes_max) const {
  const std::string all = read_text(log_path());
  return all.substr(all.size() - std::min(bytes_max, all.size()));
}

void ServerProcess::kill_9() {
  if (has_ended()) return;
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, &exit_status_, 0);
  pid_ = -1;
}

absl::Status ServerProcess::stop() {
  if (has_ended()) return absl::InternalError("the server was not running any more");
  ::kill(pid_, SIGTERM);
  const auto until = Clock::now() + std::chrono::seconds(10);
  while (Clock::now() < until) {
    if (has_ended()) {
      if (exit_code() == 0) return absl::OkStatus();
      return absl::InternalError(absl::StrCat("the server ended badly:\n", read_text(log_path())));
    }
    std::this_thread::sleep_for(poll_every);
  }
  return absl::DeadlineExceededError("the server did not stop within 10 s");
}

absl::StatusOr<std::vector<client::Credentials>> ServerProcess::provision(std::uint64_t count,
                                                                          const std::string& prefix) const {
  const Socket socket(AF_UNIX);
  const std::string path = data_dir_ + "/admin.sock";
  if (!socket.send_admin_command(data_dir_, absl::StrCat("provision ", count, " ", prefix))) {
    return absl::UnavailableError(absl::StrCat(path, ": ", std::strerror(errno)));
  }
  std::vector<client::Credentials> users;
  std::string text;
  while (users.size() < count) {
    const std::string more = socket.receive();
    if (more.empty()) return absl::UnavailableError(absl::StrCat(path, " ended after ", users.size(), " users"));
    text += more;
    std::size_t begin = 0;
    for (std::size_t end = text.find('\n'); end != std::string::npos; end = text.find('\n', begin)) {
      const std::vector<std::string> words = absl::StrSplit(text.substr(begin, end - begin), ' ');
      begin = end + 1;
      std::uint64_t user = 0;
      std::uint64_t device = 0;
      if (words.size() != 4 || !absl::SimpleAtoi(words[1], &user) || !absl::SimpleAtoi(words[2], &device)) {
        return absl::InternalError(absl::StrCat("provision: ", absl::StrJoin(words, " ")));
      }
      users.push_back({UserId(user), DeviceId(device), absl::HexStringToBytes(words[3]), words[0]});
    }
    text.erase(0, begin);
  }
  return users;
}

std::string ServerProcess::admin(const std::string& command) const {
  const Socket socket(AF_UNIX);
  if (!socket.send_admin_command(data_dir_, command)) return "";
  socket.set_receive_timeout(std::chrono::seconds(30));  // the server may hang
  std::string response;
  while (!response.ends_with('\n')) {
    const std::string more = socket.receive();
    if (more.empty()) break;
    response += more;
  }
  return response;
}

std::string ServerProcess::metrics() const {
  std::uint16_t port = 0;
  if (!(std::ifstream(data_dir_ + "/metrics") >> port)) return "";
  const Socket socket(AF_INET);
  const sockaddr_in address = loopback(port);
  if (!socket.connect(reinterpret_cast<const sockaddr*>(&address), sizeof address)) return "";
  if (!socket.send("GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")) return "";
  socket.set_receive_timeout(std::chrono::seconds(30));
  std::string response;
  for (std::string more = socket.receive(); !more.empty(); more = socket.receive()) response += more;
  return response;
}

std::uint64_t ServerProcess::cpu_us() const {
  if (pid_ < 0) return 0;
  // The times in /proc have a resolution of 10 ms, which is too coarse for short rounds.
  clockid_t clock{};
  timespec time{};
  if (::clock_getcpuclockid(pid_, &clock) != 0 || ::clock_gettime(clock, &time) != 0) return 0;
  return static_cast<std::uint64_t>(time.tv_sec * 1'000'000 + time.tv_nsec / 1'000);
}

}  // namespace chasqui::bench
