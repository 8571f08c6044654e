// Optimized copies of all members of std::string, for chasqui_link_first.
//
// Optimized code inlines most of them, so the linker would otherwise find only the copies in unoptimized libraries. A
// program exports these, and RocksDB and Protobuf then call them too.
#include <string>

template class std::basic_string<char>;
