// The part of ProcessNodes that checks the files outside the stores without which a cluster node cannot start.
#include "core/base/text.h"
#include "net/peer/joining.h"
#include "runtime/base/logging.h"
#include "runtime/process/process_nodes.h"

namespace chasqui {
namespace {

// Returns false if the file is still damaged.
bool rewrite_if_damaged(const absl::Status& damage, const std::function<absl::Status()>& rewrite) {
  if (damage.ok()) return true;
  const absl::Status status = rewrite();
  logging::log(logging::Level::Error,
               status.ok() ? "a damaged identity file was rewritten from memory" : "an identity file is damaged",
               {{"reason", std_view(damage.message())},
                {"action", status.ok() ? std::string("No data was lost. Check the disk.")
                                       : "Do not restart this node. Fix the following error, and run chasqui cluster "
                                         "verify again: " +
                                             std::string(status.message())}});
  return status.ok();
}

}  // namespace

// Rebuilding a store would not repair these files, and its restart would fail on them, so they never count as damage of
// a store.
bool ProcessNodes::check_identity_files() {
  const bool is_id_intact = rewrite_if_damaged(identity_->verify_file(), [this] { return identity_->write(); });
  const bool is_memory_intact =
      rewrite_if_damaged(memory_->verify_file(), [this] { return memory_->write(); }) && is_id_intact;
  if (!member_) return is_memory_intact;
  const bool is_member_intact = rewrite_if_damaged(read_member(config_.data_dir).status(),
                                                   [this] { return write_member(config_.data_dir, *member_); });
  const absl::Status tls = member_->is_plain() ? absl::OkStatus() : own_peer_tls(config_.data_dir, *member_).status();
  if (!tls.ok()) {
    logging::log(logging::Level::Error, "an identity file is damaged",
                 {{"reason", std_view(tls.message())},
                  {"action", "Do not restart this node before you have restored peer.pem and peer.key from a copy."}});
  }
  return is_memory_intact && is_member_intact && tls.ok();
}

}  // namespace chasqui
