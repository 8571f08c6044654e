// Starts a command with posix_spawn(), because fork() would stall the load generator while it copies the page tables.
#include "bench/harness/child.h"

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace chasqui::bench {

Child::~Child() {
  if (pid_ < 0) return;
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

absl::Status Child::start(std::vector<std::string> command) {
  command_ = absl::StrJoin(command, " ");
  std::vector<char*> arguments;
  for (std::string& argument : command) arguments.push_back(argument.data());
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
  ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);  // the sockets of the devices
  pid_t pid = -1;
  const int error = ::posix_spawn(&pid, command.front().c_str(), &actions, nullptr, arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return absl::InternalError(absl::StrCat("cannot run `", command_, "`: ", std::strerror(error)));
  pid_ = pid;
  return absl::OkStatus();
}

absl::StatusOr<bool> Child::has_finished(bool waits) {
  if (pid_ < 0) return absl::InternalError(absl::StrCat("`", command_, "` is not running"));
  int status = 0;
  const pid_t ended = ::waitpid(pid_, &status, waits ? 0 : WNOHANG);
  if (ended == 0) return false;
  if (ended < 0) return absl::InternalError(absl::StrCat("cannot wait for `", command_, "`: ", std::strerror(errno)));
  pid_ = -1;
  if (status == 0) return true;
  return absl::InternalError(absl::StrCat("`", command_, "` failed: see its output above"));
}

}  // namespace chasqui::bench
