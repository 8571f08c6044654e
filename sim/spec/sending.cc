#include "sim/spec/sending.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/spec/accounts.h"
#include "sim/spec/guests.h"
#include "sim/spec/notifications.h"
#include "sim/spec/reading.h"

namespace chasqui::sim::spec {
namespace {

const google::protobuf::RepeatedField<std::uint64_t>& added_by(const client::GroupChange& change) {
  return change.has_create() ? change.create().members() : change.add().users();
}

// docs/operating/accounts.md, "Choose who is a stranger".
bool is_trusted(const State& state, const Account& sender, const Account& recipient) {
  if (sender.is_bot() || recipient.is_bot()) return true;
  // On a public server, roles count only for a first message that would be a request.
  const bool is_first = !has_written(state, sender.id, recipient.id) && recipient.stance(sender.id) != client::OPEN;
  if (state.policy.trust == AccountPolicy::Trust::Public && !is_first) return false;
  if (sender.shown.is_admin()) return true;
  if (sender.is_embedded()) return recipient.shown.is_admin() && recipient.is_active();
  return recipient.is_person() && state.policy.trust == AccountPolicy::Trust::Organization;
}

bool hears_of_invitation(const State& state, const Account& user, UserId sender) {
  return is_in_audience(state, user, user.declined.contains(sender) ? client::CONTACTS : client::EVERYONE, sender);
}

LoggedSend command_of(const State& state, const Draft& draft) {
  const client::Payload& payload = draft.payload;
  LoggedSend send;
  send.conversation = draft.conversation;
  send.sender = draft.sender;
  if (draft.number) {
    send.device = DeviceId(draft.device);
    send.number = draft.number;
    send.known = state.model.head(draft.conversation);
  } else {
    send.key.emplace().set_id(absl::StrCat(state.model.applied({}).value()));
    send.key->set_device(draft.device);
    send.key->set_by_moderator(draft.by_moderator);
    if (draft.sets_group_data) send.key->set_group_data("any");
  }
  send.is_confined = is_confined(state, draft.sender);
  send.about_kind = static_cast<std::uint32_t>(payload.about().kind());
  send.about = Seq(payload.about().seq());
  send.poll_options = static_cast<std::uint32_t>(payload.poll().options_size());
  send.poll_choices_max = payload.poll().choices_max();
  send.votes = static_cast<std::uint32_t>(payload.votes_size());
  if (send.votes > 0) send.vote_highest = std::ranges::max(payload.votes());
  if (payload.has_timer()) send.timer_s = payload.timer().seconds();
  for (const std::uint64_t user : payload.mentions()) send.mentions.emplace_back(user);
  send.mentions_everyone = payload.mentions_everyone();
  if (draft.conversation.has_direct_member(draft.sender) && !draft.by_moderator) {
    const Account& recipient = state.accounts.at(draft.conversation.other_than(draft.sender));
    send.is_trusted = !has_written(state, recipient.id, draft.sender) &&
                      is_trusted(state, state.accounts.at(draft.sender), recipient);
  }
  if (!payload.has_change()) return send;

  send.change = payload.change();
  send.lasts_ms = payload.lasts_ms();
  if (payload.has_everyone_role()) send.everyone_role = payload.everyone_role();
  for (const auto& [id, user] : state.accounts) {
    if (!user.is_active() || !user.is_person()) send.passed_over.insert(id);
    const bool may_add = hears_of_invitation(state, user, draft.sender) &&
                         is_in_audience(state, user, user.privacy.adds(), draft.sender);
    const bool is_request = draft.sender != server_user && state.accounts.at(draft.sender).is_embedded() &&
                            !user.is_bot() && !(user.shown.is_admin() && user.is_active()) &&
                            !is_in_audience(state, user, client::CONTACTS, draft.sender);
    if ((!may_add || is_request) && draft.sender != server_user) send.not_added.insert(id);
  }
  return send;
}

void check_content(Step& step, const client::Payload& payload) {
  const client::GroupChange& change = payload.change();
  const std::string& title = change.has_create() ? change.create().title() : change.edit().title();
  step.refuse_if((change.has_create() || change.edit().has_title()) && title.empty(), client::INVALID_ARGUMENT);
  step.refuse_if(payload.has_text() && payload.text().empty(), client::INVALID_ARGUMENT);
  step.refuse_if(payload.has_link_preview() && !payload.has_text(), client::INVALID_ARGUMENT);
  step.refuse_if(std::cmp_greater(payload.poll().choices_max(), payload.poll().options_size()),
                 client::INVALID_ARGUMENT);
  for (const client::Attachment& file : payload.files().attachments()) {
    step.refuse_if(file.hash().size() != 32, client::INVALID_ARGUMENT);
    step.refuse_if(!is_uploaded(file.hash()), client::FAILED_PRECONDITION);
  }
}

// Returns false if the request exceeds the quota.
bool charge(Step& step, Quota& quota, std::uint64_t count) {
  const bool is_valid = step.refusals.empty();
  const bool exceeds = quota.used + count > quota.size;
  step.assume(count <= quota.size && (exceeds ? is_valid : quota.used + quota.maybe_used + count <= quota.size));
  if (step.is_real() && !exceeds) (is_valid ? quota.used : quota.maybe_used) += count;
  return !exceeds;
}

bool charge_for_strangers(Step& step, const Draft& draft) {
  const State& state = step.state;
  if (!state.limits_strangers || draft.by_moderator || draft.sender == server_user) return true;
  Account& sender = step.state.accounts.at(draft.sender);
  const ConversationId& id = draft.conversation;
  if (id.has_direct_member(sender.id)) {
    const Account& recipient = state.accounts.at(id.other_than(sender.id));
    if (has_written(state, sender.id, recipient.id) || gate_of(state, recipient, id) == client::OPEN ||
        is_trusted(state, sender, recipient))
      return true;
    return charge(step, sender.quotas.first_messages, 1);
  }
  std::set<std::uint64_t> added(added_by(draft.payload.change()).begin(), added_by(draft.payload.change()).end());
  added.erase(sender.id.value());
  for (const std::uint64_t user : added) step.assume(!state.accounts.at(UserId(user)).is_embedded());
  const bool is_colleague = sender.is_bot() || sender.shown.is_admin() ||
                            (sender.is_person() && state.policy.trust == AccountPolicy::Trust::Organization);
  return added.empty() ||
         charge(step, is_colleague ? sender.quotas.colleagues_added : sender.quotas.strangers_added, added.size());
}

// The group is still as it was before the change.
void describe_change(const GroupModel& group, const LoggedSend& send, std::int64_t now_ms, client::Event& out) {
  client::GroupChange& change = *out.mutable_change() = *send.change;
  for (const std::uint64_t user : added_by(*send.change)) {
    if (!send.not_added.contains(UserId(user)) || group.is_member(UserId(user))) continue;
    change.has_create() ? change.mutable_create()->add_invited(user) : change.mutable_add()->add_invited(user);
  }
  if (change.has_join()) change.mutable_join()->clear_secret();
  if (change.has_leave()) change.set_new_owner(group.heir_of(send.sender, send.passed_over).value());
  const std::int64_t end_ms = now_ms + static_cast<std::int64_t>(send.lasts_ms);
  if (send.lasts_ms != 0)
    change.has_mute() ? change.mutable_mute()->set_until_ms(end_ms)
                      : change.mutable_create_link()->set_expires_ms(end_ms);
  out.set_withdraws_invitation(group.grants().is_invited(UserId(change.remove().user())));
  if (!change.has_set_permissions()) return;

  const client::GroupPermissions& wanted = change.set_permissions();
  client::ChangedPermissions& changed = *out.mutable_changed_permissions();
  if (wanted.send() != group.permissions().send()) changed.set_send(wanted.send());
  if (wanted.edit() != group.permissions().edit()) changed.set_edit(wanted.edit());
  if (wanted.add() != group.permissions().add()) changed.set_add(wanted.add());
  if (wanted.history_to_newcomers() != group.permissions().history_to_newcomers())
    changed.set_history_to_newcomers(wanted.history_to_newcomers());
  const auto everyone = static_cast<client::GroupRole>(send.everyone_role.value_or(group.everyone_role()));
  if (everyone != group.everyone_role()) changed.set_everyone_role(everyone);
}

void apply_change(State& state, const Draft& draft, Seq seq) {
  const client::GroupChange& change = draft.payload.change();
  Conversation& conversation = state.conversations[draft.conversation];
  if (change.has_create() || change.edit().has_title())
    conversation.title = change.create().title() + change.edit().title();
  if (change.has_create() || change.edit().has_description())
    conversation.description = change.create().description() + change.edit().description();
  if (change.has_delete_group()) {
    Step(state, nullptr, nullptr).audit("group.delete", draft.conversation.hex(), conversation.title);
    state.audit.back().set_actor(state.accounts.at(draft.sender).handle());
    state.audit.back().clear_network();
  }
  const GroupGrantsModel& grants = state.model.group(draft.conversation)->grants();
  for (auto& [id, user] : state.accounts) {
    if (!grants.is_invited(id)) {
      if (const auto chat = user.chats.find(draft.conversation); chat != user.chats.end())
        chat->second.is_invitation = chat->second.is_announced = false;
    } else if (std::ranges::count(added_by(change), id.value()) > 0 && hears_of_invitation(state, user, draft.sender)) {
      user.chats[draft.conversation].invited = seq;
      user.chats[draft.conversation].is_announced = true;
      if (!std::exchange(user.chats[draft.conversation].is_invitation, true))
        announce_invitation(state, user, draft.conversation);
    }
  }
}

}  // namespace

void commit(State& state, LoggedCommand command) {
  LoggedEntry entry{{}, state.model.applied({}).next(), {state.now_ms}, {}};
  entry.commands.push_back(std::move(command));
  (void)state.model.apply(entry);
}

void erase_old_events(State& state) {
  const std::int64_t before_ms =
      state.retention.period_s() == 0 ? 0 : state.now_ms - std::int64_t{1'000} * state.retention.period_s();
  const bool sweeps_each_step = before_ms != 0 && state.retention.period_s() < 1'000;  // Otherwise see follow_floors().
  for (const auto& [id, conversation] : state.model.conversations()) {
    Seq seq;
    for (const Model::Event& event : conversation.events) {
      seq = seq.next();
      if (!event.erased && event.expires_ms != 0 && event.expires_ms <= state.now_ms)
        commit(state, LoggedDue{id, seq, event.expires_ms});
      if (event.time.ms < before_ms && seq.value() > conversation.retention_seq)
        commit(state, LoggedRetention{id, before_ms});
    }
    while (sweeps_each_step && state.model.can_raise_floor(id)) commit(state, LoggedRetention{id, 0});
  }
}

client::Payload payload_about(client::About::Kind kind, std::uint64_t seq) {
  client::Payload payload;
  payload.mutable_about()->set_kind(kind);
  payload.mutable_about()->set_seq(seq);
  return payload;
}

Seq append_event(State& state, const Draft& draft) {
  const ConversationId& id = draft.conversation;
  const LoggedSend send = command_of(state, draft);
  if (state.model.refusal_of(send, {state.now_ms}) != client::OK) return {};
  client::Event fixed;
  if (send.change)
    describe_change(send.change->has_create() ? GroupModel() : *state.model.group(id), send, state.now_ms, fixed);
  commit(state, send);
  const Seq seq = state.model.head(id);
  state.conversations[id].events.push_back({draft.payload, fixed});
  if (send.change) apply_change(state, draft, seq);
  std::vector<const Account*> inactive;  // that are new to this group
  for (const auto& [user, account] : state.accounts) {
    if (send.change && !account.is_active() && state.model.group(id)->joined(user) == seq &&
        (account.is_deleted || !account.chats.contains(id) || !account.chats.at(id).head))
      inactive.push_back(&account);
  }
  announce_event(state, id, seq);
  for (const Account* account : inactive) state.reviews_due.push_back(account->id);
  return seq;
}

void check_quotas(Step& step, const Draft& draft) {
  step.stop_if(!charge_for_strangers(step, draft), client::RESOURCE_EXHAUSTED);
}

Seq send_event(Step& step, const Draft& draft) {
  State& state = step.state;
  const ConversationId& id = draft.conversation;
  const client::GroupChange& change = draft.payload.change();
  const bool is_permitted = draft.by_moderator || may_send(state, draft.sender, id, draft.payload);
  step.refuse_if(!is_permitted, client::PERMISSION_DENIED, Reason::CONFINED);
  check_content(step, draft.payload);
  if (id.has_direct_member(draft.sender) && draft.payload.about().kind() != client::About::DELETION)
    step.refuse_if(state.accounts.at(id.other_than(draft.sender)).is_deleted, client::NOT_FOUND,
                   Reason::ACCOUNT_DELETED);
  if (change.set_role().role() == client::OWNER)
    step.refuse_if(!state.accounts.at(UserId(change.set_role().user())).is_active(), client::INVALID_ARGUMENT);
  LoggedSend send = command_of(state, draft);
  const client::Code code = state.model.refusal_of(send, {state.now_ms});
  step.refuse_if(code != client::OK, code);
  if (!is_permitted) send.change.reset();
  if (!change.has_create() && is_permitted) check_quotas(step, draft);

  const GroupModel* group = state.model.group(id);
  const bool must_wait = group != nullptr && group->must_be_let_in(draft.sender, {state.now_ms}, change);
  if (must_wait && step.has_effects()) {
    if (std::ranges::count(group->join_requests(), draft.sender) == 0) announce_join_request(state, id, step.caller());
    commit(state, send);
  } else if (draft.number && step.is_real() && !step.refusals.empty()) {  // The refusal uses up the number.
    send.refused = static_cast<std::uint32_t>(step.refusals.front().code);
    commit(state, send);
  }
  step.has_side_effect = must_wait;
  step.refuse_if(must_wait, client::FAILED_PRECONDITION);
  step.accept();
  return append_event(state, draft);
}

void send_over_http(Step& step, const ConversationId& conversation, const client::Payload& payload,
                    api::Accepted& expected, bool sets_group_data) {
  const Seq seq =
      send_event(step, {conversation, step.caller_id(), payload, step.login->id, {}, false, sets_group_data});
  expected.set_conversation(conversation.str());
  expected.set_seq(seq.value());
  expected.set_time_ms(step.state.now_ms);
  const api::Event event = http_event(step.state, conversation, seq, step.caller_id());
  if (event.has_invited()) *expected.mutable_invited() = event.invited();
  // A deletion does not need the recipient's status, and has it only by chance.
  if (event.type() == api::Event::DELETION) step.actual(expected).clear_recipient_is_suspended();
  if (conversation.is_group() || event.type() == api::Event::DELETION) return;
  if (!step.state.accounts.at(conversation.other_than(step.caller_id())).is_active())
    expected.set_recipient_is_suspended(true);
}

}  // namespace chasqui::sim::spec
