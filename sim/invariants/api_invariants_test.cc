// I44 to I50 accept a correct history, and reject one with a single mistake.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/base/levels.h"
#include "core/shard/records.h"
#include "sim/invariants/i44_api_sends.h"
#include "sim/invariants/i45_webhooks.h"
#include "sim/invariants/i46_access.h"
#include "sim/invariants/i47_single_use.h"
#include "sim/invariants/i48_records.h"
#include "sim/invariants/i49_moderation.h"
#include "sim/invariants/i50_retention.h"

namespace chasqui::sim::api_invariants_test {
namespace {

using api::Operation;
using ::testing::HasSubstr;

const UserId ana(1);
const UserId bot(2);
const ConversationId chat = ConversationId::direct(ana, bot);

// Each function returns the first violation that it causes, or an empty string.
class ApiCheckers : public ::testing::Test {
 protected:
  template <class Checker>
  void begin() {
    checker_ = std::make_unique<Checker>(model_);
    commit(LoggedLevel{levels::newest});
    commit(LoggedAccount{.what = LoggedAccount::What::Create,
                         .user = ana,
                         .handle = "ana",
                         .secret_hash = "secret",
                         .credential = "password"});
    change(bot, [](log::AccountChange& account) {
      account.mutable_create()->set_handle("bot");
      account.mutable_create()->mutable_security()->set_is_bot(true);
    });
    exchange_.token = {ana, DeviceId(1), "secret"};
    exchange_.conversation = chat;
    exchange_.code = client::OK;
  }
  std::string see(const Fact& fact) {
    const std::size_t before = checker_->violations().size();
    checker_->see(0, fact);
    return checker_->violations().size() == before ? "" : checker_->violations()[before].what;
  }
  std::string commit(const LoggedCommand& command) {
    const LoggedEntry entry{{}, model_.applied({}).next(), {}, {command}};
    EXPECT_TRUE(model_.apply(entry));
    return see(EntryCommitted{0, entry, 100'000});
  }
  void change(UserId user, void (*fill)(log::AccountChange&)) {
    LoggedTransaction logged;
    logged.transaction.mutable_account()->set_user(user.value());
    fill(*logged.transaction.mutable_account());
    commit(logged);
  }
  std::string write(shard::Table table, std::string_view name, const records::Record& record) {
    LoggedTransaction logged;
    log::RecordWrite& row = *logged.transaction.add_writes();
    row.set_key(shard::record_key(ShardId(0), table, name));
    row.set_value(record.SerializeAsString());
    return commit(logged);
  }
  static LoggedSend message(const std::string& key, const ConversationId& conversation = chat) {
    LoggedSend send;
    send.conversation = conversation;
    send.sender = ana;
    send.key.emplace().set_id(key);
    send.text = "hi";
    return send;
  }
  std::string deliver(const ConversationId& conversation, std::uint64_t seq, bool is_processed) {
    WebhookDelivery delivery{"bot", absl::StrCat(seq), {}, is_processed};
    delivery.event.set_conversation(conversation.str());
    delivery.event.set_seq(seq);
    delivery.event.set_text("hi");
    delivery.event.mutable_sender()->set_id(ana.value());
    return see(WebhookCalled{0, &delivery});
  }
  void request() {
    ++exchange_.number;
    see(ApiRequested{0, &exchange_});
  }
  std::string respond() { return see(ApiResponded{0, &exchange_}); }
  std::string succeed() {
    request();
    return respond();
  }

  Model model_;
  std::unique_ptr<Invariant> checker_;
  ApiExchange exchange_;
};

TEST_F(ApiCheckers, an_acknowledged_send_is_stored_exactly_once) {
  begin<ApiSends>();
  EXPECT_THAT(commit(message("unasked")), HasSubstr("not requested"));
  exchange_.prepare<api::HookRequest>(Operation::post_hook);
  exchange_.idempotency_key = exchange_.text = "hi";
  EXPECT_THAT(succeed(), HasSubstr("not committed"));
  EXPECT_EQ(commit(message("key")), "");
  EXPECT_EQ(commit(message("key")), "");
  EXPECT_EQ(succeed(), "");
  EXPECT_THAT(commit(message("key from another node")), HasSubstr("second event"));
}

TEST_F(ApiCheckers, a_webhook_gets_all_of_its_events_in_order_and_no_others) {
  begin<Webhooks>();
  change(bot, [](log::AccountChange& account) { account.mutable_set_webhook()->set_url("url"); });
  const ConversationId notes = ConversationId::direct(ana, ana);
  for (const LoggedSend& send : {message("1"), message("2"), message("3", notes)}) commit(send);
  EXPECT_THAT(deliver(notes, 1, true), HasSubstr("not for the bot"));
  EXPECT_EQ(deliver(chat, 1, false), "");
  EXPECT_THAT(deliver(chat, 2, true), HasSubstr("before an earlier event"));
  EXPECT_EQ(deliver(chat, 1, true), "");
  EXPECT_THAT(checker_->outstanding(), HasSubstr("never received seq 2"));
  EXPECT_EQ(deliver(chat, 2, true), "");
  EXPECT_EQ(deliver(chat, 1, true), "");
  EXPECT_EQ(checker_->outstanding(), "");
}

TEST_F(ApiCheckers, a_request_needs_the_role_or_scope_at_some_time_while_it_runs) {
  begin<ApiAccess>();
  exchange_.prepare<api::Empty>(Operation::get_retention);
  EXPECT_THAT(succeed(), HasSubstr("without a valid"));
  change(ana, [](log::AccountChange& account) { account.set_set_admin(true); });
  request();
  change(ana, [](log::AccountChange& account) { account.set_set_suspended(true); });
  EXPECT_EQ(respond(), "");
  EXPECT_THAT(succeed(), HasSubstr("without a valid"));

  change(bot, [](log::AccountChange& account) { account.mutable_add_token()->add_scopes("messages:write"); });
  exchange_.token = {bot, DeviceId(1), ""};
  EXPECT_THAT(succeed(), HasSubstr("without a valid"));
  exchange_.prepare<api::SendRequest>(Operation::send_message);
  EXPECT_EQ(succeed(), "");
}

TEST_F(ApiCheckers, a_link_works_once_and_an_identity_takes_no_existing_account) {
  begin<SingleUse>();
  exchange_.prepare<api::ResetPasswordRequest>(Operation::reset_password).set_token("link");
  EXPECT_EQ(succeed(), "");
  EXPECT_THAT(succeed(), HasSubstr("used link"));
  exchange_.prepare<api::SsoLoginRequest>(Operation::sso_login);
  const auto login = std::make_shared<api::Login>();
  login->set_user(ana.value());
  exchange_.response = login;
  EXPECT_THAT(succeed(), HasSubstr("someone else's account"));
}

TEST_F(ApiCheckers, an_action_has_one_audit_entry) {
  begin<AdminRecords>();
  exchange_.prepare<api::Retention>(Operation::set_retention);
  records::Record record;
  record.mutable_audit()->set_action("retention.set");
  record.mutable_audit()->set_actor("ana");
  request();
  EXPECT_EQ(write(shard::Table::Audit, "1", record), "");
  EXPECT_EQ(respond(), "");
  EXPECT_THAT(write(shard::Table::Audit, "2", record), HasSubstr("more audit entries"));
  exchange_.prepare<api::UserRequest>(Operation::delete_user);
  EXPECT_THAT(succeed(), HasSubstr("without an audit entry"));
  exchange_.prepare<api::PageRequest>(Operation::list_audit);
  EXPECT_THAT(succeed(), HasSubstr("omits an entry"));
}

TEST_F(ApiCheckers, a_moderator_deletes_only_what_was_reported) {
  begin<Moderation>();
  EXPECT_EQ(commit(message("1")), "");
  LoggedSend deletion = message("2");
  deletion.about_kind = client::About::DELETION;
  deletion.about = Seq(1);
  deletion.key->set_by_moderator(true);
  EXPECT_THAT(commit(deletion), HasSubstr("no moderator asked"));
  exchange_.prepare<api::CreateReportRequest>(Operation::create_report).set_seq(1);
  exchange_.token->user = UserId(3);
  EXPECT_THAT(succeed(), HasSubstr("may not read"));
}

TEST_F(ApiCheckers, retention_erases_all_old_messages_and_no_young_ones) {
  begin<RetentionPeriod>();
  commit(message("1"));
  exchange_.prepare<api::Retention>(Operation::set_retention).set_period_s(60);
  request();
  records::Record setting;
  setting.set_retention_s(60);
  write(shard::Table::Settings, shard::retention_setting, setting);
  EXPECT_THAT(checker_->outstanding(), HasSubstr("outlived"));
  EXPECT_EQ(commit(LoggedRetention{chat, 40'000}), "");
  EXPECT_EQ(checker_->outstanding(), "");
  EXPECT_THAT(commit(LoggedRetention{chat, 50'000}), HasSubstr("younger"));
}

}  // namespace
}  // namespace chasqui::sim::api_invariants_test
