#include "runtime/cluster/cell_load.h"

#include <gtest/gtest.h>

namespace chasqui::cell_load_test {
namespace {

struct Meter {
  // Returns how often the report has changed.
  int run(int samples, std::uint64_t messages_per_s, std::uint64_t sessions) {
    int changes = 0;
    for (int i = 0; i < samples; ++i) {
      now = now + seconds(5);
      work = {work.messages + 5 * messages_per_s, sessions};
      changes += meter.sample(now, {{CellId(), work}}) ? 1 : 0;
    }
    return changes;
  }
  [[nodiscard]] peer::NodeReport report() const {
    peer::NodeReport made;
    meter.add_to(made);
    return made;
  }

  CellLoadMeter meter;
  MonoTime now;
  CellWork work;
};

TEST(CellLoad, a_steady_load_is_reported_once_and_an_idle_cell_not_at_all) {
  Meter process;
  EXPECT_EQ(process.run(20, 0, 0), 0);
  process.run(20, 100, 30);
  EXPECT_NEAR(static_cast<double>(process.report().cells(0).messages_per_minute()), 6'000, 600);
  EXPECT_EQ(process.report().cells(0).sessions(), 30U);
  EXPECT_EQ(process.run(20, 100, 31), 0);
  process.run(13, 0, 0);
  EXPECT_EQ(process.report().cells_size(), 0);
}

TEST(CellLoad, an_open_cell_at_half_of_its_capacity_gets_a_warning) {
  Meter process;
  process.run(20, 120, 1);
  const peer::NodeReport report = process.report();
  wire::Cells cells(ShardCount{2});
  StatusWarnings warnings;
  add_cell_warnings(cells, sum_cell_loads({{ProcessId(1), &report}}), warnings);
  EXPECT_TRUE(warnings.empty());

  const CellLoads both = sum_cell_loads({{ProcessId(1), &report}, {ProcessId(2), &report}});
  add_cell_warnings(cells, both, warnings);
  ASSERT_EQ(warnings.size(), 1U);
  EXPECT_EQ(warnings[0].code, "cell_filling");

  state::Cell closed = cells.all().front();
  closed.set_is_closed(true);
  cells.put(closed);
  add_cell_warnings(cells, both, warnings);
  EXPECT_EQ(warnings.size(), 1U);
}

TEST(CellLoad, a_quiet_cell_with_a_large_shard_gets_a_warning) {
  peer::NodeReport report;
  report.mutable_faults()->add_large_shards()->set_gigabytes(99);
  const wire::Cells cells(ShardCount{2});
  StatusWarnings warnings;
  add_cell_warnings(cells, sum_cell_loads({{ProcessId(1), &report}}), warnings);
  EXPECT_TRUE(warnings.empty());

  report.mutable_faults()->add_large_shards()->set_gigabytes(120);
  add_cell_warnings(cells, sum_cell_loads({{ProcessId(1), &report}}), warnings);
  ASSERT_EQ(warnings.size(), 1U);
  EXPECT_NE(warnings[0].message.find("Cell 0 has a shard of 120 GB"), std::string::npos) << warnings[0].message;
}

}  // namespace
}  // namespace chasqui::cell_load_test
