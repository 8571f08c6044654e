#include "runtime/chasquid/huge_pages.h"

#include <link.h>
#include <sys/mman.h>

#include <cstddef>
#include <cstdint>
#include <span>

// jemalloc reads this before main(). The environment variable MALLOC_CONF overrides it.
extern "C" {
const char* malloc_conf = "thp:always,metadata_thp:auto";
}

namespace chasqui {

void request_huge_pages_for_code() {
  const auto advise = [](dl_phdr_info* program, std::size_t /*size*/, void* /*unused*/) {
    constexpr std::uintptr_t page_bytes = 4096;
    constexpr int collapse = 25;  // MADV_COLLAPSE, from Linux 6.1
    for (const ElfW(Phdr) & segment : std::span(program->dlpi_phdr, program->dlpi_phnum)) {
      if (segment.p_type != PT_LOAD || (segment.p_flags & PF_X) == 0) continue;
      const std::uintptr_t begin = (program->dlpi_addr + segment.p_vaddr) & ~(page_bytes - 1);
      void* const address = reinterpret_cast<void*>(begin);  // NOLINT(performance-no-int-to-ptr)
      (void)::madvise(address, segment.p_memsz, MADV_HUGEPAGE);
      (void)::madvise(address, segment.p_memsz, collapse);
    }
    return 1;  // The first object is the program itself.
  };
  ::dl_iterate_phdr(advise, nullptr);
}

}  // namespace chasqui
