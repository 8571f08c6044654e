#include "sim/film/film.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/plan/plan_draw.h"

namespace chasqui::sim::film_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST(Film, shows_a_message_from_who_writes_it_to_who_gets_it_and_what_befell_the_nodes) {
  PlanOverrides small;
  small.nodes = 3;
  small.devices = 6;
  small.seconds = 5;
  Plan plan = draw_plan(5, small);
  Film film(plan);
  WorldOptions options;
  int facts = 0;
  options.on_fact = [&](Time, const Fact&) { ++facts; };
  film.watch(options);
  const std::string page = film.page(World(plan, options).run(), "chasqui-sim run --seed 5");
  EXPECT_GT(facts, 0) << "whoever looked before sees it, too";
  for (const char* what :
       {"sends the message", "receives the send request", "appends the message to its log", "accepts the message as #",
        "receives the acknowledgement", "receives the message", "leads shard ", "all messages are delivered"}) {
    EXPECT_THAT(page, HasSubstr(what));
  }
  EXPECT_THAT(page, Not(HasSubstr("%RUN%")));
}

TEST(Film, what_people_write_ends_no_element_of_the_page) {
  Film film(draw_plan(5, {}));
  WorldOptions options;
  film.watch(options);
  options.on_fact(0, MessageSent{1, {}, OutboxSeq(1), "</script><script>alert(1)</script> \"%STYLE%\""});
  const std::string page = film.page({}, "");
  EXPECT_THAT(page, HasSubstr(R"(\u003c/script>\u003cscript>alert(1)\u003c/script> \"%STYLE%\")"));
}

}  // namespace
}  // namespace chasqui::sim::film_test
