#include "cli/chat/chat_files.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/format/printable.h"

namespace chasqui::cli {
namespace {

constexpr std::size_t words_max = 4'096;  // of what a command says

// Its process, or 0. What it says goes to `said`.
pid_t spawn(const std::vector<std::string>& words, int said) {
  std::vector<char*> argv;
  for (const std::string& word : words) argv.push_back(const_cast<char*>(word.c_str()));
  argv.push_back(nullptr);
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  ::posix_spawn_file_actions_adddup2(&files, said, STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, said, STDERR_FILENO);
  pid_t pid = 0;
  const int failed = ::posix_spawn(&pid, "/proc/self/exe", &files, nullptr, argv.data(), environ);
  ::posix_spawn_file_actions_destroy(&files);
  return failed == 0 ? pid : 0;
}

}  // namespace

struct ChatFiles::Running {
  explicit Running(boost::asio::io_context& io) : said(io) {}
  pid_t pid = 0;
  boost::asio::posix::stream_descriptor said;
  std::array<char, 1'024> piece{};
  std::string words;
  std::string done;
  std::string failed;
};

ChatFiles::ChatFiles(boost::asio::io_context& io, const Options& options, Owner owner)
    : io_(io), options_(options), owner_(std::move(owner)) {}

ChatFiles::~ChatFiles() {
  for (const auto& running : running_) {
    ::kill(running->pid, SIGTERM);
    ::waitpid(running->pid, nullptr, 0);
  }
}

void ChatFiles::save(const std::string& who, std::uint64_t seq) {
  start({"save", "--", who, absl::StrCat(seq)}, "saved as ", absl::StrCat("#", seq, " was not saved: "));
}

void ChatFiles::start(std::vector<std::string> words, std::string done, std::string failed) {
  if (running_.size() >= at_once_max)
    return owner_.tell("cannot start the download: four are already in progress, so wait for one to finish");
  std::vector<std::string> all{"chasqui", "--home", options_.home};
  if (!options_.server.empty()) all.insert(all.end(), {"--server", options_.server});
  if (!options_.ca_file.empty()) all.insert(all.end(), {"--ca-file", options_.ca_file});
  all.insert(all.end(), words.begin(), words.end());
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return owner_.tell("cannot start the download: too many open files");
  const auto running = std::make_shared<Running>(io_);
  running->said.assign(ends[0]);
  running->pid = spawn(all, ends[1]);
  ::close(ends[1]);
  if (running->pid == 0) return owner_.tell("cannot start the download: failed to create a child process");
  running->done = std::move(done);
  running->failed = std::move(failed);
  running_.push_back(running);
  read(running);
}

void ChatFiles::read(const std::shared_ptr<Running>& running) {
  running->said.async_read_some(
      boost::asio::buffer(running->piece),
      [this, weak = std::weak_ptr<Running>(running)](boost::system::error_code error, std::size_t count) {
        const std::shared_ptr<Running> still = weak.lock();
        if (still == nullptr) return;  // the chat has ended
        const std::size_t room = words_max - still->words.size();
        still->words.append(still->piece.data(), std::min(count, room));
        error ? ended(still) : read(still);
      });
}

void ChatFiles::ended(const std::shared_ptr<Running>& running) {
  int status = 0;
  ::waitpid(running->pid, &status, 0);
  std::erase(running_, running);
  const bool is_done = WIFEXITED(status) && WEXITSTATUS(status) == 0;
  std::string_view words = running->words;
  while (!words.empty() && words.back() == '\n') words.remove_suffix(1);
  constexpr std::string_view program = "chasqui: ";
  if (words.substr(0, program.size()) == program) words.remove_prefix(program.size());
  // Of what was sent the chat shows the message itself.
  if (!is_done || !running->done.empty()) {
    owner_.tell(absl::StrCat(is_done ? running->done : running->failed, printable(words, ", ")));
  }
  if (running_.empty()) owner_.on_idle();
}

}  // namespace chasqui::cli
