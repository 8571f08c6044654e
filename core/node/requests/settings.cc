// What a user sets for themselves, at the leader of their shard: what is hidden from them, who may see and add them.
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/keys.h"
#include "core/base/levels.h"
#include "core/node/requests/requests.h"
#include "core/shard/profile.h"
#include "core/wire/chat_settings.h"

namespace chasqui::requests {
namespace {

constexpr char malformed_hide[] = "hiding messages requires a 16-byte conversation ID and 1 <= first_seq <= last_seq";

Service::Answer chat_response(const std::string& conversation) {
  return [conversation](const shard::Reply& reply) -> Outcome {
    const auto* hidden = std::get_if<shard::HiddenNow>(&reply);
    CHASQUI_ASSERT(hidden != nullptr, "Hide and ChangeChat reply with the chat's row, or are refused");
    client::ServerFrame frame;
    client::HiddenEvents& events = *frame.mutable_hidden();
    events.set_conversation(conversation);
    events.set_hides(hidden->hides);
    events.mutable_ranges()->Assign(hidden->ranges.begin(), hidden->ranges.end());
    if (!hidden->settings.empty()) (void)events.mutable_settings()->ParseFromString(hidden->settings);
    events.set_is_conflict(hidden->is_conflict);
    return frame;
  };
}

void hide_known(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const client::HideEvents& wanted = request->frame.hide();
  log::Command command;
  log::Hide& hide = *command.mutable_hide();
  hide.set_user(request->user.value());
  hide.set_conversation(wanted.conversation());
  hide.set_first_seq(wanted.first_seq());
  hide.set_last_seq(wanted.last_seq());
  node.propose_for(now, shard, request->asker, command, request->deadline, true, chat_response(wanted.conversation()),
                   out);
}

void refuse_hide(Service& node, Now now, const ShardRequest& request, std::uint64_t head, Outputs& out) {
  node.refuse(
      now, request.asker, client::NOT_FOUND,
      absl::StrCat("the last known message in this conversation is ", head, ": hide messages only up to that one"), out,
      500);
}

// Withheld events never reach the index, but a device that clears the chat may have fetched their numbers.
void hide_beyond_index(Service& node, Now now, Shard& shard, const RequestPtr& request,
                       const ConversationId& conversation, Outputs& out) {
  const ShardId home = node.router().of_conversation(conversation).shard;
  peer::ApiQuery query;
  query.mutable_get()->add_keys(keys::header(home, conversation));
  const auto check = [&node, &shard, request](Now then, Outcome& outcome, Outputs& more) {
    const auto* found = std::get_if<peer::ApiRows>(&outcome);
    if (found == nullptr)
      return node.refuse(then, request->asker, client::UNAVAILABLE,
                         "the conversation cannot be read right now: try again", more, 500);
    state::Header header;
    if (!found->rows().empty()) (void)header.ParseFromString(found->rows(0).value());
    if (request->frame.hide().last_seq() > header.head()) return refuse_hide(node, then, *request, header.head(), more);
    hide_known(node, then, shard, request, more);
  };
  node.ask_shard(now, home, earlier(request->deadline, now.mono + seconds(1)), ShardAsk{std::move(query), check}, out);
}

client::ServerFrame privacy_response(const shard::PrivacyNow& privacy) {
  client::ServerFrame frame;
  frame.mutable_privacy_set()->set_presence(privacy.presence);
  frame.mutable_privacy_set()->set_adds(privacy.adds);
  frame.mutable_privacy_set()->set_profile(privacy.profile);
  frame.mutable_privacy_set()->set_read_receipts(!privacy.reads_private);
  return frame;
}

// Clients revalidate their stored copy of the settings, which must not cost a log entry.
void read_privacy(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  node.read_fresh(
      now, shard, request->asker, {RangeRead::row(keys::account(shard.id, request->user))},
      [&node, request](Now then, ReadDone& done, Outputs& outputs) {
        const auto account = parsed<state::Account>(done, 0);
        if (!account) return node.refuse(then, request->asker, client::NOT_FOUND, "there is no such account", outputs);
        const shard::PrivacyNow privacy{static_cast<client::Audience>(account->presence()),
                                        static_cast<client::Audience>(account->adds()),
                                        static_cast<client::Audience>(account->profile()), account->reads_private()};
        node.respond(then, request->asker, privacy_response(privacy), outputs);
      },
      out);
}

}  // namespace

void hide(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const client::HideEvents& wanted = request->frame.hide();
  if (!ConversationId::parse(wanted.conversation()) || wanted.first_seq() == 0 ||
      wanted.first_seq() > wanted.last_seq()) {
    return node.refuse(now, request->asker, client::INVALID_ARGUMENT, malformed_hide, out);
  }
  const ConversationId conversation = *ConversationId::parse(wanted.conversation());
  node.read_for(
      now, request->asker, {RangeRead::row(keys::index(shard.id, request->user, conversation))},
      [&node, &shard, request, conversation](Now then, ReadDone& done, Outputs& more) {
        state::Index entry;
        const bool is_there = !done.results.empty() && !done.results[0].rows.empty() &&
                              entry.ParseFromString(done.results[0].rows[0].value);
        std::map<ConversationId, Owed> pending;
        if (shard.led()) shard.leading->notify.pending(request->user, pending);
        const auto mark = pending.find(conversation);
        const std::uint64_t head = std::max(is_there ? entry.head() : 0, mark == pending.end() ? 0 : mark->second.head);
        // What is still to be said would be hidden for good.
        if (request->frame.hide().last_seq() > head) {
          if (!is_there || conversation.is_group()) return refuse_hide(node, then, *request, head, more);
          return hide_beyond_index(node, then, shard, request, conversation, more);
        }
        hide_known(node, then, shard, request, more);
      },
      out);
}

void ask_hidden(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const auto conversation = ConversationId::parse(request->frame.ask_hidden().conversation());
  if (!conversation) return node.refuse(now, request->asker, client::INVALID_ARGUMENT, malformed_hide, out);
  node.read_fresh(
      now, shard, request->asker,
      {RangeRead::row(keys::index(shard.id, request->user, *conversation)),
       RangeRead::row(keys::hidden(shard.id, request->user, *conversation))},
      [&node, request](Now then, ReadDone& done, Outputs& outputs) {
        client::ServerFrame frame;
        client::HiddenEvents& events = *frame.mutable_hidden();
        events.set_conversation(request->frame.ask_hidden().conversation());
        state::Index entry;
        state::Hidden row;
        const bool is_there = done.results.size() == 2 && !done.results[0].rows.empty() &&
                              !done.results[1].rows.empty() && entry.ParseFromString(done.results[0].rows[0].value) &&
                              row.ParseFromString(done.results[1].rows[0].value);
        if (is_there) {
          events.set_hides(entry.hides());
          *events.mutable_ranges() = row.ranges();
          if (!row.settings().empty()) (void)events.mutable_settings()->ParseFromString(row.settings());
        }
        node.respond(then, request->asker, std::move(frame), outputs);
      },
      out);
}

void change_chat(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  client::ChangeChat change = request->frame.change_chat();
  if (const char* fault = wire::change_fault(change))
    return node.refuse(now, request->asker, client::INVALID_ARGUMENT, fault, out);
  change.DiscardUnknownFields();
  log::Command command;
  command.mutable_change_chat()->set_user(request->user.value());
  command.mutable_change_chat()->set_change(change.SerializeAsString());
  node.propose_for(now, shard, request->asker, command, request->deadline, true, chat_response(change.conversation()),
                   out);
}

void attention(Service& node, Now now, Shard&, const RequestPtr& request, Outputs& out) {
  node.set_attention(now, request->user, request->device, request->frame.attention().is_active());
  client::ServerFrame frame;
  frame.mutable_pong()->set_erase_before_ms(node.client_cutoff_ms());
  node.respond(now, request->asker, std::move(frame), out);
}

void set_privacy(Service& node, Now now, Shard& shard, const RequestPtr& request, Outputs& out) {
  const client::SetPrivacy& wanted = request->frame.set_privacy();
  if (!wanted.has_presence() && !wanted.has_adds() && !wanted.has_profile() && !wanted.has_read_receipts())
    return read_privacy(node, now, shard, request, out);
  const bool is_known = client::Audience_IsValid(wanted.presence()) && client::Audience_IsValid(wanted.adds()) &&
                        client::Audience_IsValid(wanted.profile());
  if (!is_known) {
    return node.refuse(now, request->asker, client::INVALID_ARGUMENT,
                       "presence, adds and profile must each be EVERYONE, CONTACTS or NOBODY", out);
  }
  if (wanted.has_profile() && shard.machine.level() < levels::profiles) {
    return node.refuse(now, request->asker, client::FAILED_PRECONDITION, shard::no_profiles_yet, out);
  }
  log::Command command;
  command.mutable_set_privacy()->set_user(request->user.value());
  if (wanted.has_presence()) {
    command.mutable_set_privacy()->set_presence(static_cast<std::uint32_t>(wanted.presence()));
  }
  if (wanted.has_read_receipts()) command.mutable_set_privacy()->set_read_receipts(wanted.read_receipts());
  if (wanted.has_adds()) command.mutable_set_privacy()->set_adds(static_cast<std::uint32_t>(wanted.adds()));
  if (wanted.has_profile()) {
    command.mutable_set_privacy()->set_profile(static_cast<std::uint32_t>(wanted.profile()));
  }
  const auto answer = [](const shard::Reply& reply) -> Outcome {
    const auto* privacy = std::get_if<shard::PrivacyNow>(&reply);
    CHASQUI_ASSERT(privacy != nullptr, "a SetPrivacy is answered with what it is now, or refused");
    return privacy_response(*privacy);
  };
  node.propose_for(now, shard, request->asker, command, request->deadline, true, answer, out);
}

}  // namespace chasqui::requests
