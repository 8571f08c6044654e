// `chasquid admin`: sends one command to the admin socket and prints the response.
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>
#include <cstdio>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/admin/admin.h"

namespace chasqui {

int run_admin_command(const std::string& data_dir, const std::vector<std::string>& words) {
  namespace asio = boost::asio;
  using Socket = asio::local::stream_protocol::socket;
  const std::string path = data_dir + "/admin.sock";
  std::string command;
  for (const std::string& word : words) {
    absl::StrAppend(&command, command.empty() ? "" : " ", word);
  }
  std::uint64_t lines = 1;
  if (words.size() == 3 && words[0] == "provision" && !absl::SimpleAtoi(words[1], &lines)) {
    lines = 1;  // the server says what is wrong with it
  }
  try {
    asio::io_context io;
    Socket socket(io);
    socket.connect(Socket::endpoint_type(path));
    asio::write(socket, asio::buffer(command + "\n"));
    std::string in;
    bool is_refused = false;
    const bool is_text = !words.empty() && words[0] == "why";
    for (; lines > 0; lines -= is_text ? 0 : 1) {
      const std::size_t bytes = asio::read_until(socket, asio::dynamic_buffer(in), '\n');
      if (is_text && bytes == 1) {
        break;
      }
      std::fwrite(in.data(), 1, bytes, stdout);
      is_refused = is_refused || in.rfind("error ", 0) == 0;
      if (in.rfind("error the commands", 0) == 0) {
        lines = 1;
      }
      in.erase(0, bytes);
    }
    std::fflush(stdout);
    return is_refused ? 1 : 0;
  } catch (const boost::system::system_error& error) {
    std::fprintf(stderr,
                 "chasquid: cannot reach the server through %s: %s. Check --data-dir and that the server is running.\n",
                 path.c_str(), error.code().message().c_str());
    return 3;
  }
}

}  // namespace chasqui
