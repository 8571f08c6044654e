// Schedules the messages of bench_realistic and checks their delivery.
#include "bench/realistic/traffic.h"

#include <algorithm>
#include <charconv>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"

namespace chasqui::bench::realistic {
namespace {

constexpr std::chrono::seconds typing_time{1};
constexpr std::chrono::seconds reading_time{1};
constexpr std::chrono::seconds receipt_wait{3};
constexpr std::size_t messages_per_open_chat = 10;

}  // namespace

Traffic::Traffic(const Options& options, const Population& population, std::vector<ConversationId> groups,
                 Devices& devices)
    : options_(options),
      population_(population),
      groups_(std::move(groups)),
      devices_(devices),
      random_(options.seed),
      text_random_(options.seed),
      plan_timer_(devices.io()),
      visit_timer_(devices.io()) {}

void Traffic::start(Clock::time_point measure_from, Clock::time_point measure_until) {
  is_stopped_ = false;
  measure_from_ = measure_from;
  measure_until_ = measure_until;
  devices_.set_listener([this](std::size_t device, const client::Happening& event) { on_happening(device, event); });
  plan_messages(Clock::now() + lead_time);
  if (options_.visit_interval.count() > 0) plan_visit(0, Clock::now());
}

absl::Status Traffic::drain() {
  is_stopped_ = true;
  plan_timer_.cancel();
  visit_timer_.cancel();
  CHASQUI_TRY(devices_.wait([this] { return planned_ - counts_.accepted; }, "messages were not accepted"));
  CHASQUI_TRY(devices_.wait([this] { return online_deliveries_missing_; }, "deliveries were lost"));
  const auto deadline = Clock::now() + receipt_wait;
  CHASQUI_TRY(devices_.wait([&] { return Clock::now() < deadline ? receipts_missing() : 0; }, "receipts are missing"));
  return failure_;
}

absl::Status Traffic::run_messages(std::size_t count) {
  planned_max_ = planned_ + count;
  start(Clock::now(), Clock::time_point::max());
  CHASQUI_TRY(devices_.wait([this] { return planned_max_ - planned_; }, "messages were not planned"));
  planned_max_ = SIZE_MAX;
  return drain();
}

absl::Status Traffic::finish() {
  CHASQUI_TRY(drain());
  CHASQUI_TRY(devices_.wait([this] { return visitors_.size(); }, "offline users did not finish their sync"));
  CHASQUI_TRY(devices_.connect([](std::size_t user) { return !Population::is_online(user); }));
  CHASQUI_TRY(devices_.wait([this] { return deliveries_expected_ - counts_.deliveries; }, "deliveries were lost"));
  return failure_;
}

void Traffic::schedule(Clock::time_point time, std::function<void()> action) {
  const auto timer = std::make_shared<boost::asio::steady_timer>(devices_.io(), time);
  timer->async_wait([timer, action = std::move(action)](boost::system::error_code) { action(); });
}

// Plans the message that is due at `due` and all others within the lead time, then schedules the next call.
void Traffic::plan_messages(Clock::time_point due) {
  if (is_stopped_) return;
  std::exponential_distribution<double> gap_s(static_cast<double>(options_.messages_per_s));
  for (const auto horizon = Clock::now() + lead_time; due <= horizon;) {
    if (planned_ == planned_max_) return;
    const auto choice = options_.choose ? options_.choose(random_) : std::nullopt;
    if (choice || !options_.choose) plan_message(due, choice);
    due += std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(gap_s(random_)));
  }
  plan_timer_.expires_at(due - lead_time);
  plan_timer_.async_wait([this, due](boost::system::error_code cancelled) {
    if (!cancelled) plan_messages(due);
  });
}

void Traffic::plan_message(Clock::time_point due, const std::optional<Choice>& choice) {
  const std::size_t id = planned_++;
  const Message& message = undelivered_[id] = draw_message(due, choice);
  deliveries_expected_ += message.recipients.size();
  online_deliveries_missing_ +=
      static_cast<std::size_t>(std::ranges::count_if(message.recipients, Population::is_online));
  schedule(due, [this, id] { send(id); });
  if (!options_.has_typing) return;
  const std::size_t watcher = message.recipients.front();
  if (id % messages_per_open_chat == 0 && Population::is_online(watcher)) {
    devices_[watcher].watch({devices_.user(message.sender)});
    schedule(due + reading_time, [this, watcher] { devices_[watcher].watch({}); });
  }
  schedule(due - typing_time,
           [this, sender = message.sender, chat = message.chat] { devices_[sender].start_typing(chat); });
}

Traffic::Message Traffic::draw_message(Clock::time_point due, const std::optional<Choice>& choice) {
  ConversationId chat;
  Population::Members members;
  if (!choice && random_() % 100 < options_.group_percent) {
    const std::size_t group = random_() % groups_.size();
    members = population_.group_members(group);
    chat = groups_[group];
  } else {
    members = population_.direct_members(choice ? choice->direct_chat : random_() % population_.direct_chats);
    chat = ConversationId::direct(devices_.user(members[0]), devices_.user(members[1]));
  }
  const std::size_t drawn = members[random_() % members.size()];
  const std::size_t sender = Population::is_online(drawn) ? drawn : members.front();
  std::erase(members, sender);
  return {{due, choice ? choice->latencies : &latencies_}, chat, sender, std::move(members)};
}

// The offline users take turns at even intervals.
void Traffic::plan_visit(std::size_t number, Clock::time_point due) {
  visit_timer_.expires_at(due);
  visit_timer_.async_wait([this, number, due](boost::system::error_code cancelled) {
    if (cancelled || is_stopped_) return;
    const std::size_t offline = population_.users() - population_.online;
    const std::size_t user = Population::nth_offline(number % offline);
    if (visitors_.emplace(user, false).second) devices_[user].start();
    plan_visit(number + 1, due + Clock::duration(options_.visit_interval) / static_cast<Clock::rep>(offline));
  });
}

// The visitor stays long enough to acknowledge its messages.
void Traffic::end_visit(std::size_t user) {
  const auto visitor = visitors_.find(user);
  if (visitor == visitors_.end() || std::exchange(visitor->second, true)) return;
  schedule(Clock::now() + reading_time, [this, user] {
    leaving_ = user;
    devices_[user].stop();
    leaving_.reset();
    visitors_.erase(user);
  });
}

void Traffic::send(std::size_t id) {
  const Message& message = undelivered_.at(id);
  record(message.timing, &Latencies::sent);
  const OutboxSeq number = devices_[message.sender].send(message.chat, message_text(text_random_, absl::StrCat(id)));
  unaccepted_[{message.sender, message.chat, number}] = message.timing;
}

void Traffic::on_happening(std::size_t device, const client::Happening& happening) {
  if (const auto* accepted = std::get_if<client::SendAccepted>(&happening)) {
    if (const auto entry = unaccepted_.extract({device, accepted->conversation, accepted->outbox_seq})) {
      ++counts_.accepted;
      record(entry.mapped(), &Latencies::accepted);
    }
  } else if (const auto* received = std::get_if<client::Received>(&happening)) {
    if (UserId(received->event.sender()) != devices_.user(device)) on_received(device, *received);
  } else if (const auto* marks = std::get_if<client::MarksMoved>(&happening)) {
    if (marks->user != devices_.user(device)) on_receipt(device, *marks);
  } else if (std::holds_alternative<client::ReceiptsCounted>(happening)) {
    ++counts_.receipts;
  } else if (std::holds_alternative<client::TypingHeard>(happening)) {
    ++counts_.typing;
  } else if (std::holds_alternative<client::Synced>(happening)) {
    end_visit(device);
  } else if (std::holds_alternative<client::Disconnected>(happening) && device != leaving_) {
    ++counts_.lost_connections;
    failure_.Update(
        absl::UnavailableError(absl::StrCat("device ", device, " lost its connection: try a lower --rate")));
  }
}

void Traffic::on_received(std::size_t device, const client::Received& received) {
  std::size_t id = planned_;
  if (client::Payload payload; payload.ParseFromString(received.event.payload())) {
    std::from_chars(payload.text().data(), payload.text().data() + payload.text().size(), id);
  }
  const Seq seq(received.event.seq());
  const auto entry = undelivered_.find(id);
  if (entry == undelivered_.end() || std::erase(entry->second.recipients, device) == 0) {
    failure_.Update(absl::DataLossError(absl::StrCat("device ", device, " received an unexpected or duplicate event: ",
                                                     received.conversation.hex(), "/", seq.value())));
    return;
  }
  ++counts_.deliveries;
  const Message& message = entry->second;
  if (Population::is_online(device)) {
    --online_deliveries_missing_;
    record(message.timing, &Latencies::delivered);
    if (!message.chat.is_group()) awaited_receipts_[{message.sender, message.chat, seq}] = message.timing;
    schedule(Clock::now() + reading_time,
             [this, device, chat = message.chat, seq] { devices_[device].mark_read(chat, seq); });
  }
  if (message.recipients.empty()) undelivered_.erase(entry);
}

// A receipt is a watermark, so it covers the earlier messages of the chat too.
void Traffic::on_receipt(std::size_t device, const client::MarksMoved& marks) {
  ++counts_.receipts;
  const auto first = awaited_receipts_.lower_bound({device, marks.conversation, Seq()});
  const auto last = awaited_receipts_.upper_bound({device, marks.conversation, marks.delivered});
  for (auto entry = first; entry != last; ++entry) record(entry->second, &Latencies::receipt);
  awaited_receipts_.erase(first, last);
}

void Traffic::record(const Timing& timing, std::vector<double> Latencies::* kind) const {
  if (timing.due < measure_from_ || timing.due >= measure_until_) return;
  (timing.latencies->*kind).push_back(std::chrono::duration<double, std::milli>(Clock::now() - timing.due).count());
}

}  // namespace chasqui::bench::realistic
