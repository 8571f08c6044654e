#include "runtime/base/log_writer.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <string>
#include <thread>

#include "storage/durable_file.h"

namespace chasqui::logging::log_writer_test {
namespace {

template <class Condition>
bool becomes_true(Condition condition) {
  for (int i = 0; i < 6'000 && !condition(); ++i) std::this_thread::sleep_for(std::chrono::milliseconds(5));
  return condition();
}

std::string numbered_line(std::size_t number) {
  return std::to_string(10'000 + number) + std::string(994, 'x') + "\n";
}

class PipedLog : public ::testing::TestWithParam<int> {};
INSTANTIATE_TEST_SUITE_P(BlockingOrNot, PipedLog, ::testing::Values(0, O_NONBLOCK));

TEST_P(PipedLog, a_stalled_reader_blocks_no_caller_and_later_gets_whole_lines_in_order) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe2(ends.data(), GetParam()), 0);
  const storage::Fd reader(ends[0]);
  LogWriter log(storage::Fd(ends[1]).get());
  ASSERT_EQ(::fcntl(reader.get(), F_SETFL, O_NONBLOCK), 0);

  constexpr std::size_t lines = 3'000;
  for (std::size_t i = 0; i < lines; ++i) log.write(numbered_line(i));
  EXPECT_TRUE(becomes_true([&] { return log.health().message() == "writes to stderr block"; }));
  EXPECT_EQ(log.take_dropped(), 0U) << "the notice would be dropped too";

  std::string received;
  std::uint64_t dropped = 0;
  ASSERT_TRUE(becomes_true([&] {
    dropped += log.take_dropped();
    std::array<char, 65'536> buffer{};
    for (ssize_t count = 0; (count = ::read(reader.get(), buffer.data(), buffer.size())) > 0;)
      received.append(buffer.data(), static_cast<std::size_t>(count));
    return dropped > 0;
  }));
  EXPECT_TRUE(log.health().ok());
  ASSERT_EQ(received.size(), (lines - dropped) * 1'000);
  EXPECT_GE(received.size() + 1'000, LogWriter::queued_bytes_max);
  for (std::size_t i = 0; i < 1'000; ++i) ASSERT_EQ(received.substr(i * 1'000, 1'000), numbered_line(i));
}

TEST(LogWriter, a_full_disk_is_named) {
  LogWriter log(storage::Fd(::open("/dev/full", O_WRONLY | O_CLOEXEC)).get());
  log.write("line\n");
  EXPECT_TRUE(becomes_true([&] { return log.health().message() == "No space left on device"; }));
}

}  // namespace
}  // namespace chasqui::logging::log_writer_test
