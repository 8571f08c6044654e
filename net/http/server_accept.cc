// The part of Server that accepts sockets, and decides which of them it admits.
#include <algorithm>
#include <chrono>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "net/clock.h"
#include "net/http/http.h"
#include "net/http/server.h"

namespace chasqui {

namespace asio = boost::asio;

namespace {

constexpr Duration time_to_begin = milliseconds(1'500);  // from the socket to its request, on a slow line
constexpr Duration time_enough = seconds(3);
constexpr int accepts_per_turn_max = 64;

}  // namespace

void Server::accept() {
  acceptor_.async_accept(io_.get_executor(), [this](ErrorCode error, Socket socket) {
    if (error == asio::error::operation_aborted || is_stopping_) {
      return;
    }
    if (!error) {
      on_accepted(std::move(socket));
      // On a saturated thread, the next completion waits behind every other handler.
      for (int i = 0; i < accepts_per_turn_max && !error; ++i) {
        Socket next = acceptor_.accept(io_.get_executor(), error);
        if (!error) on_accepted(std::move(next));
      }
      return accept();
    }
    if (error == asio::error::connection_aborted) return accept();
    // The system is out of descriptors, most likely. The sockets that wait are not lost, but trying at once would
    // burn the CPU.
    owner_.on_net_event(absl::StrCat("cannot accept a connection: ", error.message()));
    accept_timer_.expires_after(std::chrono::milliseconds(100));
    accept_timer_.async_wait([this](ErrorCode cancelled) {
      if (!cancelled) {
        accept();
      }
    });
  });
}

void Server::on_accepted(Socket socket) {
  ErrorCode error;
  const Endpoint peer = socket.remote_endpoint(error);
  const Address address = error ? Address{} : to_address(peer.address());
  if (error || !(config_.trusted_proxies.contains(address) || admits(address))) {
    return;  // the socket closes here
  }
  const MonoTime now = mono_now();
  if (!config_.descriptors->has_room_for_connection() && !make_room()) {
    return refuse_for_lack_of_descriptors(std::move(socket), now);
  }
  if (sockets_that_wait() >= std::max<std::uint64_t>(1, config_.limits.sockets_before_hello_max) && !make_room()) {
    owner_.on_limit_reached(LimitId::sockets_before_hello_max);
    return turned_away_.tell(std::move(socket), crowded(static_cast<std::uint32_t>(turn_of_next(now).ns / 1'000'000)));
  }
  const std::uint64_t number = ++next_connection_;
  SslPointer ssl = config_.tls ? config_.tls->accepting(socket.native_handle()) : nullptr;
  if (config_.tls && !ssl) return;  // no memory for it: the socket closes here
  Duration wait{};
  if (ssl) {
    handshakes_.take(1, now);
    wait = handshakes_.wait(now);
  }
  auto connection = std::make_shared<HttpConnection>(*this, number, address,
                                                     Stream(std::move(socket), std::move(ssl), config_.limits));
  https_.emplace(number, connection);
  connection->start(wait);
}

// The response is not `crowded`, because another node may well have room.
void Server::refuse_for_lack_of_descriptors(Socket socket, MonoTime now) {
  if (now >= next_descriptor_warning_) {
    next_descriptor_warning_ = now + seconds(60);
    owner_.on_descriptors_exhausted(config_.descriptors->connections_max());
  }
  turned_away_.tell(std::move(socket), out_of_descriptors());
}

bool Server::admits(const Address& address) {
  if (is_loopback(address)) {
    return true;  // a proxy on this machine speaks for many
  }
  const std::uint64_t per_second =
      std::max<std::uint64_t>(1'000 / std::max<std::uint64_t>(config_.limits.connection_address_refill_ms, 1), 1);
  if (address_rates_.size() >= config_.limits.rate_entries_max && !address_rates_.contains(address)) {
    address_rates_.clear();  // everybody gets a new burst: rare, bounded, and cheaper than to order them
  }
  auto [entry, is_new] = address_rates_.try_emplace(address, config_.limits.connection_address_burst, per_second);
  if (entry->second.try_take(1, mono_now())) return true;
  owner_.on_limit_reached(LimitId::connection_address_burst);
  return false;
}

std::size_t Server::sockets_that_wait() const {
  return https_.size() - std::reduce(standings_.begin(), standings_.end());
}

// Who has begun is let finish, or on a slow line nobody ever would.
bool Server::make_room() {
  const MonoTime now = mono_now();
  const auto had_time = [now](const auto& entry) {
    return entry.second->standing() == Standing::Unknown && entry.second->had_time(now, time_enough);
  };
  auto oldest = std::find_if(https_.begin(), https_.end(),
                             [&](const auto& c) { return !c.second->is_answering() && had_time(c); });
  if (oldest == https_.end()) oldest = std::find_if(https_.begin(), https_.end(), had_time);
  if (oldest == https_.end()) return false;
  const auto connection = oldest->second;
  connection->abort();
  return true;
}

// As fast as they can be let in: by their handshakes, by their Hellos, and as the places of those before them come
// free.
Duration Server::turn_of_next(MonoTime now) {
  const Limits& limits = config_.limits;
  const std::uint64_t per_s =
      config_.tls ? std::min(limits.tls_handshakes_per_s, limits.hello_per_second) : limits.hello_per_second;
  const auto interval = [](Duration time, std::uint64_t count) {
    return Duration{time.ns / static_cast<std::int64_t>(std::max<std::uint64_t>(1, count))};
  };
  const Duration step = std::max(interval(seconds(1), per_s), interval(time_to_begin, limits.sockets_before_hello_max));
  return turns_.next(now, time_to_begin, step);
}

}  // namespace chasqui
