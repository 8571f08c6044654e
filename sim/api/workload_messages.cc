// Messages, groups and abuse reports over HTTP.
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "sim/api/workload.h"
#include "sim/world/parts.h"

namespace chasqui::sim {
namespace {

std::string id_reference(UserId user) {
  return absl::StrCat("id:", user.value());
}

}  // namespace

// Usually an existing conversation of the user, and occasionally one of strangers.
ConversationId ApiWorkload::any_conversation(UserId user) {
  const bool intrudes = dice_.chance(50'000);
  const bool wants_group = dice_.chance(400'000);
  std::vector<ConversationId> known;
  for (const auto& [id, conversation] : model().conversations()) {
    if ((id.is_group() || !wants_group) && (intrudes || model().has_part(id, user))) known.push_back(id);
  }
  return known.empty() || dice_.chance(150'000) ? ConversationId::direct(user, any_user()) : any_of(known);
}

Seq ApiWorkload::any_event(const ConversationId& conversation) {
  return Seq(dice_.roll(1, std::max<std::uint64_t>(model().head(conversation).value(), 1)));
}

void ApiWorkload::send() {
  const UserId user = any_user();
  ApiExchange exchange = as_user(user);
  exchange.conversation = any_conversation(user);
  const AccountsModel::Account* sender = model().accounts().find(user);
  if (sender != nullptr && sender->security.is_bot()) stream(exchange);
  if (dice_.chance(850'000)) set_new_key(exchange);
  const bool by_handle = exchange.conversation.has_direct_member(user) && dice_.chance(500'000);
  const std::string to =
      by_handle ? model().accounts().handle(exchange.conversation.other_than(user)) : exchange.conversation.hex();
  for (int left = dice_.chance(100'000) ? 2 : 1; left > 0; --left) {  // the second reuses the key for another text
    exchange.text = unique("text");
    if (dice_.chance(150'000)) absl::StrAppend(&exchange.text, " @", model().accounts().handle(any_user()));
    auto& request = exchange.prepare<api::SendRequest>(Operation::send_message);
    request.set_to(to);
    request.set_text(exchange.text);
    clients_.call(exchange);
  }
}

// A message precedes the departure. Its retry follows, and so does a new message by the conversation's ID.
void ApiWorkload::write_to_leaver(const Account& leaver, const ApiExchange& departure,
                                  const HttpClients::OnSuccess& then) {
  const UserId sender = any_user();
  const auto message_to = [&](const std::string& to) {
    ApiExchange exchange = as_user(sender);
    exchange.conversation = ConversationId::direct(sender, leaver.id);
    set_new_key(exchange);
    exchange.text = unique("text");
    auto& request = exchange.prepare<api::SendRequest>(Operation::send_message);
    request.set_to(to);
    request.set_text(exchange.text);
    return exchange;
  };
  const ApiExchange earlier = message_to(leaver.handle);
  const ApiExchange later = message_to(earlier.conversation.hex());
  clients_.call(earlier);
  world_.http_api.after(dice_.log_roll(1, 1'000), [this, departure, then, earlier, later] {
    clients_.call(departure, [this, then, earlier, later](const ApiExchange& done) {
      clients_.call(earlier);
      call_later(later);
      then(done);
    });
  });
}

void ApiWorkload::change_message() {
  const UserId user = any_user();
  ApiExchange exchange = as_user(user);
  exchange.conversation = any_conversation(user);
  set_new_key(exchange);
  const auto aim = [&](auto& request) {
    request.set_conversation(exchange.conversation.hex());
    request.set_seq(any_event(exchange.conversation).value());
  };
  if (dice_.chance(500'000)) {
    aim(exchange.prepare<api::MessageRequest>(Operation::delete_message));
  } else {
    exchange.text = unique("sign");
    auto& request = exchange.prepare<api::ReactionRequest>(Operation::set_reaction);
    request.set_text(exchange.text);
    aim(request);
  }
  clients_.call(exchange);
}

void ApiWorkload::create_group() {
  ApiExchange exchange = as_user(any_of(accounts_).id);
  set_new_key(exchange);
  auto& request = exchange.prepare<api::CreateGroupRequest>(Operation::create_group);
  request.set_title("team");
  for (std::uint64_t left = dice_.roll(1, 6); left > 0; --left) request.add_members(id_reference(any_user()));
  clients_.call(exchange);
}

// This also brings bots into the groups that devices have created.
void ApiWorkload::change_members() {
  std::vector<ConversationId> groups;
  for (const auto& [id, conversation] : model().conversations()) {
    if (id.is_group()) groups.push_back(id);
  }
  if (groups.empty()) return create_group();
  const ConversationId group = any_of(groups);
  ApiExchange exchange = as_user(model().event(group, Seq(1))->sender);
  exchange.conversation = group;
  set_new_key(exchange);
  const UserId user = any_account(dice_.chance(600'000)).id;
  if (model().group(group)->is_member(user)) {
    auto& request = exchange.prepare<api::RemoveMemberRequest>(Operation::remove_member);
    request.set_conversation(group.hex());
    request.set_user(id_reference(user));
  } else {
    auto& request = exchange.prepare<api::AddMembersRequest>(Operation::add_members);
    request.set_conversation(group.hex());
    request.add_users(id_reference(user));
  }
  clients_.call(exchange);
}

void ApiWorkload::read_history() {
  const UserId user = any_user();
  ApiExchange exchange = as_user(user);
  exchange.conversation = any_conversation(dice_.chance(800'000) ? user : any_user());
  exchange.prepare<api::HistoryRequest>(Operation::list_messages).set_conversation(exchange.conversation.hex());
  clients_.call(exchange);
}

void ApiWorkload::rename() {
  ApiExchange exchange = as_user(any_user());
  exchange.prepare<api::EditProfileRequest>(Operation::edit_profile).set_name(any_name());
  clients_.call(exchange);
}

void ApiWorkload::report() {
  const UserId user = any_user();
  ApiExchange exchange = as_user(user);
  exchange.conversation = any_conversation(user);
  auto& request = exchange.prepare<api::CreateReportRequest>(Operation::create_report);
  request.set_conversation(exchange.conversation.hex());
  request.set_seq(any_event(exchange.conversation).value());
  clients_.call(exchange, [this](const ApiExchange& done) {
    const auto& filed = done.result<api::Report>();
    const bool may_suspend = std::ranges::count(accounts_, UserId(filed.user().id()), &Account::id) > 0;
    for (std::uint64_t left = dice_.roll(1, 2); left > 0; --left) {
      ApiExchange resolution = as_administrator(absl::BytesToHexString(filed.id()));
      auto& decision = resolution.prepare<api::ResolveReportRequest>(Operation::resolve_report);
      decision.set_id(filed.id());
      decision.set_delete_message(dice_.chance(700'000));
      decision.set_suspend_user(may_suspend && dice_.chance(200'000));
      dice_.chance(500'000) ? clients_.call(resolution) : call_later(resolution);
    }
  });
}

}  // namespace chasqui::sim
