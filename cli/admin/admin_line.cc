#include "cli/admin/admin_line.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>

#include "absl/strings/str_cat.h"

namespace chasqui::cli {

namespace asio = boost::asio;
namespace json = boost::json;

absl::StatusOr<json::object> ask_admin(const std::string& data_directory, const std::string& line) {
  const std::string path = data_directory + "/admin.sock";
  std::string answer;
  try {
    asio::io_context io;
    asio::local::stream_protocol::socket socket(io);
    socket.connect(asio::local::stream_protocol::endpoint(path));
    asio::write(socket, asio::buffer(line + "\n"));
    asio::read_until(socket, asio::dynamic_buffer(answer), '\n');
  } catch (const boost::system::system_error& error) {
    return absl::UnavailableError(absl::StrCat("cannot connect to the admin socket ", path, " (",
                                               error.code().message(),
                                               "): run this command on a running node, as the server's user or as "
                                               "root, and pass the node's data directory with --data-dir"));
  }
  boost::system::error_code error;
  const json::value parsed = json::parse(answer, error);
  if (error || !parsed.is_object())
    return absl::UnimplementedError("the server does not support this action: upgrade chasquid");
  const json::object& object = parsed.get_object();
  if (const json::value* sentence = object.if_contains("error"); sentence != nullptr && sentence->is_string()) {
    return absl::FailedPreconditionError(std::string(sentence->get_string()));
  }
  return object;
}

}  // namespace chasqui::cli
