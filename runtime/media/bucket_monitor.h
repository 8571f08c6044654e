// Watches the attachments' bucket for one process: whether it works, and whether it has the objects that rows name.
//
// Probes and audits have a thread each, so a long repair does not hide an outage. Thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

#include "proto/node_report.pb.h"
#include "runtime/base/io_throttle.h"
#include "runtime/config/config.h"
#include "runtime/media/object_audit.h"

namespace chasqui {

class BucketMonitor {
 public:
  using Report = peer::NodeReport::ObjectStore;

  // The references outlive it, and `files` has an object store. `on_change` is called on any thread when the report has
  // changed, but not after stop(). It must not call the monitor.
  // `is_admitted` returns whether the cluster has admitted this node, which cannot write to the bucket before that.
  BucketMonitor(const Config& config, const FileStore& files, const FileRows& rows, ObjectAudit::Owner owner,
                std::function<bool()> is_admitted, std::function<void()> on_change);
  ~BucketMonitor() { stop(); }
  BucketMonitor(const BucketMonitor&) = delete;
  BucketMonitor& operator=(const BucketMonitor&) = delete;

  void stop();  // Stop the object store first, or this waits for its requests.

  [[nodiscard]] Report report() const;
  // For `cluster verify`: runs an audit that also reads objects, on the calling thread.
  [[nodiscard]] Report verify(IoThrottle& throttle);

 private:
  void run_probes();
  [[nodiscard]] absl::Status probe();
  void run_audits();
  void publish_losses();  // with audit_mutex_
  void change(const std::function<void(Report&)>& edit);

  const Config& config_;
  const FileStore& files_;
  const std::function<bool()> is_admitted_;
  const std::function<void()> on_change_;
  IoThrottle throttle_;  // also ends the threads' pauses

  MonoTime next_write_probe_;  // These two belong to the probing thread.
  std::uint64_t failures_seen_ = 0;

  std::mutex audit_mutex_;
  ObjectAudit audit_;

  mutable std::mutex report_mutex_;
  Report report_;

  std::thread prober_;
  std::thread auditor_;
};

}  // namespace chasqui
