#include <gtest/gtest.h>

#include "core/base/direct_object.h"
#include "core/base/keys.h"
#include "core/media/retention.h"
#include "core/testing/mem_store.h"
#include "core/wire/row_checksums.h"

namespace chasqui::media::retention_test {
namespace {

constexpr std::int64_t day_ms = 86'400'000;
const std::string used(32, 'u');
const std::string unused(32, 'x');

// A shard that has applied entry 20, and in which entry 10 stored the file `used`.
struct Retention : ::testing::Test {
  Retention() {
    state::Blob blob;
    blob.set_stored_index(10);
    state::Shard numbers;
    numbers.set_applied_index(20);
    numbers.set_checksums_generation(1);
    wire::count_row(key, xxh3_64(blob.SerializeAsString()), 1, *numbers.mutable_checksums());
    store.set_rows({{key, blob.SerializeAsString()}, {keys::numbers(ShardId()), numbers.SerializeAsString()}});
  }
  FileSweep::Files pass() { return sweep.pass(permit, files, {ShardId()}, {&read, 1}); }
  FileSweep::Files two_passes() {
    EXPECT_TRUE(pass().empty());
    return pass();
  }

  const std::string key = keys::blob(ShardId(), used, ConversationId::direct(UserId(1), UserId(2)));
  testing::MemStore store;
  bool skips = false;
  ReadRows read = [this](const RangeRead& range) {
    RangeResult result = store.read(range);
    std::erase_if(result.rows, [this](const Row& row) { return skips && row.key == key; });
    return result;
  };
  FileSweep sweep;
  FileSweep::Files files{{used, 0}, {unused, 0}};
  ErasurePermit permit{{day_ms}, true, true};
};

TEST_F(Retention, an_unreferenced_file_is_deleted_after_a_day_by_the_second_pass) {
  permit.time.ms = day_ms - 1;
  EXPECT_TRUE(two_passes().empty());
  permit.time.ms = day_ms;
  EXPECT_EQ(two_passes(), (FileSweep::Files{{unused, 0}}));
}

TEST_F(Retention, nothing_is_deleted_if_the_scan_skips_a_reference) {
  skips = true;
  EXPECT_TRUE(two_passes().empty());
  EXPECT_TRUE(ObjectCollector({}).pass({}, ShardId(), {{used, RaftIndex(10)}}, read).empty());
}

TEST_F(Retention, without_checksums_a_scan_reads_every_page_and_rejects_a_malformed_row) {
  testing::MemStore::Rows rows{{key, ""}};
  for (std::uint64_t user = 2; user < 2'500; ++user)
    rows[keys::blob(ShardId(), std::string(32, 'a'), ConversationId::direct(UserId(1), UserId(user)))];
  store.set_rows(rows);
  EXPECT_EQ(two_passes(), (FileSweep::Files{{unused, 0}}));
  for (const std::string& damaged : {key, keys::numbers(ShardId()), key + "x"}) {
    testing::MemStore::Rows with_damage = rows;
    with_damage[damaged] = damaged.size() > key.size() ? "" : "\xff";
    store.set_rows(with_damage);
    EXPECT_TRUE(two_passes().empty());
  }
}

TEST_F(Retention, the_grace_period_of_an_object_restarts_after_a_pass_that_does_not_find_it_unused) {
  ObjectCollector collector(seconds(10));
  const ObjectCollector::Object object{unused, RaftIndex(11)};
  const auto due_at = [&](std::int64_t time_s, const ObjectCollector::Object& candidate) {
    return collector.pass(MonoTime() + seconds(time_s), ShardId(), {candidate}, read).size();
  };
  EXPECT_EQ(due_at(0, object), 0U);
  EXPECT_EQ(due_at(5, {used, RaftIndex(10)}), 0U);
  EXPECT_EQ(due_at(10, object), 0U);
  EXPECT_EQ(due_at(20, object), 1U);
}

TEST_F(Retention, no_file_is_deleted_while_a_replica_is_behind) {
  permit.are_replicas_current = false;
  EXPECT_TRUE(two_passes().empty());
}

TEST_F(Retention, a_file_dated_in_the_future_is_deleted_only_by_a_confirmed_clock) {
  files[unused] = 365 * day_ms * 1'000'000;
  permit.is_clock_confirmed = false;
  EXPECT_TRUE(two_passes().empty());
  permit.is_clock_confirmed = true;
  EXPECT_EQ(two_passes().size(), 1U);
}

TEST_F(Retention, an_object_is_deleted_only_after_its_own_row_has_come_and_gone) {
  ObjectCollector collector(seconds(60));
  const std::set<ObjectCollector::Object> objects{{used, RaftIndex(5)}, {used, RaftIndex(10)}, {unused, RaftIndex(21)}};
  EXPECT_TRUE(collector.pass({}, ShardId(), objects, read).empty());
  EXPECT_TRUE(collector.pass(MonoTime() + seconds(60), ShardId(), objects, read) == std::vector{*objects.begin()});
}

TEST_F(Retention, a_direct_object_is_deleted_only_when_no_row_names_it_and_none_can_any_more) {
  const DirectCollector::Object named{used, make_direct_id(10, 1)};
  const DirectCollector::Object replaced{used, make_direct_id(10, 2)};
  const DirectCollector::Object recordable{unused, make_direct_id(11, 3)};
  state::Blob blob;
  blob.set_direct_id(named.second);
  state::Shard numbers;
  numbers.set_log_time_ms(11);
  store.set_rows({{key, blob.SerializeAsString()}, {keys::numbers(ShardId()), numbers.SerializeAsString()}});
  EXPECT_TRUE(DirectCollector({}).pass({}, ShardId(), {named, replaced, recordable}, read) == std::vector{replaced});
  EXPECT_EQ(two_passes().size(), 2U) << "the row needs no local file";

  numbers.set_log_time_ms(2);
  numbers.set_time_corrected_ms(9);
  store.set_rows({{keys::numbers(ShardId()), numbers.SerializeAsString()}});
  EXPECT_TRUE(DirectCollector({}).pass({}, ShardId(), {replaced, recordable}, read) == std::vector{replaced});
}

}  // namespace
}  // namespace chasqui::media::retention_test
