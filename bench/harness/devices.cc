// Connects a load generator's devices and waits for their work to finish.
#include "bench/harness/devices.h"

#include <sys/resource.h>

#include <chrono>

#include "absl/strings/str_cat.h"

namespace chasqui::bench {
namespace {

client::Config device_config(Clients clients) {
  client::Config config = LoadClient::config({});
  config.is_quiet = clients == Clients::Current;
  return config;
}

}  // namespace

std::size_t descriptor_limit() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  return limit.rlim_max;
}

absl::Status reserve_descriptors(std::size_t devices) {
  const std::size_t needed = devices + 1'250;  // a server inherits the limit, and reserves this much with a small cache
  const rlimit limit{descriptor_limit(), descriptor_limit()};
  if (limit.rlim_max >= needed && ::setrlimit(RLIMIT_NOFILE, &limit) == 0) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat("this run needs ", needed, " file descriptors, but the limit is ",
                                                   limit.rlim_max, ": raise `ulimit -Hn` or use fewer devices"));
}

Devices::Devices(Clients clients) : options_{device_config(clients), {}, &frames_} {
  // A real client wakes every few seconds to notice a suspended machine. Here, that would only cost the generator CPU.
  options_.patience.sleeps_most = seconds(3600);
}

void Devices::add(const Servers& servers, const client::Credentials& user, const std::vector<std::string>& journal) {
  const std::size_t device = clients_.size();
  const auto listener = [this, device](LoadClient&, const client::Happening& event) { on_happening(device, event); };
  clients_.push_back(std::make_unique<LoadClient>(io_, servers.list(device), user, listener, options_, journal));
}

absl::Status Devices::connect(const std::function<bool(std::size_t)>& is_selected, std::chrono::seconds ramp) {
  constexpr std::size_t connecting_max = 200;
  std::size_t next = 0;
  const auto is_due = [&, start = std::chrono::steady_clock::now()] {
    return std::chrono::steady_clock::now() - start >= ramp * (static_cast<double>(next) / static_cast<double>(size()));
  };
  const auto start_more = [&] {
    for (; next < size() && connecting_.size() < connecting_max && is_due(); ++next) {
      if (is_selected && !is_selected(next)) continue;
      connecting_.push_back(next);
      clients_[next]->start();
    }
    return size() - next + connecting_.size();
  };
  absl::Status status = wait(start_more, "devices did not come online");
  if (status.ok() || connecting_.empty()) return status;
  return absl::UnavailableError(
      absl::StrCat(status.message(), "; connection status: ", clients_[connecting_.front()]->last_error().ToString()));
}

void Devices::disconnect() {
  for (const auto& client : clients_) client->stop();
  io_.poll();
}

void Devices::spread_keep_alives() {
  received_before_spread_.clear();
  for (const auto& client : clients_) received_before_spread_.push_back(client->websocket_messages_received());
  ping_if_silent(0, std::chrono::steady_clock::now());
}

// Schedules the turn of `device`, and from there those of the following devices.
void Devices::ping_if_silent(std::size_t device, std::chrono::steady_clock::time_point start) {
  constexpr std::chrono::microseconds interval = std::chrono::seconds(30);
  const auto count = static_cast<std::int64_t>(received_before_spread_.size());
  const auto index = static_cast<std::int64_t>(device);
  if (index == count) return;
  ping_timer_.expires_at(start + interval * index / count);
  ping_timer_.async_wait([this, device, start](boost::system::error_code cancelled) {
    if (cancelled) return;
    LoadClient& client = *clients_[device];
    const bool is_silent = client.websocket_messages_received() == received_before_spread_[device];
    if (is_silent && client.client().is_connected()) client.ping();
    ping_if_silent(device + 1, start);
  });
}

absl::Status Devices::wait(const std::function<std::size_t()>& remaining, std::string_view problem) {
  constexpr std::chrono::seconds patience{60};  // a client retries after up to 30 s
  std::chrono::steady_clock::time_point deadline;
  std::size_t previous = 0;
  while (refusal_.ok()) {
    const std::size_t count = remaining();
    if (count == 0) break;
    const auto time = std::chrono::steady_clock::now();
    if (count != std::exchange(previous, count)) deadline = time + patience;
    if (time > deadline) return absl::DeadlineExceededError(absl::StrCat(count, " ", std::string(problem)));
    io_.run_for(std::chrono::milliseconds(5));
  }
  return refusal_;
}

void Devices::on_happening(std::size_t device, const client::Happening& happening) {
  if (std::holds_alternative<client::Synced>(happening)) std::erase(connecting_, device);
  if (const auto* refused = std::get_if<client::SendRefused>(&happening)) {
    refusal_.Update(absl::InternalError(absl::StrCat("the server refused a message: ", refused->status.ToString())));
  }
  if (listener_) listener_(device, happening);
}

}  // namespace chasqui::bench
