#include "tests/model/record_maker.h"

#include "absl/strings/str_cat.h"
#include "core/shard/access.h"
#include "core/shard/records.h"

namespace chasqui::model {
namespace {

constexpr std::uint64_t bot_id = people + 1;

std::string any_record(std::uint32_t draw) {
  records::Record record;
  record.set_expires_ms(draw % 3);  // with 0 the value is empty, which means no record
  return record.SerializeAsString();
}

void put_scim(std::uint32_t draw, log::AccountChange::SetScim& change) {
  change.mutable_scim()->set_bot(draw % 8 == 7 ? 0 : bot_id + draw / 8 % 2);
  change.mutable_scim()->set_is_inactive(draw % 2 == 1);
  change.mutable_scim()->set_is_deleted(draw % 8 == 4);
  change.mutable_scim()->set_owns_suspension(draw / 16 % 2 == 1);  // must be ignored
  if (draw / 32 % 2 == 1) change.set_name("Ana");
}

void put_account_change(const Numbers& draw, LogTime now, log::AccountChange& change) {
  const std::string hash(32, draw[3] % 4 == 3 ? 'b' : 'a');
  change.set_user(draw[1] % 3 == 2 ? bot_id : 1 + draw[1] % 3);
  switch (draw[2] % 13) {
    case 0:
    case 1:
      change.set_user(bot_id);
      change.mutable_create()->set_handle(draw[3] % 8 == 7 ? "ana" : "robot");
      change.mutable_create()->mutable_security()->set_is_bot(true);
      break;
    case 2: change.set_set_suspended(draw[3] % 2 == 0); break;
    case 3: change.set_set_admin(draw[3] % 2 == 0); break;
    case 4: change.set_set_identity(hash); break;
    case 5:
    case 6:
      change.mutable_issue_reset()->set_secret_hash(hash);
      change.mutable_issue_reset()->set_expires_ms(now.ms + draw[3] * 1'000'000);
      break;
    case 7:
    case 8:
      change.mutable_redeem_reset()->set_secret_hash(hash);
      change.mutable_redeem_reset()->set_credential("credential 1");
      break;
    case 9:
      change.mutable_add_token()->set_secret_hash(hash);
      change.mutable_add_token()->add_scopes("groups");
      break;
    case 10: change.set_revoke_device(draw[3] % 3); break;
    case 11: change.mutable_set_webhook()->set_url(draw[3] % 4 == 3 ? "" : "https://hooks.example"); break;
    default: change.set_delete_account(true);
  }
  if (change.has_set_identity() && draw[4] % 4 == 1) {
    change.mutable_move_identity()->set_from(hash);
    change.mutable_move_identity()->set_to(std::string(32, 'c'));
  }
  if (change.has_set_admin() && draw[4] % 4 == 1) change.set_set_name(draw[3] % 2 == 0 ? "Ana" : "");
  if ((change.has_set_suspended() || change.has_issue_reset() || change.has_redeem_reset()) && draw[4] % 4 == 2)
    put_scim(draw[3], *change.mutable_set_scim());
}

}  // namespace

log::Command any_administration(const RightShard& shard, const Numbers& draw) {
  log::Command command;
  const ConversationId conversation = draw[2] % 2 == 0 ? any_group(0) : ConversationId::direct(UserId(1), UserId(2));
  if (draw[0] % 8 == 1 && draw[4] % 4 == 2) {
    command.mutable_flag_passive()->set_conversation(conversation.str());
    command.mutable_flag_passive()->add_passive(1 + draw[1] % 4);
    command.mutable_flag_passive()->add_active(1 + draw[3] % 4);
  } else if (draw[0] % 8 == 1 && draw[4] % 4 == 3) {
    command.mutable_flag_leaver()->set_conversation(conversation.str());
    command.mutable_flag_leaver()->set_user(1 + draw[1] % 3);
  } else if (draw[0] % 8 == 0) {
    command.mutable_apply_retention()->set_conversation(conversation.str());
    command.mutable_apply_retention()->set_before_ms(shard.time().ms + 1 - draw[3] % 4 * 100'000);
  } else if (draw[0] % 8 == 1) {
    command.mutable_finish_work()->set_user(1 + draw[1] % bot_id);
    command.mutable_finish_work()->set_conversation(conversation.is_group() ? conversation.str() : "");
    command.mutable_finish_work()->set_done(draw[3] % 16);
  } else {
    log::Transaction& transaction = *command.mutable_transaction();
    if (draw[0] % 8 != 2) put_account_change(draw, shard.time(), *transaction.mutable_account());
    for (std::uint32_t i = 0; i < draw[6] % 3; ++i) {
      log::RecordWrite& write = *transaction.add_writes();
      write.set_key(i == 0 ? shard::record_key(here, shard::Table::Invitations, "one")
                           : shard::record_key(here, shard::Table::Audit, absl::StrCat(draw[5] % 3)));
      write.set_value(any_record(draw[7] >> i));
      if (draw[6] % 4 == i) write.set_expected(any_record(draw[7] / 16));
    }
  }
  return command;
}

log::Command with_login_conditions(log::Command command, const RightShard& shard, const Numbers& draw) {
  const std::uint64_t verified = draw[7] % 4 < 2 ? 0 : shard::credential_hash(absl::StrCat("credential ", draw[7] % 2));
  if (command.has_set_credential()) command.mutable_set_credential()->set_verified_credential(verified);
  if (command.has_delete_account()) {
    command.mutable_delete_account()->set_verified_credential(verified);
    command.mutable_delete_account()->set_leaves_groups(draw[7] / 4 % 2 == 1);
  }
  if (command.has_add_device()) {
    command.mutable_add_device()->set_verified_credential(verified);
    command.mutable_add_device()->set_linked_by(draw[7] / 4 % 3);
    command.mutable_add_device()->set_expired_before_ms(draw[7] / 16 % 2 * shard.time().ms);
  }
  return command;
}

log::Command with_access_entry(log::Command command, const Numbers& draw) {
  const std::uint32_t choice = draw[4] + draw[5] + draw[6];
  if (choice % 2 == 0 || command.has_touch_device() || command.has_name_device()) return command;
  const ShardId shard = choice % 32 == 1 ? here.next() : here;
  const shard::Table table = choice % 32 == 3 ? shard::Table::Audit : shard::Table::AccessLog;
  records::Record record;
  if (choice % 32 != 5) record.mutable_audit()->set_action(choice % 8 == 7 ? "logout" : "login.password");
  command.mutable_access_entry()->set_key(shard::record_key(shard, table, absl::StrCat(draw[7] % 32)));
  command.mutable_access_entry()->set_value(record.SerializeAsString());
  return command;
}

void put_send_key(const Numbers& draw, log::Send& body) {
  body.clear_device();
  body.clear_outbox_seq();
  body.mutable_key()->set_id(std::string(16, static_cast<char>('a' + draw[7] % 16)));
  body.mutable_key()->set_fingerprint(draw[7] / 16 % 2);
  body.mutable_key()->set_by_moderator(draw[1] / 4 % 16 == client::About::DELETION && draw[6] % 2 == 0);
}

}  // namespace chasqui::model
