// Assembles, loads and reads the BPF program that counts system calls.
#include "bench/realistic/system_calls.h"

#include <linux/bpf.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace chasqui::bench::realistic {
namespace {

constexpr std::uint32_t call_numbers_max = 1024;

#define CHASQUI_CALL(name) {SYS_##name, #name}
constexpr std::pair<std::uint32_t, const char*> call_names[] = {
    CHASQUI_CALL(accept4),         CHASQUI_CALL(clock_nanosleep),
    CHASQUI_CALL(close),           CHASQUI_CALL(connect),
    CHASQUI_CALL(epoll_ctl),       CHASQUI_CALL(epoll_pwait),
    CHASQUI_CALL(fallocate),       CHASQUI_CALL(fcntl),
    CHASQUI_CALL(fdatasync),       CHASQUI_CALL(fstat),
    CHASQUI_CALL(fstatfs),         CHASQUI_CALL(fsync),
    CHASQUI_CALL(ftruncate),       CHASQUI_CALL(futex),
    CHASQUI_CALL(getdents64),      CHASQUI_CALL(getpid),
    CHASQUI_CALL(getrandom),       CHASQUI_CALL(gettid),
    CHASQUI_CALL(ioctl),           CHASQUI_CALL(lseek),
    CHASQUI_CALL(madvise),         CHASQUI_CALL(mmap),
    CHASQUI_CALL(mprotect),        CHASQUI_CALL(munmap),
    CHASQUI_CALL(newfstatat),      CHASQUI_CALL(openat),
    CHASQUI_CALL(ppoll),           CHASQUI_CALL(pread64),
    CHASQUI_CALL(pwrite64),        CHASQUI_CALL(read),
    CHASQUI_CALL(readahead),       CHASQUI_CALL(readv),
    CHASQUI_CALL(recvfrom),        CHASQUI_CALL(recvmsg),
    CHASQUI_CALL(rt_sigprocmask),  CHASQUI_CALL(sched_yield),
    CHASQUI_CALL(sendmmsg),        CHASQUI_CALL(sendmsg),
    CHASQUI_CALL(sendto),          CHASQUI_CALL(setsockopt),
    CHASQUI_CALL(shutdown),        CHASQUI_CALL(statfs),
    CHASQUI_CALL(sync_file_range), CHASQUI_CALL(timerfd_settime),
    CHASQUI_CALL(write),           CHASQUI_CALL(writev),
#ifdef SYS_epoll_wait  // only older architectures have these
    CHASQUI_CALL(epoll_wait),      CHASQUI_CALL(poll),
    CHASQUI_CALL(rename),          CHASQUI_CALL(unlink),
#endif
#ifdef SYS_epoll_pwait2
    CHASQUI_CALL(epoll_pwait2),
#endif
};
#undef CHASQUI_CALL

std::string call_name(std::uint32_t number) {
  for (const auto& [known, name] : call_names) {
    if (known == number) return name;
  }
  return absl::StrCat("syscall_", number);
}

// The kernel rejects a request unless all its unused bytes are zero.
bpf_attr empty_request() {
  bpf_attr request;
  std::memset(&request, 0, sizeof request);
  return request;
}

int bpf(bpf_cmd command, bpf_attr& request) {
  return static_cast<int>(::syscall(SYS_bpf, command, &request, sizeof request));
}

std::uint64_t address_of(const void* pointer) {
  return reinterpret_cast<std::uintptr_t>(pointer);
}

absl::Status refusal(const char* step) {
  return absl::UnavailableError(absl::StrCat("cannot ", step, ": ", std::strerror(errno)));
}

// The program is equivalent to this function:
//
//   if (bpf_get_ns_current_pid_tgid(our PID namespace, &ids) != 0 || ids.tgid is not a server) return 0;
//   if (counter = bpf_map_lookup_elem(counters, &number of the call)) atomically increment *counter;
//   return 0;
std::vector<bpf_insn> counting_program(Servers& servers, const struct stat& pid_namespace, int counters) {
  std::vector<bpf_insn> program;
  const auto add = [&](int code, unsigned destination, unsigned source, int offset, std::int32_t value) {
    bpf_insn& instruction = program.emplace_back();
    instruction.code = static_cast<std::uint8_t>(code);
    instruction.dst_reg = destination & 0xFU;
    instruction.src_reg = source & 0xFU;
    instruction.off = static_cast<std::int16_t>(offset);
    instruction.imm = value;
  };
  const auto load_constant = [&](unsigned destination, unsigned kind, std::uint64_t value) {
    add(BPF_LD | BPF_DW, destination, kind, 0, static_cast<std::int32_t>(value));
    add(0, 0, 0, 0, static_cast<std::int32_t>(value >> 32U));
  };
  constexpr int slot = -8;  // on the stack, it holds first the IDs and then the key
  const auto load_slot_address = [&](unsigned destination) {
    add(BPF_ALU64 | BPF_MOV | BPF_X, destination, BPF_REG_10, 0, 0);
    add(BPF_ALU64 | BPF_ADD, destination, 0, 0, slot);
  };
  const auto return_zero = [&] {
    add(BPF_ALU64 | BPF_MOV, BPF_REG_0, 0, 0, 0);
    add(BPF_JMP | BPF_EXIT, 0, 0, 0, 0);
  };
  const auto processes = static_cast<int>(servers.size());

  add(BPF_LDX | BPF_MEM | BPF_DW, BPF_REG_6, BPF_REG_1, 8, 0);  // the tracepoint's second argument is the number
  // The helper compares the device number in the kernel's own encoding.
  load_constant(BPF_REG_1, 0, std::uint64_t{major(pid_namespace.st_dev)} << 20U | minor(pid_namespace.st_dev));
  load_constant(BPF_REG_2, 0, pid_namespace.st_ino);
  load_slot_address(BPF_REG_3);
  add(BPF_ALU64 | BPF_MOV, BPF_REG_4, 0, 0, sizeof(bpf_pidns_info));
  add(BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_get_ns_current_pid_tgid);
  add(BPF_JMP | BPF_JNE, BPF_REG_0, 0, 1 + processes, 0);
  add(BPF_LDX | BPF_MEM, BPF_REG_0, BPF_REG_10, slot + int{offsetof(bpf_pidns_info, tgid)}, 0);
  for (int node = 0; node < processes; ++node) {  // a match skips the other comparisons and the return
    add(BPF_JMP | BPF_JEQ, BPF_REG_0, 0, processes - node + 1, servers.at(static_cast<std::size_t>(node)).pid());
  }
  return_zero();

  add(BPF_STX | BPF_MEM, BPF_REG_10, BPF_REG_6, slot, 0);
  load_constant(BPF_REG_1, BPF_PSEUDO_MAP_FD, static_cast<std::uint64_t>(counters));
  load_slot_address(BPF_REG_2);
  add(BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_map_lookup_elem);
  add(BPF_JMP | BPF_JEQ, BPF_REG_0, 0, 2, 0);
  add(BPF_ALU64 | BPF_MOV, BPF_REG_1, 0, 0, 1);
  add(BPF_STX | BPF_ATOMIC | BPF_DW, BPF_REG_0, BPF_REG_1, 0, BPF_ADD);
  return_zero();
  return program;
}

}  // namespace

absl::StatusOr<std::unique_ptr<SystemCalls>> SystemCalls::attach(Servers& servers) {
  struct stat pid_namespace{};
  if (::stat("/proc/self/ns/pid", &pid_namespace) != 0) return refusal("read /proc/self/ns/pid");
  std::unique_ptr<SystemCalls> calls(new SystemCalls);

  bpf_attr request = empty_request();
  request.map_type = BPF_MAP_TYPE_ARRAY;
  request.key_size = sizeof(std::uint32_t);
  request.value_size = sizeof(std::uint64_t);
  request.max_entries = call_numbers_max;
  calls->counters_ = bpf(BPF_MAP_CREATE, request);
  if (calls->counters_ < 0) return refusal("create a BPF map");

  const std::vector<bpf_insn> program = counting_program(servers, pid_namespace, calls->counters_);
  request = empty_request();
  request.prog_type = BPF_PROG_TYPE_RAW_TRACEPOINT;
  request.insn_cnt = static_cast<std::uint32_t>(program.size());
  request.insns = address_of(program.data());
  request.license = address_of("Apache-2.0");
  calls->program_ = bpf(BPF_PROG_LOAD, request);
  if (calls->program_ < 0) return refusal("load a BPF program");

  request = empty_request();
  request.raw_tracepoint.name = address_of("sys_enter");
  request.raw_tracepoint.prog_fd = static_cast<std::uint32_t>(calls->program_);
  calls->attachment_ = bpf(BPF_RAW_TRACEPOINT_OPEN, request);
  if (calls->attachment_ < 0) return refusal("attach to the tracepoint sys_enter");
  return calls;
}

SystemCalls::~SystemCalls() {
  for (const int descriptor : {attachment_, program_, counters_}) {
    if (descriptor >= 0) ::close(descriptor);
  }
}

absl::StatusOr<SystemCalls::Counts> SystemCalls::read() const {
  Counts counts;
  for (std::uint32_t number = 0; number < call_numbers_max; ++number) {
    std::uint64_t count = 0;
    bpf_attr request = empty_request();
    request.map_fd = static_cast<std::uint32_t>(counters_);
    request.key = address_of(&number);
    request.value = address_of(&count);
    if (bpf(BPF_MAP_LOOKUP_ELEM, request) != 0) return refusal("read a BPF map");
    if (count > 0) counts[call_name(number)] = count;
  }
  return counts;
}

}  // namespace chasqui::bench::realistic
