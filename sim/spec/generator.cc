#include "sim/spec/generator.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "sim/spec/accounts.h"
#include "sim/spec/reading.h"

namespace chasqui::sim::spec {
namespace {

constexpr int candidates_max = 16;

// Requests that build up state are more frequent than those that destroy it.
std::uint64_t weight_of(const std::string& name) {
  constexpr std::pair<std::string_view, std::uint64_t> weights[] = {{"send_message", 40},
                                                                    {"ws.send", 16},
                                                                    {"ws.ack", 12},
                                                                    {"ws.set_privacy", 8},
                                                                    {"create_token", 10},
                                                                    {"join_group", 12},
                                                                    {"add_members", 8},
                                                                    {"edit_message", 8},
                                                                    {"set_reaction", 8},
                                                                    {"set_vote", 8},
                                                                    {"list_messages", 8},
                                                                    {"search_messages", 12},
                                                                    {"ws.search", 8},
                                                                    {"get_user", 8},
                                                                    {"get_group", 8},
                                                                    {"set_push", 8},
                                                                    {"restore_user", 8},
                                                                    {"delete_user", 1},
                                                                    {"patch_scim_user", 12},
                                                                    {"patch_scim_group", 8},
                                                                    {"approve_scim_return", 16},
                                                                    {"delete_scim_group", 1},
                                                                    {"unassign_scim_group", 1},
                                                                    {"delete_guest", 3},
                                                                    {"retry_event", 16},
                                                                    {"open_report_files", 12},
                                                                    {"log_out_guest", 1},
                                                                    {"suspend_guest", 2},
                                                                    {"delete_account", 1},
                                                                    {"delete_group", 1},
                                                                    {"suspend_user", 2},
                                                                    {"log_out", 1},
                                                                    {"ws.log_out", 1},
                                                                    {"revoke_device", 2},
                                                                    {"clear_chat", 1},
                                                                    {"delete_chat", 2},
                                                                    {"block_user", 2},
                                                                    {"create_bot", 2},
                                                                    {"create_user", 2},
                                                                    {"create_group", 3},
                                                                    {"create_group_link", 10},
                                                                    {"answer_join_request", 16},
                                                                    {"lift_ban", 12},
                                                                    {"decline_invitation", 12},
                                                                    {"ws.decline_invitation", 20},
                                                                    {"remove_member", 8}};
  for (const auto& [listed, weight] : weights) {
    if (listed == name) return weight;
  }
  return 4;
}

// The start of the path, such as "/v1/admin/bots".
std::string_view area_of(const Operation& operation) {
  if (operation.route == nullptr) return "/v1/conversations";
  const std::string_view path = operation.route->path;
  return path.substr(0, path.find('/', path.starts_with("/v1/admin/") ? 10 : 4));
}

bool is_about_chat(const Operation& operation) {
  if (operation.route != nullptr)
    return area_of(operation) == "/v1/conversations" || area_of(operation) == "/v1/groups";
  return operation.frame_field->message_type()->FindFieldByName("conversation") != nullptr ||
         operation.name == "ws.watch" || operation.name == "ws.set_privacy" || operation.name == "ws.set_gate" ||
         operation.name == "ws.marks" || operation.name == "ws.sync";
}

std::string name_of(const Step::Refusal& refusal) {
  return absl::StrCat(std::string(refusal.function), refusal.number, "/", static_cast<int>(refusal.code));
}

// The facts that a rule about a conversation is likely to depend on.
std::string situation_of(const State& state, const Focus& focus) {
  if (focus.login == nullptr) return {};
  const ConversationId& id = focus.conversation;
  const UserId caller = focus.login->user;
  if (!state.model.has_part(id, caller)) return {};
  std::string text;
  const auto add = [&text](auto... facts) { (text.push_back(static_cast<char>(facts)), ...); };
  if (const GroupModel* group = state.model.group(id)) {
    for (const UserId user : {caller, focus.user->id})
      add(group->is_member(user), group->is_admin(user), group->owner() == user);
  } else {
    add(state.accounts.at(caller).stance(id.other_than(caller)),
        state.accounts.at(id.other_than(caller)).stance(caller));
  }
  if (const Model::Event* event = state.model.event(id, Seq(focus.seq)); event != nullptr && is_message(*event))
    add(event->sender == caller, event->erased, event->withheld, event->edits_at.empty(), event->expires_ms == 0,
        event->poll_options == 0);
  return text;
}

}  // namespace

// Each scenario concentrates on some areas, and omits some operations (swarm testing). Half of them are mostly chat,
// because its rules need long histories among few people.
Generator::Generator(State& state, Dice& dice) : state_(state), dice_(dice) {
  std::map<std::string_view, std::uint64_t> emphasis;
  const bool is_mostly_chat = dice_.chance(500'000);
  has_guests_ = dice_.chance(500'000);
  has_directory_ = !is_mostly_chat && dice_.chance(500'000);
  for (const Operation& operation : operations_) {
    std::uint64_t factor = emphasis.try_emplace(area_of(operation), dice_.chance(250'000) ? 5 : 1).first->second;
    if (is_mostly_chat)
      factor = is_about_chat(operation) && operation.name != "create_group" && operation.name != "delete_group"
                   ? dice_.log_roll(4, 40)
                   : 1;
    if (dice_.chance(900'000)) weighted_.insert(weighted_.end(), factor * weight_of(operation.name), &operation);
  }
}

const Operation& Generator::choose_operation() {
  const auto named = [&](const char* name) -> const Operation& {
    return *std::ranges::find(operations_, name, &Operation::name);
  };
  int people = 0;
  int bots = 0;
  int guests = 0;
  for (const auto& [id, account] : state_.accounts) {
    if (std::ranges::any_of(account.logins, [&](const auto& one) {
          return is_usable(state_, one.second) && !lacks_totp(state_, one.second, false);
        }))
      ++(account.is_bot() ? bots : account.is_embedded() ? guests : people);
  }
  constexpr const char* ways_in[] = {"sign_up",        "log_in",     "log_in",      "sso_login",
                                     "reset_password", "begin_totp", "confirm_totp"};
  if (people < 5 && dice_.chance(600'000)) return named(any_of(dice_, ways_in));
  if (bots == 0 && dice_.chance(200'000)) return named("create_token");
  if (has_guests_ && guests < 2 && dice_.chance(200'000))
    return named(callers_of(named("log_in_embedded")).empty() ? "create_token" : "log_in_embedded");
  constexpr const char* employment[] = {"create_scim_user",  "patch_scim_user",     "patch_scim_user",
                                        "replace_scim_user", "approve_scim_return", "patch_scim_group"};
  if (has_directory_ && dice_.chance(200'000))
    return named(callers_of(named("create_scim_user")).empty() ? "create_token" : any_of(dice_, employment));
  const auto groups = std::ranges::count_if(state_.conversations, [this](const auto& one) {
    return one.first.is_group() && state_.model.group(one.first)->size() > 1;
  });
  if (groups < 2 && dice_.chance(100'000)) return named("create_group");
  return *any_of(dice_, weighted_);
}

// Null stands for the operator, or for an anonymous caller.
std::vector<Login*> Generator::callers_of(const Operation& operation) const {
  using api::Access;
  const Access access = operation.access();
  std::vector<Login*> callers;
  if (access == Access::Anonymous || access == Access::Password || access == Access::Operator ||
      access == Access::Admin)
    callers.push_back(nullptr);
  if (!callers.empty() && access != Access::Admin) return callers;
  const std::string scope(api::scope_of(access));
  const bool is_for_bots =
      access == Access::Embed || access == Access::Guests || access == Access::Hook || access == Access::Scim;
  for (auto& [id, account] : state_.accounts) {
    if (!account.is_bot() && (is_for_bots || (access == Access::Admin && !account.shown.is_admin()))) continue;
    for (auto& [number, login] : account.logins) {
      if (is_usable(state_, login) && (!account.is_bot() || access == Access::AnyToken || login.scopes.contains(scope)))
        callers.push_back(&login);
    }
  }
  return callers;
}

// Conversations with more events are more likely, so that some grow long.
ConversationId Generator::choose_conversation(const Operation& operation, UserId user) {
  const auto& own = state_.accounts.at(user).chats;
  const bool wants_group = area_of(operation).ends_with("groups") || operation.name.ends_with("_group");
  ConversationId best = ConversationId::direct(user, any_of(dice_, state_.accounts).first);
  const bool is_own = !own.empty() && dice_.chance(750'000);
  for (std::uint64_t left = wants_group ? 8 : dice_.roll(0, 4); left > 0 && !state_.conversations.empty(); --left) {
    const ConversationId id = is_own ? any_of(dice_, own).first : any_of(dice_, state_.conversations).first;
    if (wants_group && id.is_group() != best.is_group() ? id.is_group()
                                                        : state_.model.head(id) >= state_.model.head(best))
      best = id;
    if (wants_group && best.is_group() && dice_.chance(400'000)) break;
  }
  return best;
}

Focus Generator::choose_focus(const Operation& operation, const std::vector<Login*>& callers) {
  const bool needs_token = operation.route == nullptr || operation.route->needs_token();
  Focus focus;
  focus.login = any_of(dice_, callers);
  focus.is_operator = needs_token && focus.login == nullptr;
  if (needs_token && dice_.chance(15'000)) {  // anybody, or nobody
    auto& logins = any_of(dice_, state_.accounts).second.logins;
    if (!logins.empty() || operation.route != nullptr)
      focus.login = logins.empty() ? nullptr : &any_of(dice_, logins).second;
    focus.is_operator = focus.login == nullptr && dice_.chance(500'000);
  }
  focus.user = &any_of(dice_, state_.accounts).second;
  const bool is_own = focus.login != nullptr && operation.access() != api::Access::Admin;
  if (focus.login != nullptr && dice_.chance(150'000)) focus.user = &state_.accounts.at(focus.login->user);
  focus.conversation = choose_conversation(operation, is_own ? focus.login->user : focus.user->id);
  if (focus.conversation.is_group() && dice_.chance(600'000)) {
    const GroupModel& group = *state_.model.group(focus.conversation);
    std::vector<UserId> outside(group.banned().begin(), group.banned().end());
    outside.insert(outside.end(), group.join_requests().begin(), group.join_requests().end());
    if (!outside.empty()) focus.user = &state_.accounts.at(any_of(dice_, outside));
  }
  const std::uint64_t head = state_.model.head(focus.conversation).value();
  focus.seq = head == 0 || dice_.chance(30'000) ? head + 1 : head + 1 - dice_.log_roll(1, head);
  const Model::Event* event = state_.model.event(focus.conversation, Seq(focus.seq));
  if (event != nullptr && event->about && dice_.chance(700'000)) focus.seq = event->about.value();

  // Most events are not messages, and most requests need one.
  for (int left = 3;
       left > 0 && event != nullptr && !is_message(*state_.model.event(focus.conversation, Seq(focus.seq))); --left)
    focus.seq = head + 1 - dice_.log_roll(1, head);
  // Often the request is about the same things as the previous one, so that it meets that one's effects.
  if (last_focus_.user == nullptr || dice_.chance(600'000)) return focus;
  focus.user = last_focus_.user;
  focus.conversation = last_focus_.conversation;
  focus.seq = last_focus_.seq;
  return focus;
}

Request Generator::build(const Operation& operation, const Focus& focus) {
  Request request;
  request.operation = &operation;
  request.login = focus.login;
  request.is_operator = focus.is_operator;
  request.conversation = focus.conversation;
  if (operation.route == nullptr) {
    request.body = std::make_shared<client::ClientFrame>();
    values_.fill(*request.body->GetReflection()->MutableMessage(request.body.get(), operation.frame_field), focus);
    if (operation.name == "ws.send" && dice_.chance(10'000))
      values_.create_old_group(focus.login->user, *static_cast<client::ClientFrame&>(*request.body).mutable_send());
    return request;
  }
  request.body.reset(operation.route->request->New());
  values_.fill(*request.body, focus);
  if (operation.route->appends_event() && dice_.chance(400'000)) request.idempotency_key = absl::StrCat(state_.now_ms);
  return request;
}

std::optional<Request> Generator::search(const Operation& operation, const std::vector<Login*>& callers) {
  const bool wants_refusal = dice_.chance(250'000);
  for (int i = 0; i < candidates_max; ++i) {
    const Focus focus = burst_left_ > 0 ? last_focus_ : choose_focus(operation, callers);
    Request request = build(operation, focus);
    Step dry_run(state_, request.login, nullptr);
    apply_rule(dry_run, request);
    if (!dry_run.is_covered || dry_run.refusals.size() > 1) continue;
    const std::string guard = dry_run.refusals.empty() ? "" : name_of(dry_run.refusals.front());
    const std::string test =
        absl::StrCat(operation.name, guard,
                     is_about_chat(operation) && (guard.empty() || dry_run.refusals.front().function == "send_event")
                         ? situation_of(state_, focus)
                         : "");
    if (guard.empty()) {
      request.is_malformed =
          wants_refusal && operation.route != nullptr && dice_.chance(100'000) && values_.exceed_a_limit(*request.body);
      if ((wants_refusal || (burst_left_ == 0 && is_about_chat(operation) && tested_.contains(test))) &&
          !request.is_malformed && i < candidates_max / 2)
        continue;
    } else {
      const bool is_new = tested_.insert(guard).second || (wants_refusal && !tested_.contains(test));
      if (!is_new && !(dry_run.has_side_effect && dice_.chance(500'000))) continue;
    }
    tested_.insert(test);
    last_operation_ = &operation;
    last_focus_ = focus;
    return request;
  }
  return std::nullopt;
}

// Reads what the last request has changed, as its caller or as anybody else who has had a part in the conversation.
std::optional<Request> Generator::observe() {
  const bool is_chat = is_about_chat(*last_operation_);
  std::vector<const Operation*> reads;
  for (const Operation& one : operations_) {
    if (one.only_reads() &&
        (is_chat ? is_about_chat(one) : !is_about_chat(one) && area_of(one) == area_of(*last_operation_)))
      reads.push_back(&one);
  }
  for (int i = 0; i < candidates_max && !reads.empty(); ++i) {
    const Operation& operation = *any_of(dice_, reads);
    Focus focus = last_focus_;
    if (is_chat) {
      std::vector<Login*> callers = callers_of(operation);
      std::erase_if(callers, [&](const Login* one) {
        return one == nullptr || !state_.model.has_part(focus.conversation, one->user);
      });
      if (callers.empty()) continue;
      focus.login = any_of(dice_, callers);
    }
    Request request = build(operation, focus);
    Step dry_run(state_, request.login, nullptr);
    apply_rule(dry_run, request);
    if (dry_run.is_covered && dry_run.refusals.empty() &&
        (tested_.insert(operation.name + last_operation_->name + situation_of(state_, focus)).second || !is_chat))
      return request;
  }
  return std::nullopt;
}

Request Generator::next() {
  if (next_) return *std::exchange(next_, std::nullopt);
  if (state_.accounts.empty()) {
    Request first;
    auto body = std::make_shared<api::CreateBotRequest>();
    body->set_handle("helper");
    first.operation = &*std::ranges::find(operations_, "create_bot", &Operation::name);
    first.body = std::move(body);
    first.is_operator = true;
    return first;
  }
  // The first step of a flow expires before a random choice would continue it.
  if (may_observe_ && last_operation_->name.starts_with("begin_")) {
    const auto second = std::ranges::find(operations_, "confirm_" + last_operation_->name.substr(6), &Operation::name);
    if (second != operations_.end() && dice_.chance(600'000)) {
      if (auto request = search(*second, {last_focus_.login})) return *std::move(request);
    }
  }
  if (may_observe_ && burst_left_ == 0 && dice_.chance(350'000)) {
    if (std::optional<Request> read = observe()) return *std::move(read);
  }
  may_observe_ = false;
  if (!retries_.empty() && dice_.chance(20'000)) return any_of(dice_, retries_);
  for (;;) {
    const bool starts_burst =
        last_operation_ != nullptr && weight_of(last_operation_->name) >= 4 && last_operation_->name != "sign_up" &&
        (last_operation_->route == nullptr || last_operation_->route->method != "GET") && dice_.chance(12'000);
    burst_left_ = starts_burst ? 12 : std::max(burst_left_ - 1, 0);
    const Operation& operation = burst_left_ > 0 ? *last_operation_ : choose_operation();
    const std::vector<Login*> callers = callers_of(operation);
    if (auto request = callers.empty() ? std::nullopt : search(operation, callers)) return *std::move(request);
    burst_left_ = 0;
  }
}

// A login is retried at once, with the same device secret.
void Generator::succeeded(const Request& request, const Response& response) {
  if (request.first_response) return;
  if (request.operation == last_operation_ && !request.operation->only_reads()) may_observe_ = true;
  Request retry = request;
  retry.first_response = response.body;
  // An external ID takes the place of the key, and names a new group once the first has been deleted.
  if (request.operation->name == "create_group" &&
      static_cast<const api::CreateGroupRequest&>(*request.body).has_external_id())
    return;
  // A late retry of an addition is charged again.
  if (!request.idempotency_key.empty() && !(state_.limits_strangers && area_of(*request.operation) == "/v1/groups"))
    retries_.push_back(retry);
  if ((request.operation->name == "sign_up" || request.operation->name == "log_in") && dice_.chance(200'000))
    next_ = retry;
}

}  // namespace chasqui::sim::spec
