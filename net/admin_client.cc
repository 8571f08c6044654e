#include "net/admin_client.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>
#include <boost/json.hpp>
#include <chrono>
#include <utility>

namespace chasqui {

std::string admin_socket_path(const std::string& data_directory) {
  return data_directory + "/admin.sock";
}

absl::Status send_admin_command(const std::string& data_directory, const std::string& command,
                                const std::function<bool(std::string_view)>& on_line, std::uint32_t timeout_s) {
  using Protocol = boost::asio::local::stream_protocol;
  // Asio reports a path that is too long only by an exception.
  try {
    boost::asio::io_context io;
    Protocol::socket socket(io);
    socket.connect(Protocol::endpoint(admin_socket_path(data_directory)));
    boost::asio::write(socket, boost::asio::buffer(command + "\n"));
    for (std::string received;;) {
      boost::system::error_code failure = boost::asio::error::timed_out;
      std::size_t bytes = 0;
      boost::asio::async_read_until(socket, boost::asio::dynamic_buffer(received), '\n',
                                    [&](boost::system::error_code error, std::size_t line_bytes) {
                                      failure = error;
                                      bytes = line_bytes;
                                    });
      io.restart();
      timeout_s == 0 ? io.run() : io.run_for(std::chrono::seconds(timeout_s));
      if (failure) return absl::UnavailableError(failure.message());
      if (!on_line(std::string_view(received).substr(0, bytes - 1))) return absl::OkStatus();
      received.erase(0, bytes);
    }
  } catch (const boost::system::system_error& error) {
    return absl::UnavailableError(error.code().message());
  }
}

absl::StatusOr<boost::json::object> query_admin_socket(const std::string& data_directory, const std::string& command,
                                                       std::uint32_t timeout_s) {
  boost::json::value response;
  absl::Status status = send_admin_command(
      data_directory, command,
      [&response](std::string_view line) {
        boost::system::error_code ignored;  // an invalid line leaves the response null
        response = boost::json::parse(line, ignored);
        return false;
      },
      timeout_s);
  if (!status.ok()) return status;
  if (!response.is_object())
    return absl::UnimplementedError("the server does not support this action: upgrade chasquid");
  const boost::json::value* error = response.get_object().if_contains("error");
  if (error != nullptr && error->is_string()) return absl::FailedPreconditionError(std::string(error->get_string()));
  return std::move(response.get_object());
}

}  // namespace chasqui
