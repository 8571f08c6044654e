// Each clause of I40, with a history that violates it.
#include "sim/invariants/i40_accounts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/base/levels.h"

namespace chasqui::sim::i40_accounts_test {
namespace {

using testing::HasSubstr;
using Kind = AccountCallMade::Kind;
using What = LoggedAccount::What;

const UserId user(7);

class AccountRequests : public testing::Test {
 protected:
  AccountRequests() { commit(What::Create, "old"); }
  // Returns the violation that the fact causes, or an empty string.
  std::string see(const Fact& fact) {
    const std::size_t before = checker_.violations().size();
    checker_.see(0, fact);
    return checker_.violations().size() == before ? "" : checker_.violations()[before].what;
  }
  std::string commit(What what, const std::string& credential = "") {
    const LoggedAccount command{.what = what, .user = user, .credential = credential};
    model_.apply(command, {}, levels::newest, AccountsModel::devices_max);
    return see(EntryCommitted{0, {{}, {}, {}, {command}}, 0});
  }
  void call(Kind kind, const std::string& password) { see(AccountCallMade{0, CallId(1), kind, user, password, "new"}); }
  std::string respond(client::Code code) { return see(AccountCallAnswered{0, CallId(1), code}); }

  AccountsModel model_;
  AccountChanges checker_{model_};
};

TEST_F(AccountRequests, after_a_change_only_the_new_password_works) {
  call(Kind::ChangePassword, "old");
  EXPECT_THAT(respond(client::OK), HasSubstr("uncommitted"));
  EXPECT_EQ(commit(What::SetCredential, "new"), "");
  EXPECT_EQ(respond(client::OK), "");
  call(Kind::DryRunDelete, "old");
  EXPECT_EQ(respond(client::UNAUTHENTICATED), "");
  EXPECT_THAT(respond(client::OK), HasSubstr("accepted an invalid password"));
  call(Kind::Login, "new");
  EXPECT_THAT(respond(client::UNAUTHENTICATED), HasSubstr("refused the valid password"));
}

TEST_F(AccountRequests, neither_a_dry_run_nor_a_wrong_password_deletes_an_account) {
  call(Kind::DryRunDelete, "old");
  call(Kind::Delete, "wrong");
  EXPECT_THAT(commit(What::Delete), HasSubstr("without an authorized request"));
}

TEST_F(AccountRequests, a_deleted_account_loses_its_row_and_keeps_its_handle) {
  call(Kind::Delete, "old");
  EXPECT_EQ(commit(What::Delete), "");
  const state::Account row;
  EXPECT_EQ(see(AccountRowFound{0, user, nullptr}), "");
  EXPECT_THAT(see(AccountRowFound{0, user, &row}), HasSubstr("keeps the deleted account"));
  call(Kind::Register, "old");
  EXPECT_THAT(respond(client::OK), HasSubstr("gave away the handle"));
}

TEST_F(AccountRequests, replicas_store_the_credential_and_the_devices) {
  state::Account row;
  EXPECT_THAT(see(AccountRowFound{0, user, nullptr}), HasSubstr("lost the account"));
  EXPECT_THAT(see(AccountRowFound{0, user, &row}), HasSubstr("wrong credential"));
  row.set_credential("old");
  EXPECT_THAT(see(AccountRowFound{0, user, &row}), HasSubstr("wrong devices"));
  row.add_devices(1);
  EXPECT_EQ(see(AccountRowFound{0, user, &row}), "");
}

}  // namespace
}  // namespace chasqui::sim::i40_accounts_test
