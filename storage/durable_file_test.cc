#include "storage/durable_file.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <iostream>
#include <string>

namespace chasqui::storage::durable_file_test {
namespace {

// Runs in a child process, as when an administrator starts the server for another user from a private folder.
[[noreturn]] void make_directory_without_access() {
  constexpr uid_t nobody = 65'534;
  std::string folder = ::testing::TempDir() + "chasqui-XXXXXX";
  const bool is_prepared = ::mkdtemp(folder.data()) != nullptr && ::chdir(folder.c_str()) == 0 &&
                           ::chmod(".", 0) == 0 && ::rmdir(folder.c_str()) == 0 &&
                           (::geteuid() != 0 || ::setuid(nobody) == 0);
  if (is_prepared) std::cerr << make_directory("data/store");
  ::_exit(0);
}

TEST(MakeDirectory, an_inaccessible_working_directory_is_an_error_and_no_crash) {
  EXPECT_EXIT(make_directory_without_access(), ::testing::ExitedWithCode(0), "cannot access the working directory");
}

}  // namespace
}  // namespace chasqui::storage::durable_file_test
