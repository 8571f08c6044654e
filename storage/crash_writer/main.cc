// A small node without a network, for tests that kill it: it writes entries to the log of several shards, says on its
// standard output what is durable, and applies it, for ever.
//
//   storage_crash_writer write DIRECTORY SEED    until killed; a line "SHARD INDEX" for each durable entry
//   storage_crash_writer install DIRECTORY FIRST   until killed; a line for each generation of shard 1 that is
//   installed storage_crash_writer fill MEBIBYTES [--ignore-marks|--stranger]   on a small tmpfs of its own, until that
//   is full
//
// `fill` exits 77 if it may not mount one. What is printed is judged by crash_test.cc.
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "storage/crash_writer/installer.h"
#include "storage/crash_writer/writer.h"

int main(int argc, char** argv) {
  ::alarm(110);  // whoever started it may be gone
  if (argc == 4 && std::strcmp(argv[1], "write") == 0) {
    return chasqui::storage::write_until_killed(argv[2], std::strtoull(argv[3], nullptr, 10));
  }
  if (argc == 4 && std::strcmp(argv[1], "install") == 0) {
    return chasqui::storage::install_until_killed(argv[2], std::strtoull(argv[3], nullptr, 10));
  }
  if (argc >= 3 && std::strcmp(argv[1], "fill") == 0) {
    using chasqui::storage::FilledBy;
    const bool is_stranger = argc == 4 && std::strcmp(argv[3], "--stranger") == 0;
    const FilledBy whom = is_stranger ? FilledBy::Stranger : argc == 4 ? FilledBy::Ignoring : FilledBy::Heeding;
    return chasqui::storage::fill_disk(std::strtoull(argv[2], nullptr, 10), whom);
  }
  std::fputs(
      "usage: storage_crash_writer write DIRECTORY SEED | install DIRECTORY FIRST | fill MEBIBYTES "
      "[--ignore-marks|--stranger]\n",
      stderr);
  return 2;
}
