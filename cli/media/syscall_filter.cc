#include "cli/media/syscall_filter.h"

#include <fcntl.h>
#include <sched.h>
#include <seccomp.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>
#include <cerrno>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>

#include "absl/strings/str_split.h"
#include "cli/home/file.h"

namespace chasqui::cli {
namespace {

// An allowlist also excludes the system calls that future kernels add.
constexpr const char* allowed_calls =
    "read readv pread64 preadv write writev lseek close dup dup2 dup3 pipe pipe2 eventfd2 poll ppoll select pselect6 "
    "stat lstat fstat newfstatat statx statfs fstatfs access faccessat faccessat2 readlink readlinkat getdents64 "
    "getcwd "
    "fadvise64 brk mmap munmap mremap mprotect madvise mlock munlock get_mempolicy set_mempolicy membarrier "
    "futex rseq set_robust_list set_tid_address arch_prctl sched_yield sched_getaffinity sched_getattr sched_getparam "
    "sched_getscheduler sched_get_priority_min sched_get_priority_max rt_sigaction rt_sigprocmask rt_sigreturn "
    "sigaltstack "
    "restart_syscall clock_gettime clock_getres clock_nanosleep nanosleep gettimeofday time times getrusage getrlimit "
    "getrandom sysinfo uname getcpu getpid getppid gettid getuid geteuid getgid getegid getresuid getresgid execve "
    "exit exit_group";

scmp_arg_cmp masked_equals(unsigned argument, std::uint64_t mask, std::uint64_t value) {
  return {argument, SCMP_CMP_MASKED_EQ, mask, value};
}

bool add_rules(scmp_filter_ctx filter) {
  bool is_complete = true;
  const auto add = [&](std::uint32_t action, const std::string& name, std::initializer_list<scmp_arg_cmp> conditions) {
    const int call = ::seccomp_syscall_resolve_name(name.c_str());
    if (call < 0) return;  // this architecture lacks it
    is_complete &= ::seccomp_rule_add_array(filter, action, call, static_cast<unsigned>(conditions.size()),
                                            conditions.begin()) == 0;
  };
  for (const auto name : absl::StrSplit(allowed_calls, ' ')) add(SCMP_ACT_ALLOW, std::string(name), {});
  constexpr std::uint64_t write_flags = O_ACCMODE | O_CREAT | O_TRUNC;
  constexpr std::uint64_t int_mask = 0xFFFF'FFFF;
  add(SCMP_ACT_ALLOW, "open", {masked_equals(1, write_flags, O_RDONLY)});
  add(SCMP_ACT_ALLOW, "openat", {masked_equals(2, write_flags, O_RDONLY)});
  for (const int command : {F_GETFD, F_SETFD, F_GETFL, F_SETFL, F_DUPFD, F_DUPFD_CLOEXEC}) {
    add(SCMP_ACT_ALLOW, "fcntl", {masked_equals(1, int_mask, static_cast<std::uint64_t>(command))});
  }
  add(SCMP_ACT_ALLOW, "prctl", {masked_equals(0, int_mask, PR_SET_NAME)});
  add(SCMP_ACT_ALLOW, "prlimit64", {masked_equals(2, ~std::uint64_t{0}, 0)});  // only to read a limit
  add(SCMP_ACT_ERRNO(ENOTTY), "ioctl", {});
  // Threads are allowed and processes are not. A filter cannot read the flags of clone3, so libc must fall back to
  // clone.
  add(SCMP_ACT_ALLOW, "clone", {masked_equals(0, CLONE_THREAD, CLONE_THREAD)});
  add(SCMP_ACT_ERRNO(ENOSYS), "clone3", {});
  return is_complete;
}

}  // namespace

std::vector<sock_filter> decoder_syscall_filter() {
  const std::unique_ptr<void, void (*)(scmp_filter_ctx)> filter(::seccomp_init(SCMP_ACT_ERRNO(EPERM)),
                                                                &::seccomp_release);
  const Descriptor file(::memfd_create("filter", MFD_CLOEXEC));
  if (!filter || !file.is_open() || !add_rules(filter.get()) || ::seccomp_export_bpf(filter.get(), file.get()) != 0)
    return {};
  std::vector<sock_filter> program(BPF_MAXINSNS);
  const ssize_t bytes = ::pread(file.get(), program.data(), program.size() * sizeof(sock_filter), 0);
  program.resize(bytes < 0 ? 0 : static_cast<std::size_t>(bytes) / sizeof(sock_filter));
  return program;
}

}  // namespace chasqui::cli
