// The cluster of a scenario, and its clients' connections. No fault is active while a request runs.
#pragma once

#include <map>
#include <string>

#include "core/testing/nodes.h"
#include "sim/draw.h"
#include "sim/spec/operations.h"

namespace chasqui::sim::spec {

class Testbed {
 public:
  Testbed(State& state, Dice& dice, std::size_t nodes);

  // Sends the request to a random node, and fetches all pages of a list.
  [[nodiscard]] Response send(const Request& request);
  [[nodiscard]] FileAnswer download(const Login& login, const DownloadCall& file);
  // Runs the cluster until the next step begins. Returns what it has sent to endpoints, and to the sessions that
  // remain.
  [[nodiscard]] Deliveries finish_step();

  // Kills and restarts one node or all, with the state's policy and an empty cache.
  void restart(bool all_nodes);
  void add_cell();

  [[nodiscard]] std::uint64_t node_steps() const { return cluster_.steps(); }

 private:
  struct Session {
    testing::Client client;
    std::size_t frames_read = 0;
    std::map<std::uint64_t, std::string> partial_texts = {};  // by digest
  };

  template <class Condition>
  void await(const Condition& is_done);
  Response call(const Request& request, const Message& body);
  void fetch_other_pages(const Request& request, Response& response);
  bool upload_attachments(const Request& request);
  Response exchange(const testing::Client& client, client::ClientFrame frame);
  Response connect(Login& login);
  void disconnect(LoginId id);
  void type_while_watched(const Login& watcher);
  void collect_frames(Session& session, client::ServerMessage& out);

  State& state_;
  Dice& dice_;
  testing::Nodes cluster_;
  std::map<LoginId, Session> sessions_;
  Deliveries seen_;
  std::uint64_t last_id_ = 1'000'000;  // above the calls that the cluster numbers itself
  std::uint32_t cells_ = 0;
};

}  // namespace chasqui::sim::spec
