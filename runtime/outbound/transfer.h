// One request in flight: its settings, the guard on its connections, and its result.
#pragma once

#include <string>
#include <utility>

#include "net/curl/request.h"
#include "runtime/outbound/cluster_addresses.h"
#include "runtime/outbound/http_sender.h"
#include "runtime/outbound/send_queue.h"

namespace chasqui::outbound {

// The error for a request that the guard refuses. `problem` continues a sentence that starts with the origin.
[[nodiscard]] absl::Status guard_error(const std::string& origin, const char* problem);

class Transfer {
 public:
  // `cluster` must outlive the transfer.
  Transfer(Job job, const ClusterAddresses& cluster) : job_(std::move(job)), cluster_(cluster) {}
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  // The returned request refers to this transfer, which must outlive it.
  [[nodiscard]] curl::Request request(const SenderConfig& config);
  [[nodiscard]] absl::StatusOr<Response> response(curl::Result result) const;

  [[nodiscard]] const Job& job() const { return job_; }

 private:
  [[nodiscard]] bool permits_address(const sockaddr* address, socklen_t size) const;
  [[nodiscard]] absl::Status failure(const curl::Result& result) const;

  Job job_;
  const ClusterAddresses& cluster_;
};

}  // namespace chasqui::outbound
