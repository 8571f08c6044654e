// /save of a chat: another command of this home does it, while the conversation goes on.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cli/args/options.h"

namespace chasqui::cli {

class ChatFiles {
 public:
  static constexpr std::size_t at_once_max = 4;

  struct Owner {
    std::function<void(const std::string&)> tell;  // a line for the person
    std::function<void()> on_idle;                 // nothing is under way any more
  };
  ChatFiles(boost::asio::io_context& io, const Options& options, Owner owner);
  // What is under way ends, and goes on where it stood once it is asked for again.
  ~ChatFiles();
  ChatFiles(const ChatFiles&) = delete;
  ChatFiles& operator=(const ChatFiles&) = delete;

  // `who`: as a command takes it.
  void save(const std::string& who, std::uint64_t seq);
  [[nodiscard]] bool is_busy() const { return !running_.empty(); }

 private:
  struct Running;
  void start(std::vector<std::string> words, std::string done, std::string failed);
  void read(const std::shared_ptr<Running>& running);
  void ended(const std::shared_ptr<Running>& running);

  boost::asio::io_context& io_;
  const Options& options_;
  const Owner owner_;
  std::vector<std::shared_ptr<Running>> running_;
};

}  // namespace chasqui::cli
