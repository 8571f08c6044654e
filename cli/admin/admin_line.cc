#include "cli/admin/admin_line.h"

#include "absl/strings/str_cat.h"
#include "net/admin_client.h"

#include <chrono>
#include <thread>

namespace chasqui::cli {

absl::StatusOr<boost::json::object> ask_admin(const std::string& data_directory, const std::string& line) {
  absl::StatusOr<boost::json::object> response = query_admin_socket(data_directory, line);
  if (!absl::IsUnavailable(response.status())) return response;
  return absl::UnavailableError(absl::StrCat("cannot connect to the admin socket ", admin_socket_path(data_directory),
                                             " (", response.status().message(),
                                             "): run this command on a running node, as the server's user or as "
                                             "root, and pass the node's data directory with --data-dir. If no node can "
                                             "run, see `chasqui cluster advise --help`"));
}

absl::StatusOr<boost::json::object> ask_until_done(const std::string& data_directory, const std::string& line) {
  // One attempt takes several seconds while the cluster map has no leader.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  for (;;) {
    absl::StatusOr<boost::json::object> answer = ask_admin(data_directory, line);
    if (!answer.ok() || !answer->contains("why")) return answer;
    if (std::chrono::steady_clock::now() >= deadline) {
      return absl::UnavailableError(
          absl::StrCat(answer->at("why").as_string().c_str(),
                       ". The cluster has not confirmed this command for a minute. `chasqui cluster status` shows "
                       "which nodes are missing and, once they are back, whether it took effect"));
    }
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

}  // namespace chasqui::cli
