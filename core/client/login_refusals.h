// Decides when a client believes that its login is unknown.
//
// A server gives a reason when it refuses a login that it knows. A refusal without one may instead come from another
// cluster, such as a node that has lost its disk and runs as a new server. The client therefore asks all of its servers
// first, and asks a single URL several times, because that may be a load balancer.
#pragma once

#include <cstdint>
#include <set>

#include "core/base/now.h"

namespace chasqui::client {

// One entry of the owner's list of servers. The owner moves on to the next one whenever a connection ends.
struct ListedServer {
  std::uint32_t index = 0;
  std::uint32_t count = 0;  // 0: the owner does not say, and the first refusal is believed
};

class LoginRefusals {
 public:
  static constexpr std::uint32_t refusals_min = 3;
  // How long a minority's refusals are doubted. The other servers may be gone permanently.
  static constexpr Duration doubt_max = seconds(300);
  // The delay for Verdict::AskSoon. A client that guesses its device ID asks every server about every guess.
  static constexpr Duration pause = milliseconds(150);

  enum class Verdict : std::uint8_t { AskSoon, AskLater, Believe };

  void set_server(ListedServer server) {
    if (server.count != server_.count) clear();
    server_ = server;
  }

  // Records that the current server has refused the login without a reason.
  [[nodiscard]] Verdict add(MonoTime now) {
    if (refusals_++ == 0) first_at_ = now;
    const bool has_asked_all = !refusers_.insert(server_.index).second || refusers_.size() == server_.count;
    if (server_.count > 0) {
      if (!has_asked_all || refusals_ < refusals_min) return Verdict::AskSoon;
      if (2 * refusers_.size() <= server_.count && now - first_at_ < doubt_max) return Verdict::AskLater;
    }
    clear();
    return Verdict::Believe;
  }

  // Call it when a server has recognized the login.
  void clear() {
    refusers_.clear();
    refusals_ = 0;
  }

  void check_invariants() const;  // invariants.cc

 private:
  ListedServer server_;
  std::set<std::uint32_t> refusers_;
  std::uint32_t refusals_ = 0;
  MonoTime first_at_;
};

}  // namespace chasqui::client
