#include "runtime/admin/why.h"

#include <algorithm>
#include <ctime>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/keys.h"
#include "core/shard/chat_row.h"
#include "core/shard/push_queue.h"
#include "core/wire/chat_settings.h"
#include "net/peer/peer_hello.h"
#include "proto/state.pb.h"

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

template <class Message>
std::optional<Message> row(const Store& store, const std::string& key) {
  const std::optional<std::string> value = store.get(key);
  Message message;
  return value && message.ParseFromString(*value) ? std::optional(std::move(message)) : std::nullopt;
}

// 0: this node has nothing of the shard, 1: it has a replica, 2: it leads it.
int knowledge(const ShardStanding& standing, NodeId id) {
  return standing.replicas.empty() ? 0 : standing.leader == id ? 2 : 1;
}

// Names the processes of these core nodes. `own` is this process's ID, which on a standalone server may exceed 4095.
std::string nodes_text(const std::vector<NodeId>& nodes, NodeId own) {
  std::string text;
  std::set<ProcessId> named;
  for (const NodeId node : nodes) {
    const ProcessId process = process_of(node);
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

}  // namespace

absl::StatusOr<Why> Why::parse(const std::vector<std::string>& words) {
  Why why;
  const absl::Status usage = absl::InvalidArgumentError(
      "usage: why CONVERSATION [SEQ], where CONVERSATION is two usernames (ana/beto) or an ID of 32 hexadecimal "
      "digits");
  if (words.empty() || words.size() > 2 ||
      (words.size() == 2 && (!absl::SimpleAtoi(words[1], &why.seq_) || why.seq_ == 0))) {
    return usage;
  }
  why.conversation_ = ConversationId::from_hex(absl::AsciiStrToLower(words[0]));
  if (!why.conversation_) {
    for (const std::string& name : std::vector<std::string>(absl::StrSplit(absl::AsciiStrToLower(words[0]), '/'))) {
      why.handles_.emplace_back(name.substr(name.starts_with('@') ? 1 : 0));
    }
    if (why.handles_.size() != 2) {
      return usage;
    }
    why.users_.resize(2);
  }
  return why;
}

void Why::look(int pass, const Node& node, NodeId id, const Store& store, ShardCount shards) {
  if (!own_) own_ = id;
  if (pass == 0) {
    return look_up_names(node, store, shards);
  }
  if (pass == 1) {
    return look_at_conversation(node, id, store, shards);
  }
  for (Person& person : people_) {
    look_at_person(person, node, id, store, shards);
  }
}

void Why::look_up_names(const Node& node, const Store& store, ShardCount shards) {
  for (std::size_t i = 0; i < handles_.size(); i++) {
    const ShardId shard = shard_of_handle(handles_[i], shards);
    if (node.standing(shard).replicas.empty()) {
      continue;
    }
    if (const auto claim = row<state::Handle>(store, keys::handle(shard, handles_[i]))) {
      users_[i] = UserId(claim->user());
    }
  }
  if (handles_.size() == 2 && users_[0] && users_[1]) {
    conversation_ = ConversationId::direct(users_[0], users_[1]);
  }
}

void Why::look_at_conversation(const Node& node, NodeId id, const Store& store, ShardCount shards) {
  if (!conversation_) {
    return;
  }
  const ShardId shard = shard_of(*conversation_, shards);
  ShardStanding standing = node.standing(shard);
  const int known = knowledge(standing, id);
  const auto header = row<state::Header>(store, keys::header(shard, *conversation_));
  if (known <= known_ || !header) {
    return;
  }
  known_ = known;
  standing_ = std::move(standing);
  head_ = header->head();
  event_ = row<client::Event>(store, keys::event(shard, *conversation_, Seq(seq_ == 0 ? head_ : seq_)));
  people_.clear();
  const auto add = [&](UserId user, std::uint64_t delivered, std::uint64_t read) {
    Person person;
    person.user = user;
    person.delivered = delivered;
    person.read = read;
    person.is_withheld = event_ && event_->withheld() && event_->sender() != user.value();
    people_.push_back(std::move(person));
  };
  if (!conversation_->is_group()) {
    const UserId users[] = {conversation_->lower(), conversation_->higher()};
    for (int i = 0; i < header->members_size(); i++) {
      add(users[i], header->members(i).delivered(), header->members(i).read());
    }
    return;
  }
  const auto marks = row<state::GroupMarks>(store, keys::group_marks(shard, *conversation_));
  for (int i = 0; marks && i < marks->users_size(); i++) {
    add(UserId(marks->users(i)), marks->delivered(i), marks->read(i));
  }
}

void Why::look_at_person(Person& person, const Node& node, NodeId id, const Store& store, ShardCount shards) const {
  const ShardId shard = shard_of(person.user, shards);
  const int known = knowledge(node.standing(shard), id);
  if (known <= person.known) {
    return;
  }
  person.known = known;
  person.nodes = node.nodes_of(person.user);
  const auto index = row<state::Index>(store, keys::index(shard, person.user, *conversation_));
  person.head = index ? index->head() : 0;
  person.devices.clear();
  const auto account = row<state::Account>(store, keys::account(shard, person.user));
  if (!account) {
    return;
  }
  person.handle = account->handle();
  for (const std::uint32_t device : account->devices()) {
    if (const auto found = row<state::Device>(store, keys::device(shard, person.user, DeviceId(device)))) {
      person.devices.push_back({device, found->name(), found->last_seen_ms()});
    }
  }
  look_at_pushes(person, store, shard);
}

void Why::look_at_pushes(Person& person, const Store& store, ShardId shard) const {
  person.pushes.clear();
  if (!event_ || event_->sender() == person.user.value() || person.is_withheld) return;
  const auto hidden = row<state::Hidden>(store, keys::hidden(shard, person.user, *conversation_));
  const client::ChatSettings settings = shard::ChatRow::of(hidden ? &*hidden : nullptr).settings;
  const auto account = row<state::Account>(store, keys::account(shard, person.user)).value_or(state::Account());
  for (const Device& device : person.devices) {
    const auto stored = row<state::Device>(store, keys::device(shard, person.user, DeviceId(device.id)));
    if (!stored || !stored->has_push()) continue;
    const auto record = row<records::Record>(store, shard::push_queue_key(shard, person.user, DeviceId(device.id)));
    absl::StrAppend(&person.pushes, "  push to ", person.handle, "'s device ", device.id, " (", device.name,
                    "): ", queue_text(record.value_or(records::Record()).push_queue(), *conversation_, event_->seq()),
                    mute_text(settings, event_->time_ms()), quiet_text(account, event_->time_ms()),
                    service_text(stored->push()), "\n");
  }
}

std::string Why::name_of(UserId user) const {
  const auto person = std::find_if(people_.begin(), people_.end(), [&](const Person& p) { return p.user == user; });
  return person == people_.end() || person->handle.empty() ? absl::StrCat("user ", user.value()) : person->handle;
}

std::string Why::what_of(const Person& person) const {
  const std::uint64_t seq = event_->seq();
  if (event_->sender() == person.user.value()) {
    return "sent it";
  }
  if (person.is_withheld) {
    return "is never told of it: the sender was blocked when it was sent";
  }
  if (person.read >= seq) {
    return "has read it";
  }
  if (person.delivered >= seq) {
    return "has it on a device, and has not read it";
  }
  if (person.known == 0) {
    return "does not have it; ask the node that leads the user's shard";
  }
  if (person.devices.empty()) {
    return "waits for a login: no device is logged in";
  }
  std::string devices;
  for (const Device& device : person.devices) {
    absl::StrAppend(&devices, devices.empty() ? "" : ", ", device.id, " (", device.name, ", seen in the hour of ",
                    time_text(device.last_seen_ms), ")");
  }
  if (!person.nodes.empty()) {
    return absl::StrCat("is connected at ", nodes_text(person.nodes, own_),
                        person.head < seq ? ", and is about to hear of it" : ", and has not confirmed it yet",
                        "; devices ", devices);
  }
  return absl::StrCat(person.known == 2 ? "is not connected"
                                        : "does not have it; whether connected, the leader of the user's shard knows",
                      "; devices ", devices);
}

std::string Why::text() const {
  for (std::size_t i = 0; i < handles_.size(); i++) {
    if (!users_[i]) {
      return absl::StrCat("error this node knows no user named ", handles_[i], "\n");
    }
  }
  if (known_ == 0) {
    return "error this node has no messages of that conversation: it is empty, or you must run this command on a node "
           "that stores it\n";
  }
  if (!event_) {
    return absl::StrCat("error there is no message ", seq_, ": the last one is ", head_, "\n");
  }
  std::string out = absl::StrCat("message ", event_->seq(), " of ", conversation_->hex(), ", from ",
                                 name_of(UserId(event_->sender())), "'s device ", event_->device(), ", accepted ",
                                 time_text(event_->time_ms()), "\n");
  std::vector<NodeId> complete;
  std::vector<NodeId> others;
  for (const ShardStanding::Replica& replica : standing_.replicas) {
    (replica.has_everything ? complete : others).push_back(replica.node);
  }
  absl::StrAppend(&out, "on the disks of a majority; all of the log is at ", nodes_text(complete, own_));
  if (!others.empty()) {
    absl::StrAppend(&out, known_ == 2 ? "; the end of it is still to reach " : "; only the leader knows of ",
                    nodes_text(others, own_));
  }
  absl::StrAppend(&out, standing_.leader ? "; led by " + nodes_text({standing_.leader}, own_) : "; without a leader",
                  "\n");
  std::size_t told = 0;
  std::size_t have = 0;
  for (const Person& person : people_) {
    const bool has_it = event_->sender() == person.user.value() || person.delivered >= event_->seq();
    have += has_it ? 1 : 0;
    if ((people_.size() > 2 && has_it) || told == people_max) {
      continue;
    }
    told++;
    absl::StrAppend(&out, name_of(person.user), " ", what_of(person), "\n", person.pushes);
  }
  if (people_.size() > 2) {
    absl::StrAppend(&out, have, " of ", people_.size(), " members have it\n");
  }
  return out;
}

}  // namespace chasqui
