// Asks the kernel for 2 MiB pages (decisions/0015-jemalloc.md).
//
// A server under a realistic load wakes for one small frame at a time, so it touches memory that is spread widely and
// rarely in the TLB. Both requests are hints: nothing changes if transparent huge pages are disabled.
#pragma once

namespace chasqui {

// Covers the program's code. The heap is covered by jemalloc's options, which huge_pages.cc defines.
void request_huge_pages_for_code();

}  // namespace chasqui
