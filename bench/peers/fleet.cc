// Logs devices in and out, and checks each delivery. A message's text starts with "ID.SENDER.".
#include "bench/peers/fleet.h"

#include <charconv>
#include <cstdio>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "bench/realistic/population.h"

namespace chasqui::bench::peers {
namespace {

// Removes a number and its dot from the start of `text`.
std::size_t take_field(std::string_view& text) {
  std::size_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const auto digits = static_cast<std::size_t>(end - text.data());
  if (error != std::errc() || digits == text.size()) fail(absl::StrCat("received a foreign text: ", std::string(text)));
  text.remove_prefix(digits + 1);
  return number;
}

void announce(const char* line) {
  std::puts(line);
  std::fflush(stdout);
}

}  // namespace

Fleet::Fleet(Loop& loop, const ClientOptions& options, std::size_t users, const std::vector<Members>& groups)
    : loop_(loop), options_(options) {
  for (std::size_t user = 0; user < users; ++user) {
    const Client::Context context{loop, options_, *this, user};
    devices_.push_back({options.is_xmpp ? make_xmpp_client(context) : make_mqtt_client(context)});
  }
  for (std::size_t group = 0; group < groups.size(); ++group) {
    for (const std::size_t user : groups[group]) devices_[user].groups.push_back(group);
  }
}

void Fleet::log_in(const Selection& is_selected, bool is_returning) {
  const auto change = [is_returning](Device& device) { device.client->log_in(device.groups, is_returning); };
  change_each(is_selected, change, "devices did not log in");
}

void Fleet::log_out(const Selection& is_selected) {
  const auto change = [](Device& device) {
    device.is_logging_out = true;
    device.client->log_out();
  };
  change_each(is_selected, change, "devices did not log out");
}

void Fleet::change_each(const Selection& is_selected, const std::function<void(Device&)>& change, const char* problem) {
  constexpr std::size_t changing_max = 64;  // below mosquitto's listen backlog of 100
  std::size_t next = 0;
  const auto start_more = [&] {
    for (; next < devices_.size() && changing_ < changing_max; ++next) {
      if (!is_selected(next)) continue;
      ++changing_;
      change(devices_[next]);
    }
    return devices_.size() - next + changing_;
  };
  loop_.wait(start_more, problem);
}

void Fleet::send(Message message) {
  constexpr std::size_t in_flight_max = 10'000'000;
  if (in_flight_.size() == in_flight_max) {
    fail(absl::StrCat(in_flight_max, " messages are undelivered: lower the rate or shorten the run"));
  }
  const std::size_t id = counts_.direct_messages + counts_.group_messages;
  ++(message.to.is_group ? counts_.group_messages : counts_.direct_messages);
  const std::string text = realistic::message_text(random_, absl::StrCat(id, ".", message.sender, "."));
  devices_[message.sender].client->send_message(message.to, id, text);
  in_flight_.emplace(id, std::move(message));
}

void Fleet::schedule_notice(Clock::time_point time, std::size_t from, std::optional<std::size_t> to, Notice notice,
                            std::size_t message) {
  if (to) ++notices_in_flight_;
  if (notice == Notice::Read) ++counts_.read_markers;
  loop_.schedule(time, [=, this] { devices_[from].client->send_notice(to, notice, message); });
}

Fleet::Counts Fleet::measure_until(Clock::time_point time) {
  const Counts before = counts_;
  announce("start");
  loop_.run_until(time);
  announce("stop");
  return {.accepted = counts_.accepted - before.accepted, .deliveries = counts_.deliveries - before.deliveries};
}

void Fleet::wait_for_deliveries() {
  loop_.wait([this] { return in_flight_.size(); }, "messages were not accepted or did not reach all recipients");
  loop_.wait([this] { return notices_in_flight_; }, "receipts or typing notices were lost");
}

void Fleet::on_disconnected(std::size_t user) {
  if (!std::exchange(devices_[user].is_logging_out, false)) fail(absl::StrCat("device ", user, " lost its connection"));
  --changing_;
}

void Fleet::on_accepted(std::size_t id) {
  ++counts_.accepted;
  in_flight_.at(id).is_accepted = true;
  complete_if_done(id);
}

void Fleet::on_message(std::size_t user, std::string_view text) {
  const std::size_t id = take_field(text);
  if (take_field(text) == user) return;
  const auto entry = in_flight_.find(id);
  if (entry == in_flight_.end() || std::erase(entry->second.recipients, user) == 0) {
    fail(absl::StrCat("device ", user, " received message ", id, " twice, or is not one of its recipients"));
  }
  ++counts_.deliveries;
  on_delivered(user, id, entry->second);
  complete_if_done(id);
}

void Fleet::on_notice() {
  if (notices_in_flight_-- == 0) fail("the devices received more receipts and typing notices than were sent");
}

void Fleet::complete_if_done(std::size_t id) {
  if (const Message& message = in_flight_.at(id); !message.is_accepted || !message.recipients.empty()) return;
  const auto completed = in_flight_.extract(id);
  if (on_completed) on_completed(completed.mapped());
}

}  // namespace chasqui::bench::peers
