#include "runtime/process/process.h"

#include <google/protobuf/stubs/logging.h>
#include <sodium.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fcntl.h>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "net/address.h"
#include "runtime/base/logging.h"

namespace chasqui {

absl::Status prepare_process() {
  std::signal(SIGPIPE, SIG_IGN);
  umask(0077);
  google::protobuf::SetLogHandler(nullptr);  // what a client sends wrong is answered, not printed
  // 0 does not stop a core that the system pipes to a program, 1 does; a file of one byte is never begun.
  const rlimit no_core{1, 1};
  if (setrlimit(RLIMIT_CORE, &no_core) != 0) {
    const rlimit none{0, 0};
    setrlimit(RLIMIT_CORE, &none);
  }
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
  }
  if (sodium_init() < 0) {
    return absl::InternalError("cannot initialize libsodium: no source of randomness is available");
  }
  return absl::OkStatus();
}

absl::Status check_exposure(const Config& config) {
  const absl::StatusOr<Endpoint> endpoint = parse_endpoint(config.listen);
  if (!endpoint.ok()) {
    return endpoint.status();
  }
  const bool is_local = is_loopback(to_address(endpoint->address()));
  if (!is_local && config.tls_certificate.empty() && !config.insecure) {
    return absl::FailedPreconditionError(absl::StrCat(
        "refusing to serve plain text on ", config.listen,
        ", which is not a loopback address: set tls.certificate and tls.key to enable TLS, or pass --insecure"));
  }
  if ((!is_local || !config.http_public.empty()) && config.registration == "open" && config.password_login) {
    logging::log(logging::Level::Warn,
                 "anyone who reaches this server can register: set accounts.registration to invite or closed");
  }
  if (!config.password_login && config.oidc_issuer.empty()) {
    logging::log(logging::Level::Warn, "nobody can log in: set oidc.issuer, or set accounts.password_login to true");
  }
  if (geteuid() == 0) {
    if (!is_local && !config.allow_root) {
      return absl::FailedPreconditionError(
          absl::StrCat("refusing to run as root on ", config.listen,
                       ", which is not a loopback address: run as another user, or pass --allow-root"));
    }
    logging::log(logging::Level::Warn, "running as root: a dedicated user account is safer");
  }
  return absl::OkStatus();
}

void restart_process() {
  std::vector<std::string> arguments;
  std::ifstream command_line("/proc/self/cmdline");
  for (std::string argument; std::getline(command_line, argument, '\0');) arguments.push_back(argument);
  if (arguments.empty()) return;
  std::vector<char*> argv;
  for (std::string& argument : arguments) argv.push_back(argument.data());
  argv.push_back(nullptr);

  std::error_code error;
  for (std::filesystem::directory_iterator file("/proc/self/fd", error), end; file != end; file.increment(error)) {
    int fd = 0;
    if (absl::SimpleAtoi(file->path().filename().string(), &fd) && fd > STDERR_FILENO) ::fcntl(fd, F_SETFD, FD_CLOEXEC);
  }
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);
  // The real path keeps the process's name. It does not exist if a package upgrade has replaced the program.
  ::execv(std::filesystem::read_symlink("/proc/self/exe", error).c_str(), argv.data());
  ::execv("/proc/self/exe", argv.data());
}

}  // namespace chasqui
