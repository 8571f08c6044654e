// Fetches the title, description and image of a web page for a user (docs/operating/link_previews.md).
//
// It has its own HttpSender, so it shares no exempt origins, connections or capacity with other outbound requests. It
// is thread-safe, and parses pages on its own thread. Images are never decoded.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "proto/api.pb.h"
#include "runtime/base/worker.h"
#include "runtime/outbound/http_sender.h"

namespace chasqui {

// Checks the configuration key link_previews.user_agent.
[[nodiscard]] absl::Status check_preview_user_agent(const std::string& user_agent);

class LinkPreviewer {
 public:
  // Called once, on any thread, unless the previewer is destroyed first.
  using Done = std::function<void(absl::StatusOr<api::ExternalResponse>)>;

  // `timeout` covers a whole preview, including its redirects and its image.
  LinkPreviewer(outbound::SenderConfig config, std::string user_agent,
                std::chrono::milliseconds timeout = std::chrono::seconds(8));
  ~LinkPreviewer() { http_.stop(); }

  // Fails with INVALID_ARGUMENT if `link` is malformed, and with RESOURCE_EXHAUSTED if too many previews are in
  // progress. Every other failure is the same NOT_FOUND, so that it does not reveal which internal names exist.
  void fetch(const std::string& link, const Done& done, bool is_for_guest = false);

  void set_cluster_hosts(const std::vector<std::string>& host_ports) { http_.set_cluster_hosts(host_ports); }

 private:
  struct Fetch;

  void download(const std::shared_ptr<Fetch>& fetch, std::string url, int redirects);
  void read_page(const std::shared_ptr<Fetch>& fetch, const std::string& url, const outbound::Response& page);
  // Responds with as much as has been fetched.
  void finish(Fetch& fetch);

  const std::string user_agent_;
  const std::chrono::milliseconds timeout_;
  std::atomic<std::size_t> in_progress_{0};
  outbound::HttpSender http_;
  Worker worker_;  // Declared last, so that it stops before the other members are destroyed.
};

}  // namespace chasqui
