// One request in flight: its libcurl options, the guard on its connections, and its result.
#pragma once

#include <curl/curl.h>

#include <string>

#include "runtime/outbound/cluster_addresses.h"
#include "runtime/outbound/http_sender.h"
#include "runtime/outbound/send_queue.h"

namespace chasqui::outbound {

// The error for a request that the guard refuses. `problem` continues a sentence that starts with the origin.
[[nodiscard]] absl::Status guard_error(const std::string& origin, const char* problem);

class Transfer {
 public:
  // `multi` and `cluster` must outlive the transfer.
  Transfer(Job job, CURLM* multi, const ClusterAddresses& cluster)
      : job_(std::move(job)), multi_(multi), cluster_(cluster) {}
  ~Transfer();
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  // Returns false if libcurl rejects an option or is out of memory. The request is then not sent.
  [[nodiscard]] bool start(const SenderConfig& config);
  [[nodiscard]] absl::StatusOr<Response> take_result(CURLcode code);

  [[nodiscard]] CURL* handle() const { return handle_; }
  [[nodiscard]] const Job& job() const { return job_; }

 private:
  static curl_socket_t open_guarded_socket(void* self, curlsocktype purpose, curl_sockaddr* address);
  static std::size_t receive_header(char* data, std::size_t size, std::size_t count, void* self);
  static std::size_t receive_body(char* data, std::size_t size, std::size_t count, void* self);
  [[nodiscard]] bool accept_header(std::string_view line);
  [[nodiscard]] absl::Status failure(CURLcode code) const;

  Job job_;
  CURLM* multi_;
  const ClusterAddresses& cluster_;
  CURL* handle_ = curl_easy_init();
  curl_slist* headers_ = nullptr;
  Response response_;
  std::size_t header_bytes_ = 0;
  bool is_compressed_ = false;
  bool has_refused_address_ = false;
  bool has_allowed_address_ = false;
};

}  // namespace chasqui::outbound
