// Single sign-on identities under races, crashes and changes of the subject claim.

#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "core/shard/records.h"
#include "core/testing/api_calls.h"
#include "proto/api.pb.h"

namespace chasqui::testing::api_test {
namespace {

// An authorization code is the list of a person's claims, such as "sub=1,oid=A".
class Identities : public ::testing::Test {
 protected:
  explicit Identities(const std::vector<std::uint32_t>& node_levels = {})
      : world(3, {8}, Limits::bench(), node_levels) {
    world.on_external_work = [this](const std::string& bytes) { return serve(bytes); };
    policy.sso_issuer = "https://id.example";
    use_claim("sub");
  }

  std::optional<std::string> serve(const std::string& bytes) {
    api::ExternalRequest request;
    EXPECT_TRUE(request.ParsePartialFromString(bytes));
    if (request.has_log_sso_refusal()) refused_subjects.push_back(request.log_sso_refusal().subject());
    std::map<std::string, std::string> claims = absl::StrSplit(request.sso_login().code(), absl::ByAnyChar(",="));
    api::ExternalResponse response;
    response.set_subject(claims[policy.sso_subject_claim]);
    response.set_username(claims["username"]);
    response.set_email(claims["email"]);
    response.set_name(claims["name"]);
    for (const std::string& claim : request.earlier_claims()) response.add_earlier_subjects(claims[claim]);
    return response.SerializePartialAsString();
  }

  // Restarts the node that receives the requests.
  void use_claim(const std::string& claim) {
    policy.sso_subject_claim = claim;
    world.set_account_policy(policy);
    world.kill(1);
    world.restart(1);
    world.run_for(seconds(15));
  }

  std::string login_fields(const std::string& claims) {
    return absl::StrFormat("code: '%s' code_verifier: 'v' device_name: 'browser' secret_hash: '%032d'", claims,
                           ++logins);
  }
  ApiAnswer try_log_in(const std::string& claims) { return call(world, nullptr, sso_login, login_fields(claims)); }
  std::string log_in(const std::string& claims) { return body<api::Login>(try_log_in(claims)).handle(); }
  api::Account account(const std::string& handle) {
    return body<api::Account>(call(world, nullptr, get_user, "user: '" + handle + "'"));
  }
  static std::string link_fields(const std::string& handle, const std::string& subject) {
    return absl::StrCat("user: '", handle, "' subject: '", subject, "'");
  }

  Nodes world;
  AccountPolicy policy;
  int logins = 0;
  std::vector<std::string> refused_subjects;
};

TEST_F(Identities, an_account_keeps_its_devices_through_every_change_of_the_subject_claim) {
  const std::string ana = "sub=1,oid=A,uid=x,username=ana";
  ASSERT_EQ(log_in(ana), "ana");
  int devices = 1;
  for (const char* claim : {"oid", "uid", "oid", "sub", "uid"}) {
    use_claim(claim);
    EXPECT_EQ(log_in(ana), "ana") << claim;
    EXPECT_EQ(account("ana").devices_size(), ++devices) << claim;
  }
}

TEST_F(Identities, an_account_that_missed_a_change_is_still_carried_over) {
  ASSERT_EQ(log_in("sub=1,oid=A,uid=x,username=ana"), "ana");
  use_claim("oid");
  ASSERT_EQ(log_in("sub=2,oid=B,uid=y,username=beto"), "beto");
  use_claim("email");
  policy.sso_creates_accounts = false;
  use_claim("uid");
  EXPECT_EQ(log_in("sub=1,oid=A,uid=x"), "ana");
  EXPECT_EQ(log_in("sub=new,oid=B,uid=y"), "beto");
}

TEST_F(Identities, a_value_identifies_nobody_under_another_claim_or_after_it_was_replaced) {
  ASSERT_EQ(log_in("sub=1,oid=2,username=ana"), "ana");
  use_claim("oid");
  EXPECT_EQ(log_in("sub=2,oid=1,username=beto"), "beto");
  EXPECT_EQ(log_in("sub=1,oid=2"), "ana");
  EXPECT_EQ(log_in("sub=1,oid=3,username=carla"), "carla");
}

TEST_F(Identities, a_change_of_the_subject_claim_ends_no_suspension_and_revives_no_link) {
  ASSERT_EQ(log_in("sub=1,oid=A,username=ana"), "ana");
  ASSERT_EQ(log_in("sub=2,oid=B,username=beto"), "beto");
  ASSERT_EQ(call(world, nullptr, suspend_user, "user: 'ana'").message, "");
  ASSERT_EQ(call(world, nullptr, unlink_identity, "user: 'beto'").message, "");
  policy.sso_creates_accounts = false;
  use_claim("oid");
  EXPECT_EQ(try_log_in("sub=1,oid=A").code, client::PERMISSION_DENIED);
  EXPECT_NE(try_log_in("sub=2,oid=B").message.find("(oid \"B\")"), std::string::npos);
  EXPECT_EQ(refused_subjects, (std::vector<std::string>{"A", "B"}));
}

TEST_F(Identities, a_link_that_races_with_a_first_login_either_works_or_is_refused) {
  int links = 0;
  for (int lead_ms = -40; lead_ms <= 40; lead_ms += 2) {
    const std::string handle = absl::StrCat("staff", lead_ms + 40);
    const std::string claims = absl::StrCat("sub=", handle, ",username=new_", handle);
    world.provision(handle);
    const auto link = [&] { return start(world, nullptr, link_identity, link_fields(handle, handle)); };
    const auto login = [&] { return start(world, nullptr, sso_login, login_fields(claims)); };
    const CallId first = lead_ms > 0 ? link() : login();
    world.run_for(milliseconds(lead_ms > 0 ? lead_ms : -lead_ms));
    const CallId second = lead_ms > 0 ? login() : link();
    world.run_for(seconds(2));
    const std::uint32_t code = world.api_answers[lead_ms > 0 ? first : second].code;
    const std::string owner = body<api::Login>(world.api_answers[lead_ms > 0 ? second : first]).handle();
    EXPECT_EQ(code, owner == handle ? client::OK : client::ALREADY_EXISTS) << lead_ms;
    EXPECT_EQ(account(handle).has_sso(), owner == handle) << lead_ms;
    EXPECT_EQ(log_in(claims), owner) << lead_ms;
    links += code == client::OK ? 1 : 0;
  }
  EXPECT_GT(links, 0);
  EXPECT_LT(links, 41);
}

TEST_F(Identities, of_two_links_of_one_identity_exactly_one_succeeds) {
  for (int lead_ms = 0; lead_ms <= 20; ++lead_ms) {
    const std::string ana = absl::StrCat("ana", lead_ms);
    const std::string beto = absl::StrCat("beto", lead_ms);
    world.provision(ana);
    world.provision(beto);
    const CallId first = start(world, nullptr, link_identity, link_fields(ana, ana));
    world.run_for(milliseconds(lead_ms));
    const CallId second = start(world, nullptr, link_identity, link_fields(beto, ana));
    world.run_for(seconds(2));
    const bool ana_won = world.api_answers[first].code == client::OK;
    EXPECT_NE(world.api_answers[second].code == client::OK, ana_won) << lead_ms;
    EXPECT_EQ(account(ana).has_sso(), ana_won) << lead_ms;
    EXPECT_EQ(account(beto).has_sso(), !ana_won) << lead_ms;
    EXPECT_EQ(log_in("sub=" + ana), ana_won ? ana : beto) << lead_ms;
  }
}

TEST_F(Identities, an_interrupted_link_is_reported_only_if_it_works) {
  for (int after_ms = 0; after_ms <= 24; after_ms += 2) {
    const std::string handle = absl::StrCat("staff", after_ms);
    world.provision(handle);
    start(world, nullptr, link_identity, link_fields(handle, handle));
    world.run_for(milliseconds(after_ms));
    use_claim("sub");
    const bool is_reported = account(handle).has_sso();
    EXPECT_EQ(log_in(absl::StrCat("sub=", handle, ",username=new_", handle)) == handle, is_reported) << after_ms;
  }
}

TEST_F(Identities, a_correction_lasts_until_the_provider_sends_another_name) {
  ASSERT_EQ(log_in("sub=1,username=carla,name=Carla Ruis"), "carla");
  ASSERT_EQ(call(world, nullptr, set_user_name, "user: 'carla' name: 'Carla Ruiz'").message, "");
  for (const char* claims : {"sub=1,name=Carla Ruis", "sub=1"}) {
    log_in(claims);
    EXPECT_EQ(account("carla").name(), "Carla Ruiz");
  }
  EXPECT_EQ(log_in("sub=1,username=vega,name=Carla Vega"), "carla");
  EXPECT_EQ(account("carla").name(), "Carla Vega");
}

TEST_F(Identities, the_first_login_sets_the_name_unless_an_administrator_has_corrected_it) {
  for (const char* handle : {"ana", "beto"}) {
    world.provision(handle);
    ASSERT_EQ(call(world, nullptr, link_identity, link_fields(handle, handle)).message, "");
  }
  ASSERT_EQ(call(world, nullptr, set_user_name, "user: 'beto' name: 'Beto'").message, "");
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(account(log_in("sub=ana,name=Ana")).name(), "Ana");
    EXPECT_EQ(account(log_in("sub=beto,name=ALBERTO")).name(), "Beto");
  }
}

TEST_F(Identities, a_username_without_latin_letters_yields_to_the_email_address) {
  EXPECT_EQ(log_in("sub=1,username=иван.петров,email=ivan.petrov@example.org"), "ivan.petrov");
  EXPECT_EQ(log_in("sub=2,username=4711,email=wang@example.org"), "wang");
  EXPECT_EQ(log_in("sub=3,username=Ñusta,email=other@example.org"), "nusta");
  EXPECT_EQ(log_in("sub=4,username=4711"), "4711");
  EXPECT_EQ(log_in("sub=5,username=Nguyễn.Đức.Ștefan,email=other@example.org"), "nguyen.duc.stefan");
  EXPECT_EQ(log_in("sub=6,username=Иванa,email=ivan.q@example.org"), "ivan.q");
  EXPECT_EQ(log_in("sub=7,username=王伟99"), "user99");
}

TEST_F(Identities, a_long_name_is_cut_and_a_new_account_has_issued_its_own_identity) {
  const std::string kept = std::string(63, 'x') + "ñ";
  const api::Account created = account(log_in("sub=1,username=carla,name=" + kept + "ñ and more"));
  EXPECT_EQ(created.name(), kept);
  EXPECT_EQ(created.sso_linked_by().handle(), "carla");
}

class IdentitiesBeforeTheUpgrade : public Identities {
 protected:
  IdentitiesBeforeTheUpgrade() : Identities({levels::newest, levels::newest, levels::archive_bundles}) {}
};

TEST_F(IdentitiesBeforeTheUpgrade, logins_work_and_names_wait_for_the_last_node) {
  ASSERT_EQ(log_in("sub=1,username=carla,name=Carla Ruiz"), "carla");
  EXPECT_EQ(account(log_in("sub=1,name=Carla Vega")).name(), "Carla Ruiz");
  EXPECT_EQ(call(world, nullptr, set_user_name, "user: 'carla' name: 'C'").message, shard::no_administration_yet);
  world.kill(3);
  ASSERT_TRUE(world.restart_as(3, levels::newest));
  world.run_for(seconds(15));
  EXPECT_EQ(account(log_in("sub=1,name=Carla Vega")).name(), "Carla Vega");
}

}  // namespace
}  // namespace chasqui::testing::api_test
