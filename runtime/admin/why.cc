#include "runtime/admin/why.h"

#include <algorithm>
#include <ctime>
#include <map>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/keys.h"
#include "core/shard/chat_row.h"
#include "core/shard/group.h"
#include "core/shard/push_queue.h"
#include "core/wire/chat_settings.h"
#include "net/peer/peer_hello.h"
#include "proto/state.pb.h"
#include "runtime/admin/cluster_view.h"

namespace chasqui {

namespace {

constexpr std::size_t people_max = 20;  // told one by one: those who wait

std::string time_text(std::int64_t ms) {
  const std::time_t seconds = ms / 1'000;
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  char text[32];
  return {text, std::strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S UTC", &parts)};
}

// Names the processes of these core nodes. `own` is this process's ID, which on a standalone server may exceed 4095.
template <class Nodes>
std::string nodes_text(const Nodes& nodes, NodeId own) {
  std::string text;
  std::set<ProcessId> named;
  for (const auto node : nodes) {
    const ProcessId process = process_of(NodeId(node));
    if (!named.insert(process).second) continue;
    absl::StrAppend(&text, text.empty() ? "node " : ", node ",
                    process == process_of(own) ? own.value() : process.value());
  }
  return text;
}

std::string queue_text(const records::PushQueue& queue, const ConversationId& conversation, std::uint64_t seq) {
  const auto covers = [&](const records::PushQueue::Item& item) {
    return item.conversation() == conversation.str() && std::min(item.after(), item.mentions_after()) < seq &&
           seq <= item.head();
  };
  if (std::ranges::none_of(queue.items(), covers)) return "not pending";
  if (queue.failures() == 0) return "pending";
  return absl::StrCat("pending; attempt ", queue.failures() + 1, " is due at ",
                      time_text(queue.failed_ms() + queue.retry_after_ms()));
}

std::string mute_text(const client::ChatSettings& settings, std::int64_t time_ms) {
  if (!wire::is_muted(settings, time_ms)) return "";
  const bool has_end = settings.muted_until_ms() < wire::muted_indefinitely_ms;
  return absl::StrCat("; the chat is muted", has_end ? " until " + time_text(settings.muted_until_ms()) : "",
                      settings.allows_mentions() ? ", except for mentions" : "");
}

std::string quiet_text(const state::Account& account, std::int64_t time_ms) {
  client::Quiet quiet;
  if (!quiet.ParseFromString(account.quiet())) return "";
  if (time_ms < quiet.until_ms()) return "; do-not-disturb covers it";
  return quiet.periods().empty() ? "" : "; the user has quiet hours";
}

std::string service_text(const state::PushSubscription& push) {
  std::string text = push.last_success_ms() == 0
                         ? "; the service has accepted no push yet"
                         : "; the service last accepted a push at " + time_text(push.last_success_ms());
  if (push.last_error_ms() > push.last_success_ms())
    absl::StrAppend(&text, "; the attempt at ", time_text(push.last_error_ms()), " failed: ", push.last_error());
  return text;
}

// Describes a message that has been found.
class MessageReport {
 public:
  MessageReport(ClusterView& view, const ConversationId& conversation, client::Event event)
      : view_(view),
        conversation_(conversation),
        shard_(shard_of(conversation, view.first_cell_shards)),
        event_(std::move(event)) {}

  [[nodiscard]] std::string lines(const state::Header& header) const {
    std::string out = absl::StrCat("message ", event_.seq(), " of ", conversation_.hex(), ", from ",
                                   name_of(UserId(event_.sender())), "'s device ", event_.device(), ", accepted ",
                                   time_text(event_.time_ms()), "\non the disks of a majority", replication(), "\n");
    const std::vector<Person> people = members(header);
    std::size_t listed = 0;
    std::size_t have = 0;
    for (const Person& person : people) {
      const bool is_sender = event_.sender() == person.user.value();
      const bool has_it = is_sender || person.delivered >= event_.seq();
      have += has_it ? 1 : 0;
      if ((people.size() > 2 && has_it) || listed == people_max) continue;
      listed++;
      absl::StrAppend(&out, name_of(person.user), " ", is_sender ? "sent it" : delivery(person), "\n",
                      is_sender || event_.withheld() ? "" : pushes(person.user));
    }
    if (people.size() > 2) absl::StrAppend(&out, have, " of ", people.size(), " members have it\n");
    return out;
  }

 private:
  struct Person {
    UserId user;
    std::uint64_t delivered = 0;
    std::uint64_t read = 0;
    bool joined_later = false;
  };

  [[nodiscard]] std::vector<Person> members(const state::Header& header) const {
    std::vector<Person> people;
    if (!conversation_.is_group()) {
      for (const auto& member : header.members())
        people.push_back(
            {people.empty() ? conversation_.lower() : conversation_.higher(), member.delivered(), member.read()});
      return people;
    }
    // A member who has never confirmed a message has no watermarks.
    const auto all =
        view_.row<state::GroupMarks>(keys::group_marks(shard_, conversation_)).value_or(state::GroupMarks());
    const auto group = view_.row<state::Group>(keys::group(shard_, conversation_)).value_or(state::Group());
    for (const state::Member& member : group.members()) {
      const UserId user(member.user());
      const Seq seq(event_.seq());
      const shard::MemberMarks marks =
          shard::sees(member.intervals(), seq) ? shard::marks_of(all, user) : shard::MemberMarks();
      people.push_back({user, marks.delivered, marks.read, !shard::is_told(member, seq)});
    }
    return people;
  }

  [[nodiscard]] std::string replication() const {
    const auto state = view_.leader_state(shard_);
    if (!state) return "; which replicas have all of the log is unknown" + ask_the_leader(shard_);
    return absl::StrCat("; all of the log is at ", nodes_text(state->complete(), view_.own),
                        state->behind().empty() ? "" : "; the end of it is still to reach ",
                        nodes_text(state->behind(), view_.own), "; led by ",
                        nodes_text(std::vector{state->leader()}, view_.own));
  }

  // A leader of an older version serves rows, but reports its state only on its own admin socket.
  [[nodiscard]] std::string ask_the_leader(ShardId id) const {
    const ClusterView::Shard& shard = view_.shards[id];
    if (!shard.leader) return "; without a leader";
    return absl::StrCat(" (ask ", nodes_text(std::vector{shard.leader}, view_.own), ")");
  }

  [[nodiscard]] ShardId home_of(UserId user) const { return shard_of(user, view_.first_cell_shards); }

  [[nodiscard]] state::Account account_of(UserId user) const {
    if (!is_valid(user)) return {};
    return view_.row<state::Account>(keys::account(home_of(user), user)).value_or(state::Account());
  }

  [[nodiscard]] std::string name_of(UserId user) const {
    const state::Account account = account_of(user);
    return account.handle().empty() ? absl::StrCat("user ", user.value()) : account.handle();
  }

  [[nodiscard]] std::map<std::uint32_t, state::Device> devices_of(UserId user) const {
    std::map<std::uint32_t, state::Device> devices;
    const state::Account account = account_of(user);
    for (const std::uint32_t id : account.devices()) {
      if (auto device = view_.row<state::Device>(keys::device(home_of(user), user, DeviceId(id))))
        devices[id] = *std::move(device);
    }
    return devices;
  }

  [[nodiscard]] std::string delivery(const Person& person) const {
    if (event_.withheld()) return "is never told of it: the sender was blocked when it was sent";
    if (person.read >= event_.seq()) return "has read it";
    if (person.delivered >= event_.seq()) return "has it on a device, and has not read it";
    if (person.joined_later) return "joined after it was sent";

    const ShardId home = home_of(person.user);
    if (view_.shards[home].source == ClusterView::Source::None)
      return absl::StrCat("does not have it; the account is in shard ", home.value(), ", which cannot be read");
    std::string devices;
    for (const auto& [id, device] : devices_of(person.user)) {
      absl::StrAppend(&devices, devices.empty() ? "; devices " : ", ", id, " (", device.name(),
                      ", seen in the hour of ", time_text(device.last_seen_ms()), ")");
    }
    const auto state = view_.leader_state(home, person.user);
    const auto index = view_.row<state::Index>(keys::index(home, person.user, conversation_));
    if (devices.empty()) return "waits for a login: no device is logged in";
    if (!state) return absl::StrCat("does not have it; whether connected is unknown", ask_the_leader(home), devices);
    if (state->gateways().empty()) return "is not connected" + devices;
    return absl::StrCat(
        "is connected at ", nodes_text(state->gateways(), view_.own),
        index && index->head() >= event_.seq() ? ", and has not confirmed it yet" : ", and is about to hear of it",
        devices);
  }

  // Returns a line for each device with a push subscription.
  [[nodiscard]] std::string pushes(UserId user) const {
    const ShardId home = home_of(user);
    if (view_.shards[home].source == ClusterView::Source::None) return "";
    std::string out;
    for (const auto& [id, device] : devices_of(user)) {
      if (!device.has_push()) continue;
      const auto hidden = view_.row<state::Hidden>(keys::hidden(home, user, conversation_));
      const auto record = view_.row<records::Record>(shard::push_queue_key(home, user, DeviceId(id)));
      absl::StrAppend(&out, "  push to ", name_of(user), "'s device ", id, " (", device.name(),
                      "): ", queue_text(record.value_or(records::Record()).push_queue(), conversation_, event_.seq()),
                      mute_text(shard::ChatRow::of(hidden ? &*hidden : nullptr).settings, event_.time_ms()),
                      quiet_text(account_of(user), event_.time_ms()), service_text(device.push()), "\n");
    }
    return out;
  }

  ClusterView& view_;
  const ConversationId conversation_;
  const ShardId shard_;
  const client::Event event_;
};

// Only a leader can confirm that a row does not exist.
std::string finding(const Why& why, ClusterView& view) {
  const auto is_certain = [&view](ShardId id) { return view.shards[id].source == ClusterView::Source::Leader; };
  std::vector<UserId> users;
  std::string error;
  for (const std::string& handle : why.handles) {
    const ShardId shard = shard_of_handle(handle, view.first_cell_shards);
    users.emplace_back(view.row<state::Handle>(keys::handle(shard, handle)).value_or(state::Handle()).user());
    if (users.back() || !error.empty()) continue;
    error = is_certain(shard)
                ? absl::StrCat("error the cluster knows no user named ", handle, "\n")
                : absl::StrCat("error cannot look up the username ", handle, ": pass the conversation's ID instead\n");
  }
  if (!error.empty()) return error;

  const ConversationId conversation = why.conversation ? *why.conversation : ConversationId::direct(users[0], users[1]);
  const ShardId shard = shard_of(conversation, view.first_cell_shards);
  const auto header = view.row<state::Header>(keys::header(shard, conversation));
  const std::uint64_t head = header ? header->head() : 0;
  const std::uint64_t seq = why.seq == 0 ? head : why.seq;
  if (header && seq > 0 && seq <= head) {
    if (auto event = view.row<client::Event>(keys::event(shard, conversation, Seq(seq))))
      return MessageReport(view, conversation, *std::move(event)).lines(*header);
  }
  if (!is_certain(shard))
    return absl::StrCat("error cannot look up the message in conversation ", conversation.hex(), "\n");
  if (head == 0) return "error that conversation has no messages\n";
  if (seq <= head) return absl::StrCat("error message ", seq, " is no longer stored\n");
  return absl::StrCat("error there is no message ", seq, ": the last one is ", head, "\n");
}

}  // namespace

absl::StatusOr<Why> Why::parse(const std::vector<std::string>& words) {
  Why why;
  const absl::Status usage = absl::InvalidArgumentError(
      "usage: why CONVERSATION [SEQ], where CONVERSATION is two usernames (ana/beto) or an ID of 32 hexadecimal "
      "digits");
  if (words.empty() || words.size() > 2 ||
      (words.size() == 2 && (!absl::SimpleAtoi(words[1], &why.seq) || why.seq == 0))) {
    return usage;
  }
  why.conversation = ConversationId::from_hex(absl::AsciiStrToLower(words[0]));
  if (!why.conversation) {
    for (const std::string& name : std::vector<std::string>(absl::StrSplit(absl::AsciiStrToLower(words[0]), '/'))) {
      why.handles.emplace_back(name.substr(name.starts_with('@') ? 1 : 0));
    }
    if (why.handles.size() != 2) {
      return usage;
    }
  }
  return why;
}

std::string Why::text(ClusterView& view) const {
  std::string lines = finding(*this, view);
  for (const auto& [id, shard] : view.shards) {
    if (shard.source == ClusterView::Source::Leader) continue;
    absl::StrAppend(&lines, "shard ", id.value(), shard.holders.empty() ? "" : " at ",
                    nodes_text(shard.holders, view.own), " has no leader that responds: ",
                    shard.source == ClusterView::Source::LocalReplica
                        ? "this node used its own replica, which may be out of date\n"
                        : "run this command on a node that stores it, or see chasqui cluster status\n");
  }
  return lines;
}

}  // namespace chasqui
