#include "sim/api/chat_workload.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/wire/chat_settings.h"
#include "sim/world/parts.h"

namespace chasqui::sim {

void ChatWorkload::start(const Item& item) {
  dice_ = Dice(plan_.seed, Concern::PushActions, item.object);
  Device& device = world_.phones.of(item.subject);
  const std::vector<ConversationId> known = device.client->conversations();
  if (known.empty()) return;
  const ConversationId conversation = known[dice_.roll(0, known.size() - 1)];
  changed_.insert(conversation);
  act(device, conversation);
  for (const auto& other : world_.devices) {
    if (other->person != device.person || !dice_.chance(300'000)) continue;
    world_.http_api.after(dice_.log_roll(1, 300),
                          [this, racer = other.get(), conversation] { act(*racer, conversation); });
  }
}

void ChatWorkload::act(Device& device, const ConversationId& conversation) {
  if (healed() || !device.up()) return;
  if (device.seen.contains(conversation) && dice_.chance(80'000)) {
    const Seq last = device.seen.at(conversation);
    clear(device, conversation, last);
    return change_locally(device, conversation, wire::chat_deletion(conversation, last));
  }
  const client::ChangeChat change = any_change(device, conversation);
  dice_.chance(750'000) ? change_locally(device, conversation, change) : change_over_http(device, conversation, change);
}

client::ChangeChat ChatWorkload::any_change(const Device& device, const ConversationId& conversation) {
  const client::ChatSettings current = device.client->chat_settings(conversation);
  client::ChangeChat change;
  change.set_conversation(conversation.str());
  switch (dice_.roll(0, 7)) {
    case 0:
      change.set_muted_until_ms(current.muted_until_ms() == 0 ? wire::muted_indefinitely_ms : 0);
      change.set_allows_mentions(dice_.chance(500'000));
      break;
    case 1:
      change.set_muted_until_ms(device.now(now()).wall.ms + static_cast<std::int64_t>(dice_.roll(1'000, 40'000)));
      break;
    case 2: change.set_is_archived(!current.is_archived()); break;
    case 3: change.set_is_pinned(!current.is_pinned()); break;
    case 4: change.set_is_marked_unread(!current.is_marked_unread()); break;
    case 5: change.add_unstar(current.starred().empty() ? 1 : current.starred(0)); break;
    default: change.add_star(dice_.roll(1, std::max<std::uint64_t>(device.client->taken(conversation).value(), 1)));
  }
  return change;
}

void ChatWorkload::change_locally(Device& device, const ConversationId& conversation,
                                  const client::ChangeChat& change) {
  client::Outputs outputs;
  if (!device.client->change_chat(device.now(now()), change, outputs).ok()) return;  // it has no event of the chat yet
  observe(ChatObservation::Step::Changed, device, conversation, change);
  world_.traffic.asked();
  world_.devices.carry_out(device, outputs);
  world_.http_api.after(200, [this, &device, conversation, incarnation = device.incarnation] {
    if (device.incarnation == incarnation && device.unsynced.empty())
      observe(ChatObservation::Step::Journaled, device, conversation);
  });
}

void ChatWorkload::change_over_http(const Device& device, const ConversationId& conversation,
                                    const client::ChangeChat& change) {
  using enum api::Operation;
  ApiExchange exchange = exchange_of(device);
  exchange.conversation = conversation;
  if (change.star().empty() && change.unstar().empty()) {
    auto& request = exchange.prepare<api::EditChatRequest>(edit_chat);
    request.set_conversation(conversation.hex());
    if (change.has_allows_mentions()) {
      request.set_is_muted(change.muted_until_ms() != 0);
      request.set_allows_mentions(change.allows_mentions());
    } else if (change.has_muted_until_ms()) {
      request.set_mute_for_s(static_cast<std::uint32_t>(dice_.roll(1, 40)));
    }
    if (change.has_is_archived()) request.set_is_archived(change.is_archived());
    if (change.has_is_pinned()) request.set_is_pinned(change.is_pinned());
    if (change.has_is_marked_unread()) request.set_is_marked_unread(change.is_marked_unread());
  } else {
    auto& request = exchange.prepare<api::MessageRequest>(change.star().empty() ? unstar_message : star_message);
    request.set_conversation(conversation.hex());
    request.set_seq(change.star().empty() ? change.unstar(0) : change.star(0));
  }
  clients_.call(exchange, [this, conversation](const ApiExchange&) {
    ApiExchange read = exchange_of(*world_.devices[dice_.roll(0, world_.devices.size() - 1)]);  // usually another user
    read.conversation = conversation;
    read.prepare<api::ConversationRequest>(api::Operation::get_chat).set_conversation(conversation.hex());
    if (read.caller()) clients_.call(read);
  });
}

void ChatWorkload::clear(Device& device, const ConversationId& conversation, Seq last) const {
  client::Outputs outputs;
  if (!device.client->hide(device.now(now()), conversation, Seq(1), last, outputs).ok()) return;
  device.read_at = now();
  see(ReadByPerson{device.index, conversation, last});
  device.client->mark_read(device.now(now()), conversation, last, outputs);
  world_.devices.carry_out(device, outputs);
}

void ChatWorkload::report(const Device& device, const client::ChatChanged& changed) const {
  if (!changed.status.ok() && !changed.is_hide) {
    observe(ChatObservation::Step::Refused, device, changed.conversation, {},
            static_cast<client::Code>(changed.status.code()));
  } else if (changed.is_confirmed) {
    observe(ChatObservation::Step::Confirmed, device, changed.conversation);
  }
}

void ChatWorkload::list() const {
  for (const ConversationId& conversation : changed_) {
    for (const auto& device : world_.devices) {
      if (device->is_in_use() && conversation.may_have_member(device->credentials.user))
        observe(ChatObservation::Step::Listed, *device, conversation);
    }
  }
}

void ChatWorkload::observe(ChatObservation::Step step, const Device& device, const ConversationId& conversation,
                           const client::ChangeChat& change, client::Code code) const {
  const ChatObservation observation{
      step,   device.index, device.credentials.user, conversation, device.client->chat_settings(conversation),
      change, code};
  if (tracing() && step == ChatObservation::Step::Changed)
    trace(absl::StrCat("device ", device.index, " changes chat ", conversation.hex(), " to {",
                       observation.settings.ShortDebugString(), "}"));
  see(ChatObserved{device.node, &observation});
}

}  // namespace chasqui::sim
