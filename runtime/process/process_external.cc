// Passes the ExternalWork of any node to the process's integrations.
#include <boost/asio/post.hpp>

#include "runtime/process/process_nodes.h"

namespace chasqui {

void ProcessNodes::on_external_work(const std::string& request, std::function<void(std::string)> done) {
  const auto health = [this](const auto& report) {
    boost::asio::post(reactors_[0]->io(), [this, report] { admin_.report_health(report); });
  };
  const char* silence = config_.is_rehearsal ? "this server is a rehearsal" : "";
  if (backup_.data_state() == DataState::Held) silence = "this node has the wrong data";
  integrations_->run(request, silence, health, done);
}

}  // namespace chasqui
