#include "cli/media/confined.h"
#include "absl/strings/str_cat.h"

#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <string>

namespace chasqui::cli {
namespace confined_test {

using std::chrono::milliseconds;

absl::StatusOr<std::string> run(const std::vector<std::string>& words, const std::string& input = "",
                                const Confines& confines = {}) {
  const Descriptor file = file_of(input);
  return run_confined(words, file.get(), confines);
}

absl::StatusOr<std::string> python(const std::string& program, const Confines& confines = {}) {
  return run({"python3", "-I", "-S", "-c", program}, "", confines);
}

TEST(Confined, a_program_makes_something_of_its_input) {
  EXPECT_EQ(*run({"tr", "a-z", "A-Z"}, "hola"), "HOLA");
  EXPECT_EQ(run({"false"}).status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(run({"no such program"}).status().code(), absl::StatusCode::kUnimplemented);
}

TEST(Confined, a_program_has_neither_environment_nor_descriptors_nor_our_files) {
  ::setenv("CHASQUI_SECRET", "tell nobody", 1);
  const Descriptor open_here = file_of("tell nobody");
  const auto environment = run({"env"});
  ASSERT_TRUE(environment.ok()) << environment.status();
  EXPECT_EQ(environment->find("SECRET"), std::string::npos);
  // Of `ls` itself a fourth one.
  EXPECT_EQ(python("import os\nfor i in range(3, 64):\n  try: os.fstat(i); print(i)\n  except OSError: pass").value(),
            "");
  EXPECT_EQ(python("open('/tmp/chasqui-confined', 'w').write('x')").status().code(),
            absl::StatusCode::kInvalidArgument);
}

TEST(Confined, a_program_reaches_no_network_and_no_other_process) {
  const std::string refused = "\ntry:\n  f()\n  print('done')\nexcept OSError as e: print(e.errno)";
  EXPECT_EQ(python("import _socket\nf = _socket.socket" + refused).value(), "1\n");
  EXPECT_EQ(python("import os\nf = lambda: os.kill(os.getppid(), 0)" + refused).value(), "1\n");
  EXPECT_EQ(python("import os\nf = os.fork" + refused).value(), "1\n");
}

TEST(Confined, a_program_cannot_modify_an_existing_file) {
  const std::string path = absl::StrCat(::testing::TempDir(), "confined-", ::getpid());
  for (const char* call : {"truncate(p, 0)", "chmod(p, 0o777)", "chown(p, -1, -1)", "utime(p, (0, 0))", "unlink(p)",
                           "setxattr(p, 'user.a', b'b')", "open(p, os.O_RDONLY | os.O_TRUNC)", "fchmod(0, 0o777)"}) {
    ASSERT_TRUE(write_file_durably(path, "mine").ok());
    EXPECT_EQ(
        python(absl::StrCat("import os\np = '", path, "'\ntry: os.", call, "\nexcept OSError as e: print(e.errno)"))
            .value(),
        "1\n")
        << call;
    EXPECT_EQ(read_file(path).value_or(""), "mine") << call;
  }
  std::filesystem::remove(path);
}

TEST(Confined, a_program_ends_in_time_and_within_its_memory) {
  const auto begun = std::chrono::steady_clock::now();
  EXPECT_EQ(run({"sleep", "60"}, "", {milliseconds(100)}).status().code(), absl::StatusCode::kDeadlineExceeded);
  EXPECT_EQ(python("import os, time\nos.close(1)\nos.close(2)\ntime.sleep(60)", {milliseconds(500)}).status().code(),
            absl::StatusCode::kDeadlineExceeded);
  EXPECT_LT(std::chrono::steady_clock::now() - begun, std::chrono::seconds(20));
  EXPECT_EQ(run({"yes"}).status().code(), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(python("print(len(bytearray(3 << 30)))").status().code(), absl::StatusCode::kInvalidArgument);
}

}  // namespace confined_test
}  // namespace chasqui::cli
