#include "tests/model/right_shard.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/levels.h"
#include "proto/state.pb.h"

namespace chasqui::model {
namespace {

using Account = sim::AccountsModel::Account;

constexpr std::size_t hash_bytes = 32;
constexpr std::size_t name_bytes_most = 64;
constexpr std::size_t credential_bytes_most = 256;

// "3-32 of a-z 0-9 _ ."
bool is_handle(const std::string& handle) {
  return handle.size() >= 3 && handle.size() <= 32 &&
         handle.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.") == std::string::npos;
}

bool is_device(const std::string& name, const std::string& secret_hash) {
  return name.size() <= name_bytes_most && secret_hash.size() == hash_bytes;
}

// The device that stands with that secret.
std::optional<shard::Reply> account_created(UserId user, const Account& account, const std::string& secret_hash) {
  for (const auto& [id, device] : account.devices) {
    if (!device.is_out && device.secret_hash == secret_hash)
      return shard::AccountCreated{user, id, device.link_expires_ms != 0};
  }
  return std::nullopt;
}

}  // namespace

std::vector<shard::Reply> RightShard::apply(const log::Entry& entry) {
  index_ = index_.next();
  time_ = std::max(time_, {entry.log_time_ms()});  // a leader's clock may be behind, log time never goes back
  (void)model_.apply({place, index_, time_, {}});
  const bool is_old = level() < levels::told_stands;
  std::vector<shard::Reply> answers;
  for (const log::Command& command : entry.commands()) {
    if (is_old && (command.has_notify() || command.send().has_recipient())) may_have_forgotten_told_ = true;
    const std::map<UserId, bool> before = suspensions();
    answers.push_back(answer(command));
    add_leaver_work(before);
    const std::map<UserId, bool> after = suspensions();
    for (const auto& [user, was_suspended] : before) {
      if (!after.contains(user) || after.at(user) != was_suspended) add_review(user);
    }
    pushes_.follow_subscriptions(model_);
  }
  for (const auto& [admin, group, index] : model_.join_requests()) {
    if (index == index_) owed_.owe_join_request(admin, group, index);
  }
  owed_.end_entry(index_);
  level_ = model_.level(place);
  return answers;
}

void RightShard::barrier() {
  index_ = index_.next();
  (void)model_.apply({place, index_, time_, {}});
}

// One command, as the simulator reads it from a log.
sim::LoggedEntry RightShard::logged(const log::Command& command) {
  log::Entry entry;
  entry.set_log_time_ms(time_.ms);
  *entry.add_commands() = command;
  return sim::decode_entry(place, index_, entry.SerializeAsString(), kept_);
}

// Refuses a command that it does not model with UNIMPLEMENTED. completeness_test.cc says which it must model.
shard::Reply RightShard::answer(const log::Command& command) {
  if (const auto refusal = refuse_access_entry(command)) return *refusal;
  switch (static_cast<int>(command.body_case())) {
    case log::Command::kCreateAccount: return create_account(command);
    case log::Command::kAddDevice: return add_device(command);
    case log::Command::kRemoveDevice:
      if (!has_account(command.remove_device().user())) return refused(client::NOT_FOUND);
      break;
    case log::Command::kRenewDevice: return renew_device(command);
    case log::Command::kSend: return send(command);
    case log::Command::kMark: return mark(command);
    case log::Command::kNotify:
    case log::Command::kPark: return tell(command);
    case log::Command::kMoveCursor: owed_.move_cursor(RaftIndex(command.move_cursor().index()), index_); break;
    case log::Command::kHide: return hide(command);
    case log::Command::kSetPrivacy: return set_privacy(command);
    case log::Command::kSetProfile: return set_profile(command);
    case log::Command::kSetGate: return set_gate(command);
    case log::Command::kDecline:
      go_on(command);
      if (model_.last_result().code != client::OK) return refused(model_.last_result().code);
      return shard::Done{};
    case log::Command::kStoreBlob: {
      const log::StoreBlob& blob = command.store_blob();
      const auto conversation = ConversationId::parse(blob.conversation());
      const bool is_one = conversation && blob.hash().size() == hash_bytes;
      if (!is_one || blob.size_bytes() == 0) return refused(client::INVALID_ARGUMENT);
      if (level() < levels::blobs) return refused(client::FAILED_PRECONDITION);
      const BlobKey key(*conversation, blob.hash());
      if (!model_.blobs().contains(key)) blobs_stored_[key] = index_;  // a row that goes and comes back is another one
      break;
    }
    case log::Command::kMoveBlobs:
      if (level() < levels::moved_blobs) return refused(client::UNIMPLEMENTED);
      break;
    case log::Command::kScrub:
    case log::Command::kEraseGroup:
    case log::Command::kApplyRetention:
    case log::Command::kForgetBlobs: break;
    case log::Command::kRaiseLevel:
      if (command.raise_level().level() > levels::newest) return refused(client::UNIMPLEMENTED);
      add_survey(command.raise_level().level());
      break;
    case log::Command::kNameDevice: {
      const log::NameDevice& named = command.name_device();
      if (level() < levels::accounts) return refused(client::FAILED_PRECONDITION);
      if (named.name().size() > name_bytes_most) return refused(client::INVALID_ARGUMENT);
      if (!model_.accounts().stands(UserId(named.user()), DeviceId(named.device()))) return refused(client::NOT_FOUND);
      break;
    }
    case log::Command::kSetCredential: {
      const log::SetCredential& set = command.set_credential();
      if (level() < levels::accounts) return refused(client::FAILED_PRECONDITION);
      if (set.credential().size() > credential_bytes_most) return refused(client::INVALID_ARGUMENT);
      if (!has_account(set.user())) return refused(client::NOT_FOUND);
      if (const auto refusal = overtaken(command)) return *refusal;
      break;
    }
    case log::Command::kDeleteAccount:
      if (level() < levels::accounts) return refused(client::FAILED_PRECONDITION);
      if (!has_account(command.delete_account().user())) return refused(client::NOT_FOUND);
      if (const auto refusal = overtaken(command)) return *refusal;
      if (command.delete_account().leaves_groups() && level() >= levels::administration)
        add_departure(UserId(command.delete_account().user()));
      break;
    case log::Command::kTransaction: return transaction(command);
    case log::Command::kFinishWork: finish_work(command.finish_work()); break;
    case log::Command::kReserveHandle:  // the model has only cell 0; I66 follows reservations in the simulator
      return refused(level() < levels::cells ? client::UNAVAILABLE : client::INVALID_ARGUMENT);
    case log::Command::kFlagLeaver: return flag_leaver(command);
    case log::Command::kFlagPassive: return flag_passive(command);
    case log::Command::kChangeChat: return change_chat(command);
    case log::Command::kSetQuiet:
      go_on(command);
      if (model_.last_result().code != client::OK) return refused(model_.last_result().code);
      return shard::Done{};
    case log::Command::kSetSetting: {
      if (level() < levels::account_settings) return refused(client::FAILED_PRECONDITION);
      if (command.set_setting().name().empty()) return refused(client::INVALID_ARGUMENT);
      if (!has_account(command.set_setting().user())) return refused(client::NOT_FOUND);
      const auto update = sim::SettingsModel(model_.settings()).apply(command.set_setting());
      if (!update) return refused(client::FAILED_PRECONDITION);
      go_on(command);
      return shard::SettingsResult{UserId(command.set_setting().user()), update->SerializeAsString()};
    }
    case log::Command::kSetPush: return set_push(command);
    case log::Command::kFinishPush: pushes_.finish(model_, command.finish_push(), time_); break;
    case log::Command::kReplaceStores: return replace_stores(command.replace_stores());
    case log::Command::kChangeMap: return change_map(command.change_map());
    case log::Command::kTouchDevice:
    case log::Command::kCheckHash:
    case log::Command::kUnpark:
    case log::Command::kExpire: break;
    default: return refused(client::UNIMPLEMENTED);
  }
  go_on(command);
  return shard::Done{};
}

// One version for all that a command changes, none for one that is said again.
shard::Reply RightShard::replace_stores(const log::ReplaceStores& replaced) {
  constexpr std::size_t store_id_bytes = 16;
  if (level() < levels::new_stores) return refused(client::FAILED_PRECONDITION);
  const bool is_whole = std::ranges::all_of(replaced.stores(), [](const log::NodeStore& one) {
    return one.node() != 0 && one.store().size() == store_id_bytes;
  });
  if (replaced.stores().empty() || !is_whole) return refused(client::INVALID_ARGUMENT);
  const std::uint64_t next = stores_.version + 1;
  for (const log::NodeStore& one : replaced.stores()) {
    auto& [store, since] = stores_.by_node[one.node()];
    if (store == one.store()) continue;
    store = one.store();
    since = stores_.version = next;
  }
  return shard::Done{};
}

// Only the next version is taken, and what it does not name stays.
shard::Reply RightShard::change_map(const log::ChangeMap& change) {
  if (level() < levels::moves) return refused(client::FAILED_PRECONDITION);
  state::ClusterMap delta;
  const auto lies_nowhere = [](const state::ShardPlace& one) { return one.replicas().empty(); };
  if (!delta.ParseFromString(change.delta()) || std::ranges::any_of(delta.places(), lies_nowhere)) {
    return refused(client::INVALID_ARGUMENT);
  }
  if (delta.version() != stores_.version + 1) return refused(client::ABORTED);
  ++stores_.version;
  for (const state::ShardPlace& one : delta.places()) stores_.places[one.shard()] = one;
  return shard::Done{};
}

// ------------------------------------------------------------------------------------------- accounts and devices

// "Same handle and same first secret hash is a retry, and gets the first answer."
shard::Reply RightShard::create_account(const log::Command& command) {
  const log::CreateAccount& made = command.create_account();
  if (!is_handle(made.handle()) || !is_valid(UserId(made.user())) || made.credential().size() > credential_bytes_most ||
      !is_device(made.device_name(), made.secret_hash())) {
    return refused(client::INVALID_ARGUMENT);
  }
  go_on(command);
  for (const auto& [user, account] : model_.accounts().all()) {
    if (account.devices.empty()) continue;
    const sim::AccountsModel::Device& first = account.devices.at(DeviceId(1));
    const bool is_this = account.handle == made.handle() && !first.is_out && first.secret_hash == made.secret_hash();
    if (is_this) return shard::AccountCreated{user, DeviceId(1)};
  }
  return refused(client::ALREADY_EXISTS);
}

shard::Reply RightShard::add_device(const log::Command& command) {
  const log::AddDevice& added = command.add_device();
  if (!is_device(added.device_name(), added.secret_hash())) return refused(client::INVALID_ARGUMENT);
  if (!has_account(added.user())) return refused(client::NOT_FOUND);
  if (const auto refusal = overtaken(command)) return *refusal;
  go_on(command);
  const UserId user(added.user());
  return account_created(user, model_.accounts().all().at(user), added.secret_hash())
      .value_or(refused(client::RESOURCE_EXHAUSTED));
}

shard::Reply RightShard::renew_device(const log::Command& command) {
  const log::RenewDevice& renewed = command.renew_device();
  if (!is_device("", renewed.secret_hash())) return refused(client::INVALID_ARGUMENT);
  if (!has_account(renewed.user())) return refused(client::NOT_FOUND);
  const UserId user(renewed.user());
  const bool is_dead_link = model_.accounts().is_dead_link(user, DeviceId(renewed.device()), time_);
  go_on(command);
  shard::Reply reply = account_created(user, model_.accounts().all().at(user), renewed.secret_hash())
                           .value_or(refused(is_dead_link ? client::UNAUTHENTICATED : client::NOT_FOUND));
  if (auto* created = std::get_if<shard::AccountCreated>(&reply))
    created->is_link = false;  // only AddDevice reports it
  return reply;
}

// "From level 3 on": before, nobody has heard of it.
shard::Reply RightShard::set_privacy(log::Command command) {
  log::SetPrivacy& said = *command.mutable_set_privacy();
  if (level() < levels::profiles) said.clear_profile();
  if (!has_account(said.user())) return refused(client::NOT_FOUND);
  const auto is_audience = [](std::uint32_t number) { return client::Audience_IsValid(static_cast<int>(number)); };
  if (!is_audience(said.presence()) || !is_audience(said.adds()) || !is_audience(said.profile())) {
    return refused(client::INVALID_ARGUMENT);
  }
  go_on(command);
  const sim::AccountsModel::Settings& settings = model_.accounts().settings(UserId(said.user()));
  return shard::PrivacyNow{settings.presence, settings.adds, settings.profile, settings.reads_private};
}

// "At most 32 KiB", "1 to 64 code points", which have at most 4 bytes.
shard::Reply RightShard::set_profile(const log::Command& command) {
  const log::SetProfile& said = command.set_profile();
  if (level() < levels::profiles) return refused(client::FAILED_PRECONDITION);
  if (said.name().size() > 256 || said.picture().size() > 32 * 1'024) return refused(client::INVALID_ARGUMENT);
  if (!has_account(said.user())) return refused(client::NOT_FOUND);
  go_on(command);
  const sim::AccountsModel::Profile& shown = model_.accounts().all().at(UserId(said.user())).profile;
  return shard::ProfileNow{shown.name, sim::hash_of_picture(shown.picture)};
}

shard::Reply RightShard::set_gate(const log::Command& command) {
  const log::SetGate& said = command.set_gate();
  const UserId user(said.user());
  const UserId other(said.other());
  const bool is_stance = state::Stance_IsValid(static_cast<int>(said.stance()));
  if (!is_valid(user) || !is_valid(other) || user == other || !is_stance) return refused(client::INVALID_ARGUMENT);
  if (!has_account(said.user())) return refused(client::NOT_FOUND);
  const ConversationId conversation = ConversationId::direct(user, other);
  if (model_.accounts().stance(user, other) != said.stance()) owed_.owe_stance(user, conversation, said.stance());
  go_on(command);
  const sim::Model::IndexEntry indexed = model_.index_entry(user, conversation);
  const bool is_open = said.stance() == state::ACCEPTED || indexed.opened || indexed.trusted;
  return shard::GateNow{said.stance(),
                        {},
                        said.stance() == state::BLOCKED ? client::BLOCKED
                        : is_open                       ? client::OPEN
                                                        : client::REQUEST};
}

// ----------------------------------------------------------------------------------------------------- of an index

// Marks for whoever is not there, or is no member, are dropped: a stance is for the conversation, which is there.
shard::Reply RightShard::tell(const log::Command& command) {
  sim::LoggedEntry told = logged(command);
  const auto is_member = [](const auto& mark) {
    return is_valid(mark.user) && mark.conversation.may_have_member(mark.user);
  };
  std::erase_if(told.commands, [&](sim::LoggedCommand& one) {
    if (const auto* parked = std::get_if<sim::LoggedParked>(&one)) {
      return !is_member(*parked) || (!parked->head && !parked->read);
    }
    auto& notice = std::get<sim::LoggedNotice>(one);
    if (is_member(notice)) add_work(notice);
    if (is_member(notice)) add_leaver_work(notice);
    if (!has_account(notice.user.value()))
      notice = {notice.user, notice.conversation, {}, {}, false, {}, notice.stance};
    return !is_member(notice);
  });
  std::map<std::pair<UserId, ConversationId>, sim::Model::IndexEntry> before;
  for (const sim::LoggedCommand& one : told.commands) {
    if (const auto* notice = std::get_if<sim::LoggedNotice>(&one))
      before[{notice->user, notice->conversation}] = model_.index_entry(notice->user, notice->conversation);
  }
  model_.go_on(told);
  for (const auto& [key, entry] : before) pushes_.add(model_, key.first, key.second, entry, time_, level_);
  return shard::Done{};
}

shard::Reply RightShard::hide(const log::Command& command) {
  const log::Hide& hidden = command.hide();
  const auto conversation = ConversationId::parse(hidden.conversation());
  const bool is_range = hidden.first_seq() != 0 && hidden.first_seq() <= hidden.last_seq();
  if (!conversation || !is_range) return refused(client::INVALID_ARGUMENT);
  const UserId user(hidden.user());
  const sim::Model::Index* index = model_.index(user);
  if (index == nullptr || !index->contains(*conversation)) return refused(client::NOT_FOUND);
  go_on(command);
  return chat_reply(user, *conversation);
}

shard::Reply RightShard::change_chat(const log::Command& command) {
  const sim::LoggedEntry entry = logged(command);
  model_.go_on(entry);
  const client::Code code = model_.last_result().code;
  if (code != client::OK && code != client::ABORTED) return refused(code);
  const auto& chat = std::get<sim::LoggedChat>(entry.commands.at(0));
  shard::HiddenNow reply = chat_reply(chat.user, chat.conversation);
  reply.is_conflict = code == client::ABORTED;
  return reply;
}

shard::HiddenNow RightShard::chat_reply(UserId user, const ConversationId& conversation) const {
  shard::HiddenNow now{
      model_.index_entry(user, conversation).hides, {}, model_.chat_settings(user, conversation).SerializeAsString()};
  for (const auto& [first, last] : model_.hidden(user, conversation)) {
    now.ranges.push_back(first);
    now.ranges.push_back(last);
  }
  return now;
}

}  // namespace chasqui::model
