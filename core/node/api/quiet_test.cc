// Do-not-disturb in a cluster: how it reaches sessions, concurrent changes, and nodes that are old or lack a zone.
#include <gtest/gtest.h>

#include <string>

#include "core/base/levels.h"
#include "core/testing/api_calls.h"
#include "proto/api.pb.h"

namespace chasqui::testing::api_test::quiet_test {

// The clock of a test begins at 22:13 UTC, which is 17:13 in Lima.
constexpr char afternoons[] = "time_zone: 'America/Lima' periods { start: '17:00' end: '18:00' }";

struct World {
  explicit World(std::uint32_t third_level = levels::newest)
      : nodes(3, {2}, Limits{}, {levels::newest, levels::newest, third_level}) {
    nodes.on_external_work = [this](const std::string&) -> std::optional<std::string> {
      api::ExternalResponse response;
      if (knows_zones) response.add_utc_offsets_s(-5 * 3'600);
      if (!knows_zones) response.set_code(client::INVALID_ARGUMENT);
      return response.SerializePartialAsString();
    };
    nodes.run_for(seconds(5));
  }
  api::QuietStatus ask(api::Operation operation, const std::string& fields = "") {
    return body<api::QuietStatus>(call(nodes, &ana, operation, fields));
  }
  std::vector<client::ServerFrame> changes(const Client& session) {
    return nodes.received(session, client::ServerFrame::kQuiet);
  }

  Nodes nodes;
  Login ana = nodes.provision("ana");
  bool knows_zones = true;
};

TEST(DoNotDisturb, a_change_reaches_a_session_at_any_node_once_and_a_later_session_with_its_hello) {
  World t;
  for (std::size_t node = 1; node <= 3; ++node) {
    const Client session = t.nodes.connect(node, t.ana, Version(), node);
    t.nodes.run_for(seconds(1));
    EXPECT_EQ(t.nodes.received(session).at(0).hello().quiet().version(), node - 1);
    t.ask(set_do_not_disturb, "for_s: 600");
    t.nodes.run_for(seconds(1));
    ASSERT_EQ(t.changes(session).size(), 1U);
    EXPECT_EQ(t.changes(session)[0].quiet().version(), node);
  }
}

TEST(DoNotDisturb, a_session_that_was_cut_off_from_the_leader_catches_up) {
  World t;
  const std::size_t far = t.nodes.leader_of(shard_of(t.ana.user, t.nodes.shards())) == 3 ? 2 : 3;
  const Client session = t.nodes.connect(far, t.ana);
  t.nodes.run_for(seconds(1));
  for (const std::size_t other : {std::size_t{1}, 5 - far}) t.nodes.cut(far, other);
  t.ask(set_do_not_disturb);
  EXPECT_TRUE(t.changes(session).empty());
  for (const std::size_t other : {std::size_t{1}, 5 - far}) t.nodes.mend(far, other);
  t.nodes.run_for(seconds(30));
  EXPECT_EQ(t.changes(session).size(), 1U);
}

TEST(DoNotDisturb, concurrent_changes_of_both_parts_are_both_kept) {
  World t;
  start(t.nodes, &t.ana, set_do_not_disturb, "");
  start(t.nodes, &t.ana, set_quiet_hours, afternoons);
  t.nodes.run_for(seconds(2));
  const api::QuietStatus status = t.ask(get_do_not_disturb);
  EXPECT_TRUE(status.is_on());
  EXPECT_EQ(status.periods_size(), 1);
}

TEST(DoNotDisturb, a_change_that_may_be_stored_is_never_reported_as_refused) {
  Nodes nodes(1, {1});
  const Login ana = nodes.provision("ana");
  nodes.run_for(seconds(5));
  nodes.hold_syncs(1, true);
  const CallId change = start(nodes, &ana, set_do_not_disturb, "");
  nodes.run_for(limit_ms(2 * Limits{}.deadline_ms_max + 500));
  EXPECT_EQ(nodes.api_answers.at(change).code, client::ABORTED);
  nodes.hold_syncs(1, false);
  nodes.run_for(seconds(3));
  EXPECT_TRUE(body<api::QuietStatus>(call(nodes, &ana, get_do_not_disturb, "")).is_on());
}

TEST(DoNotDisturb, a_node_that_lacks_the_zone_refuses_it_but_keeps_stored_hours_in_force) {
  World t;
  EXPECT_TRUE(t.ask(set_quiet_hours, afternoons).is_quiet());
  t.knows_zones = false;
  EXPECT_EQ(call(t.nodes, &t.ana, set_quiet_hours, afternoons).code, client::INVALID_ARGUMENT);
  EXPECT_TRUE(t.ask(get_do_not_disturb).is_quiet());
  t.nodes.run_for(seconds(3'000));
  EXPECT_FALSE(t.ask(get_do_not_disturb).is_quiet());
}

TEST(DoNotDisturb, it_is_refused_until_all_nodes_are_upgraded) {
  World t(levels::organizations);
  EXPECT_EQ(call(t.nodes, &t.ana, set_do_not_disturb, "").code, client::UNAVAILABLE);
  EXPECT_FALSE(t.ask(get_do_not_disturb).is_quiet());
}

}  // namespace chasqui::testing::api_test::quiet_test
