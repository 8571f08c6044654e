#include "sim/model/logged.h"

#include <algorithm>
#include <map>
#include <utility>

#include "proto/client.pb.h"
#include "sim/model/search.h"

namespace chasqui::sim {
namespace {

// As a device is told it, by a program that does not know them all.
std::uint32_t told_code(std::uint32_t code) {
  return client::Code_IsValid(static_cast<int>(code)) ? code : std::uint32_t{client::UNKNOWN};
}

LoggedSend decode_send(const ConversationId& conversation, const log::Send& send) {
  LoggedSend logged{conversation,
                    UserId(send.sender()),
                    DeviceId(send.device()),
                    OutboxSeq(send.outbox_seq()),
                    send.digest(),
                    told_code(send.refused()),
                    send.about_kind(),
                    Seq(send.about_kind() == client::About::NOTHING ? 0 : send.about_seq()),
                    send.poll_options(),
                    send.poll_choices_max(),
                    send.votes(),
                    send.vote_highest(),
                    std::nullopt,
                    {},
                    std::nullopt};
  logged.known = Seq(send.known_seq());
  logged.lasts_ms = send.change_lasts_ms();
  for (const std::uint64_t user : send.mentions()) logged.mentions.emplace_back(user);
  logged.mentions_everyone = send.mentions_everyone();
  if (send.has_everyone_role()) logged.everyone_role = send.everyone_role();
  logged.blobs.assign(send.blobs().begin(), send.blobs().end());
  if (client::Payload payload; !logged.blobs.empty() && payload.ParseFromString(send.payload())) {
    for (const client::Attachment& file : payload.files().attachments())
      logged.renditions.push_back(file.rendition().hash());
  }
  if (send.has_recipient()) logged.recipient = {send.recipient().stance(), send.recipient().version()};
  logged.is_confined = send.is_confined();
  logged.is_trusted = send.recipient().trusted();
  logged.recipient_status = send.recipient().status();
  logged.leaver_flag = send.recipient().leaver_flag();
  for (const std::uint64_t user : send.not_added()) logged.not_added.insert(UserId(user));
  if (send.has_heirs_checked_seq()) logged.heirs_checked = Seq(send.heirs_checked_seq());
  for (const std::uint64_t user : send.passed_over()) logged.passed_over.insert(UserId(user));
  if (send.has_timer_s()) logged.timer_s = send.timer_s();
  client::Payload payload;
  if (payload.ParseFromString(send.payload())) logged.nonce = payload.nonce();
  logged.has_text = !payload.text().empty();
  logged.searchable = searchable_part(payload);
  if (send.has_key()) {
    logged.key = send.key();
    logged.text = payload.text();
  }
  client::GroupChange change;
  const bool is_change = change.ParseFromString(send.change());
  if (!is_change && logged.refused == 0) logged.refused = client::INVALID_ARGUMENT;
  if (is_change && !send.change().empty()) logged.change = std::move(change);
  return logged;
}

std::optional<LoggedAccount> decode_account(const log::Command& command) {
  using enum LoggedAccount::What;
  if (command.has_create_account()) {
    const log::CreateAccount& made = command.create_account();
    return LoggedAccount{Create,           UserId(made.user()), DeviceId(),
                         made.handle(),    made.secret_hash(),  made.device_name(),
                         made.credential()};
  }
  if (command.has_add_device()) {
    const log::AddDevice& added = command.add_device();
    return LoggedAccount{.what = AddDevice,
                         .user = UserId(added.user()),
                         .device = DeviceId(added.ends_device()),
                         .secret_hash = added.secret_hash(),
                         .name = added.device_name(),
                         .verified_credential = added.verified_credential(),
                         .linked_by = DeviceId(added.linked_by()),
                         .expired_before_ms = added.expired_before_ms(),
                         .verified_identity = added.verified_identity(),
                         .link_s = added.link_s(),
                         .embedded = added.has_embedded() ? std::optional(added.embedded()) : std::nullopt};
  }
  if (command.has_remove_device()) {
    return LoggedAccount{RemoveDevice, UserId(command.remove_device().user()),
                         DeviceId(command.remove_device().device())};
  }
  if (command.has_renew_device()) {
    const log::RenewDevice& renewed = command.renew_device();
    return LoggedAccount{RenewDevice, UserId(renewed.user()), DeviceId(renewed.device()), {}, renewed.secret_hash()};
  }
  if (command.has_touch_device()) {
    return LoggedAccount{TouchDevice, UserId(command.touch_device().user()), DeviceId(command.touch_device().device())};
  }
  if (command.has_name_device()) {
    const log::NameDevice& named = command.name_device();
    return LoggedAccount{NameDevice, UserId(named.user()), DeviceId(named.device()), {}, {}, named.name()};
  }
  if (command.has_set_credential()) {
    const log::SetCredential& set = command.set_credential();
    return LoggedAccount{SetCredential,    UserId(set.user()),       DeviceId(set.keeps_device()), {}, {}, {},
                         set.credential(), set.verified_credential()};
  }
  if (command.has_delete_account()) {
    const log::DeleteAccount& deletion = command.delete_account();
    return LoggedAccount{.what = Delete,
                         .user = UserId(deletion.user()),
                         .verified_credential = deletion.verified_credential(),
                         .leaves_groups = deletion.leaves_groups()};
  }
  return std::nullopt;
}

LoggedChat decode_chat_change(const log::ChangeChat& command) {
  client::ChangeChat change;
  if (!change.ParseFromString(command.change())) change.Clear();
  return {UserId(command.user()), ConversationId::parse(change.conversation()).value_or(ConversationId()), change};
}

// "One batch or several; merged by max": of all that a user has said of another by then the conversation hears the
// last.
std::map<std::pair<std::uint64_t, std::string>, std::uint64_t> newest_stances(const log::Notify& notify) {
  std::map<std::pair<std::uint64_t, std::string>, std::uint64_t> newest;
  for (const log::IndexMark& mark : notify.marks()) {
    if (mark.stance_version() == 0) continue;
    std::uint64_t& version = newest[{mark.user(), mark.conversation()}];
    version = std::max(version, mark.stance_version());
  }
  return newest;
}

}  // namespace

LoggedEntry decode_entry(LoggedShard shard, RaftIndex index, std::string_view bytes, log::Entry& kept) {
  LoggedEntry entry{shard, index, {}, {}};
  if (!kept.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return entry;
  entry.time = {kept.log_time_ms()};
  for (const log::Command& command : kept.commands()) {
    if (command.has_send()) {
      const log::Send& send = command.send();
      const auto conversation = ConversationId::parse(send.conversation());
      if (!conversation) continue;
      entry.commands.emplace_back(decode_send(*conversation, send));
    } else if (command.has_expire()) {
      for (const log::DueEvent& due : command.expire().events()) {
        const auto conversation = ConversationId::parse(due.conversation());
        if (conversation) entry.commands.emplace_back(LoggedDue{*conversation, Seq(due.seq()), due.expires_ms()});
      }
    } else if (command.has_store_blob()) {
      const log::StoreBlob& stored = command.store_blob();
      const auto conversation = ConversationId::parse(stored.conversation());
      if (conversation)
        entry.commands.emplace_back(
            LoggedBlob{*conversation, stored.hash(), stored.size_bytes(), UserId(stored.user()), stored.direct_id()});
    } else if (command.has_move_blobs()) {
      for (const log::MovedBlob& moved : command.move_blobs().blobs()) {
        if (const auto id = ConversationId::parse(moved.conversation()))
          entry.commands.emplace_back(LoggedMovedBlob{*id, moved.hash(), RaftIndex(moved.stored_index())});
      }
    } else if (command.has_forget_blobs()) {
      for (const log::DueBlob& due : command.forget_blobs().blobs()) {
        const auto conversation = ConversationId::parse(due.conversation());
        if (conversation) entry.commands.emplace_back(LoggedDueBlob{*conversation, due.hash(), due.expires_ms()});
      }
    } else if (command.has_hide()) {
      const log::Hide& hide = command.hide();
      const auto conversation = ConversationId::parse(hide.conversation());
      if (!conversation) continue;
      entry.commands.emplace_back(LoggedHide{UserId(hide.user()), *conversation, hide.first_seq(), hide.last_seq()});
    } else if (command.has_set_gate()) {
      const log::SetGate& said = command.set_gate();
      entry.commands.emplace_back(LoggedGate{UserId(said.user()), UserId(said.other()), said.stance()});
    } else if (command.has_decline()) {
      const log::Decline& decline = command.decline();
      const ConversationId group = ConversationId::parse(decline.conversation()).value_or(ConversationId());
      entry.commands.emplace_back(
          LoggedDecline{UserId(decline.user()), group, Seq(decline.seq()), UserId(decline.sender())});
    } else if (command.has_mark()) {
      const log::Mark& mark = command.mark();
      const auto conversation = ConversationId::parse(mark.conversation());
      const bool is_of_another_history = mark.history_epoch() > 1;  // no store is restored here: there is one
      if (!conversation || is_of_another_history) continue;
      entry.commands.emplace_back(LoggedMark{*conversation, UserId(mark.user()), Seq(mark.delivered()),
                                             Seq(mark.read()), mark.read_is_private(), mark.accepts_request()});
    } else if (command.has_notify()) {
      const auto newest = newest_stances(command.notify());
      for (const log::IndexMark& mark : command.notify().marks()) {
        const auto conversation = ConversationId::parse(mark.conversation());
        if (!conversation) continue;
        LoggedNotice notice{UserId(mark.user()), *conversation,       Seq(mark.head()), Seq(mark.read()),
                            mark.opened(),       Seq(mark.invited()), std::nullopt};
        const bool is_newest =
            mark.stance_version() != 0 && newest.at({mark.user(), mark.conversation()}) == mark.stance_version();
        if (is_newest) notice.stance = {mark.stance(), mark.stance_version()};
        notice.counts = {mark.messages(), mark.messages_read(), mark.mentions(), mark.mentions_read()};
        notice.invitation_ended = Seq(mark.invitation_ended());
        notice.trusted = mark.trusted();
        notice.join_request = RaftIndex(mark.join_request());
        entry.commands.emplace_back(notice);
      }
    } else if (command.has_park()) {
      for (const log::IndexMark& mark : command.park().marks()) {
        const auto conversation = ConversationId::parse(mark.conversation());
        if (!conversation || mark.stance_version() != 0) continue;
        entry.commands.emplace_back(
            LoggedParked{UserId(mark.user()), *conversation, Seq(mark.head()), Seq(mark.read())});
      }
    } else if (command.has_unpark()) {
      for (const log::IndexMark& mark : command.unpark().marks()) {
        const auto conversation = ConversationId::parse(mark.conversation());
        if (!conversation) continue;
        entry.commands.emplace_back(
            LoggedUnparked{UserId(mark.user()), *conversation, Seq(mark.head()), Seq(mark.read())});
      }
    } else if (command.has_move_cursor()) {
      entry.commands.emplace_back(LoggedCursor{RaftIndex(command.move_cursor().index())});
    } else if (command.has_raise_level()) {
      entry.commands.emplace_back(
          LoggedLevel{command.raise_level().level(), command.raise_level().history_epoch() != 0});
    } else if (command.has_reserve_handle()) {
      const log::ReserveHandle& reserve = command.reserve_handle();
      entry.commands.emplace_back(
          LoggedReservation{reserve.handle(), UserId(reserve.user()), UserId(reserve.replaces())});
    } else if (command.has_replace_stores() || command.has_change_map()) {
      entry.commands.emplace_back(LoggedStores{});
    } else if (command.has_scrub()) {
      LoggedScrub scrub;
      for (const std::string& id : command.scrub().result().deleted_groups()) {
        if (const auto group = ConversationId::parse(id)) scrub.deleted_groups.push_back(*group);
      }
      for (const log::DueBlob& blob : command.scrub().result().postdated_blobs()) {
        if (const auto id = ConversationId::parse(blob.conversation()))
          scrub.postdated_blobs.push_back({*id, blob.hash()});
      }
      entry.commands.emplace_back(std::move(scrub));
    } else if (command.has_erase_group()) {
      const auto group = ConversationId::parse(command.erase_group().conversation());
      if (group) entry.commands.emplace_back(LoggedGroupErasure{*group});
    } else if (command.has_transaction()) {
      entry.commands.emplace_back(LoggedTransaction{command.transaction(), command.access_entry()});
    } else if (command.has_finish_work()) {
      entry.commands.emplace_back(LoggedWork{});
    } else if (command.has_apply_retention()) {
      const auto id = ConversationId::parse(command.apply_retention().conversation());
      if (id) entry.commands.emplace_back(LoggedRetention{*id, command.apply_retention().before_ms()});
    } else if (command.has_flag_passive()) {
      entry.commands.emplace_back(LoggedPassive{command.flag_passive()});
    } else if (command.has_flag_leaver()) {
      const auto id = ConversationId::parse(command.flag_leaver().conversation());
      if (id) entry.commands.emplace_back(LoggedLeaver{*id, UserId(command.flag_leaver().user())});
    } else if (command.has_change_chat()) {
      entry.commands.emplace_back(decode_chat_change(command.change_chat()));
    } else if (command.has_set_quiet()) {
      entry.commands.emplace_back(LoggedQuiet{command.set_quiet()});
    } else if (command.has_set_setting()) {
      entry.commands.emplace_back(LoggedSetting{command.set_setting()});
    } else if (command.has_set_push()) {
      entry.commands.emplace_back(LoggedSubscription{command.set_push()});
    } else if (command.has_finish_push()) {
      entry.commands.emplace_back(LoggedPushResult{command.finish_push()});
    } else if (command.has_check_hash()) {
      entry.commands.emplace_back(LoggedCheck{});
    } else if (auto account = decode_account(command)) {
      account->access_entry = command.access_entry();
      entry.commands.emplace_back(*std::move(account));
    } else if (command.has_set_privacy()) {
      const log::SetPrivacy& said = command.set_privacy();
      LoggedPrivacy privacy{UserId(said.user()), std::nullopt, std::nullopt, std::nullopt};
      if (said.has_presence()) privacy.presence = said.presence();
      if (said.has_adds()) privacy.adds = said.adds();
      if (said.has_read_receipts()) privacy.read_receipts = said.read_receipts();
      if (said.has_profile()) privacy.profile = said.profile();
      entry.commands.emplace_back(privacy);
    } else if (command.has_set_profile()) {
      const log::SetProfile& said = command.set_profile();
      LoggedProfile profile{UserId(said.user())};
      if (said.has_name()) profile.name = said.name();
      if (said.has_picture()) profile.picture = said.picture();
      entry.commands.emplace_back(std::move(profile));
    }
  }
  return entry;
}

}  // namespace chasqui::sim
