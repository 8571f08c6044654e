#include "cli/media/confined.h"

#include <fcntl.h>
#include <linux/filter.h>
#include <linux/landlock.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <iterator>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "cli/media/syscall_filter.h"

namespace chasqui::cli {
namespace {

using Clock = std::chrono::steady_clock;

// --------------------------------------------------------------------------------------------------------- files

// Rules for Landlock: programs, their libraries and their input are read, nothing is written. Not open: the kernel has
// no Landlock.
Descriptor file_rules(int input) {
  constexpr std::uint64_t read =
      LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_READ_DIR | LANDLOCK_ACCESS_FS_EXECUTE;
  landlock_ruleset_attr handled{};
  handled.handled_access_fs = LANDLOCK_ACCESS_FS_MAKE_SYM * 2 - 1;  // all of the first version
  Descriptor rules(static_cast<int>(::syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0)));
  if (!rules.is_open()) return rules;
  const auto allow = [&rules](int file, std::uint64_t access) {
    landlock_path_beneath_attr rule{};
    rule.allowed_access = access;
    rule.parent_fd = file;
    (void)::syscall(SYS_landlock_add_rule, rules.get(), LANDLOCK_RULE_PATH_BENEATH, &rule,
                    0);  // else it is not allowed
  };
  for (const char* folder : {"/usr", "/lib", "/lib64"}) {
    const Descriptor opened(::open(folder, O_PATH | O_CLOEXEC));
    if (opened.is_open()) allow(opened.get(), read);
  }
  const Descriptor libraries(::open("/etc/ld.so.cache", O_PATH | O_CLOEXEC));
  if (libraries.is_open()) allow(libraries.get(), LANDLOCK_ACCESS_FS_READ_FILE);
  allow(input, LANDLOCK_ACCESS_FS_READ_FILE);
  return rules;
}

// ------------------------------------------------------------------------------------------------------- process

struct Child {
  char* const* argv;
  char* const* environment;
  int input;
  int output;
  int nothing;  // /dev/null
  int rules;
  sock_fprog filter;
  std::uint64_t seconds;
  std::uint64_t memory_bytes;
  pid_t parent;
};

void bound(int what, std::uint64_t most) {
  const rlimit limit{most, most};
  ::setrlimit(static_cast<__rlimit_resource>(what), &limit);
}

// In the new process, where nothing but system calls is safe: others of its threads are gone, with what they had
// locked.
[[noreturn]] void become(const Child& child) {
  constexpr int failed = 127;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != child.parent) ::_exit(failed);
  // Copies above the first three, so that none of these is overwritten before it is taken.
  const int input = ::fcntl(child.input, F_DUPFD, 3);
  const int output = ::fcntl(child.output, F_DUPFD, 3);
  const int nothing = ::fcntl(child.nothing, F_DUPFD, 3);
  const int rules = child.rules < 0 ? -1 : ::fcntl(child.rules, F_DUPFD, 3);
  if (::dup2(input, 0) < 0 || ::dup2(output, 1) < 0 || ::dup2(nothing, 2) < 0) ::_exit(failed);
  if (::lseek(0, 0, SEEK_SET) != 0) ::_exit(failed);
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) ::_exit(failed);
  if (rules >= 0 && ::syscall(SYS_landlock_restrict_self, rules, 0) != 0) ::_exit(failed);
  if (::syscall(SYS_close_range, 3U, ~0U, 0U) != 0) {
    for (int file = 3; file < 4'096; ++file) ::close(file);
  }
  bound(RLIMIT_CPU, child.seconds);
  bound(RLIMIT_AS, child.memory_bytes);
  bound(RLIMIT_FSIZE, 0);
  bound(RLIMIT_CORE, 0);
  bound(RLIMIT_NOFILE, 64);
  ::signal(SIGPIPE, SIG_DFL);
  if (::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &child.filter) != 0) ::_exit(failed);
  ::execve(child.argv[0], child.argv, child.environment);
  ::_exit(failed);
}

// Reads until it ends, and no longer than it may take.
absl::Status read_output(int from, Clock::time_point until, std::size_t most, std::string& output) {
  std::array<char, 16'384> piece;
  for (;;) {
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(until - Clock::now()).count();
    if (left <= 0) return absl::DeadlineExceededError("processing the file took too long");
    pollfd ready{from, POLLIN, 0};
    if (::poll(&ready, 1, static_cast<int>(left)) <= 0) continue;
    const ssize_t got = ::read(from, piece.data(), piece.size());
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return absl::OkStatus();
    if (output.size() + static_cast<std::size_t>(got) > most)
      return absl::ResourceExhaustedError("the converted file is too large");
    output.append(piece.data(), static_cast<std::size_t>(got));
  }
}

std::vector<char*> pointers(std::vector<std::string>& words) {
  std::vector<char*> all;
  for (std::string& word : words) all.push_back(word.data());
  all.push_back(nullptr);
  return all;
}

}  // namespace

absl::StatusOr<std::string> run_confined(const std::vector<std::string>& words, int input, const Confines& confines) {
  std::vector<std::string> all = words;
  all[0] = "/usr/bin/" + words[0];
  if (::access(all[0].c_str(), X_OK) != 0) {
    return absl::UnimplementedError(absl::StrCat(words[0], " is not installed"));
  }
  // libvips: no readers of rarer kinds, whose code is less looked at; one thread; nothing goes to a disk.
  std::vector<std::string> environment{"LC_ALL=C", "VIPS_BLOCK_UNTRUSTED=1", "VIPS_CONCURRENCY=1",
                                       "VIPS_DISC_THRESHOLD=4g"};
  const std::vector<char*> argv = pointers(all);
  const std::vector<char*> variables = pointers(environment);
  std::vector<sock_filter> filter = decoder_syscall_filter();
  if (filter.empty()) return absl::UnimplementedError("cannot create the seccomp sandbox for media decoders");
  const Descriptor rules = file_rules(input);
  const Descriptor nothing(::open("/dev/null", O_RDWR | O_CLOEXEC));
  std::array<int, 2> ends{};
  if (!nothing.is_open() || ::pipe2(ends.data(), O_CLOEXEC) != 0) {
    return absl::ResourceExhaustedError("too many open files");
  }
  const Descriptor from(ends[0]);
  Descriptor to(ends[1]);
  const auto seconds = static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::seconds>(confines.time).count());
  const Child child{argv.data(),
                    variables.data(),
                    input,
                    to.get(),
                    nothing.get(),
                    rules.get(),
                    {static_cast<unsigned short>(filter.size()), filter.data()},
                    seconds,
                    confines.memory_bytes,
                    ::getpid()};
  const Clock::time_point until = Clock::now() + confines.time;
  const pid_t pid = ::fork();
  if (pid < 0) return absl::ResourceExhaustedError("cannot create a child process");
  if (pid == 0) become(child);
  to = Descriptor();

  std::string output;
  const absl::Status read = read_output(from.get(), until, confines.output_bytes, output);
  int status = 0;
  pid_t ended = 0;
  while (read.ok() && ended == 0 && Clock::now() < until) {  // it may have closed its stdout, and go on
    ended = ::waitpid(pid, &status, WNOHANG);
    if (ended == 0) ::usleep(500);
  }
  if (ended == 0) {
    ::kill(pid, SIGKILL);
    ::waitpid(pid, &status, 0);
    return read.ok() ? absl::DeadlineExceededError("processing the file took too long") : read;
  }
  if (WIFSIGNALED(status) && WTERMSIG(status) == SIGXCPU)
    return absl::DeadlineExceededError("processing the file took too long");
  if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) return absl::InvalidArgumentError("the file cannot be decoded");
  return output;
}

Descriptor file_of(std::string_view bytes) {
  Descriptor file(::memfd_create("chasqui", MFD_CLOEXEC));
  if (file.is_open() && !write_all(file.get(), bytes, "memory").ok()) return {};
  return file;
}

}  // namespace chasqui::cli
