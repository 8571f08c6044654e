#include "sim/film/film.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/plan/plan_draw.h"

namespace chasqui::sim::film_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

Plan three_nodes() {
  return draw_plan(5, {.nodes = 3, .devices = 6, .seconds = 5, .plan_class = PlanClass::Calm});
}

TEST(Film, shows_the_path_of_a_message_from_its_sender_to_its_recipient) {
  const Plan plan = three_nodes();
  Film film(plan, scenario::Names(plan));
  WorldOptions options;
  int facts = 0;
  options.on_fact = [&](Time, const Fact&) { ++facts; };
  film.watch(options);
  const Report report = World(plan, options).run();
  film.finish(report);
  const std::string page = film.page(caption_of(plan, report));
  EXPECT_GT(facts, 0) << "the earlier observer sees the run too";
  for (const char* what : {"sends it", "the leader logs it", "a follower logs it", "accepted", "delivers it"})
    EXPECT_THAT(page, HasSubstr(what));
  EXPECT_THAT(page, Not(HasSubstr("%RUN%")));
}

TEST(Film, a_text_cannot_end_an_element_of_the_page) {
  Film film(three_nodes(), scenario::Names(three_nodes()));
  WorldOptions options;
  film.watch(options);
  options.on_fact(
      0, MessageSent{1, ConversationId::direct(UserId(1), UserId(2)), OutboxSeq(1), "</script><script> \"%STYLE%\""});
  EXPECT_THAT(film.page({}), HasSubstr(R"(\u003c/script>\u003cscript> \"%STYLE%\")"));
}

TEST(Timeline, only_a_running_leader_of_the_highest_term_leads) {
  Plan plan = three_nodes();
  plan.knobs.per_process = 1;
  Timeline timeline(plan);
  const ShardId shard(0);
  timeline.see(10, LeadChanged{0, shard, RaftTerm(2), true});
  timeline.see(20, LeadChanged{1, shard, RaftTerm(3), true});
  timeline.see(30, LeadChanged{0, shard, RaftTerm(2), false});
  timeline.see(40, NodeCrashed{1, {}});
  EXPECT_EQ(timeline.leader(shard, 15), 0U);
  EXPECT_EQ(timeline.leader(shard, 25), 1U);
  EXPECT_EQ(timeline.leader(shard, 35), 1U);
  EXPECT_EQ(timeline.leader(shard, 45), std::nullopt);
}

}  // namespace
}  // namespace chasqui::sim::film_test
