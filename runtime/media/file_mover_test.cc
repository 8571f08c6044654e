#include "runtime/media/file_mover.h"

#include <gtest/gtest.h>
#include <openssl/evp.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/levels.h"
#include "core/meta/placement.h"
#include "runtime/base/running_digest.h"
#include "runtime/media/file_keeper.h"
#include "runtime/media/object_audit.h"
#include "storage/testing.h"

namespace chasqui::file_mover_test {
namespace {

// In memory; how S3 is spoken is tested against a server (tests/media/objects.mjs).
class Objects final : public ObjectStore {
 public:
  std::map<std::string, std::string> all;
  bool is_away = false;
  bool tells_md5 = true;
  int gets = 0;
  std::size_t listed = 0;

  absl::Status put(const std::string& name, const ObjectBytes& bytes) override {
    if (is_away) return absl::UnavailableError("away");
    all[name].clear();
    while (all[name].size() < bytes.size_bytes) all[name] += bytes.read(all[name].size(), 100'000).value();
    RunningDigest sha256(EVP_sha256());
    sha256.add(all[name]);
    EXPECT_EQ(sha256.end(), bytes.sha256);
    return absl::OkStatus();
  }
  absl::StatusOr<ObjectSeen> look(const std::string& name) override {
    if (is_away) return absl::UnavailableError("away");
    if (!all.contains(name)) return absl::NotFoundError("none");
    RunningDigest md5(EVP_md5());
    md5.add(all[name]);
    return ObjectSeen{all[name].size(), tells_md5 ? absl::BytesToHexString(md5.end()) : "another-3"};
  }
  absl::StatusOr<std::string> get(const std::string& name, std::uint64_t offset, std::uint64_t bytes) override {
    ++gets;
    if (is_away) return absl::UnavailableError("away");
    if (!all.contains(name)) return absl::NotFoundError("none");
    if (offset + bytes > all[name].size()) return absl::DataLossError("shorter");
    return all[name].substr(offset, bytes);
  }
  absl::StatusOr<std::string> get_all(const std::string& name, std::uint64_t /*bytes_max*/) override {
    const absl::StatusOr<ObjectSeen> seen = look(name);
    return seen.ok() ? get(name, 0, seen->size_bytes) : seen.status();
  }
  absl::StatusOr<ObjectPage> list(const std::string& begin, const std::string& after) override {
    if (is_away) return absl::UnavailableError("away");
    std::vector<std::string> names;
    for (auto it = all.upper_bound(std::max(begin, after)); it != all.end() && names.size() < 2; ++it) {
      if (absl::StartsWith(it->first, begin)) names.push_back(it->first);
    }
    listed += names.size();
    const bool is_full = names.size() == 2;
    return ObjectPage{names, is_full, is_full ? names.back() : ""};
  }
  absl::Status copy(const std::string& from, const std::string& to, std::uint64_t /*size_bytes*/) override {
    if (!all.contains(from)) return absl::NotFoundError("none");
    all[to] = all[from];
    return absl::OkStatus();
  }
  std::string signed_url(const ObjectGrant& grant, const ClientAccess& /*access*/) override { return grant.name; }
  absl::Status remove(const std::string& name) override {
    all.erase(name);
    return absl::OkStatus();
  }
  void stop() override {}
};

constexpr ShardId shard{1};

struct Moving {
  storage::testing::TempDir folder;
  std::unique_ptr<storage::NodeStore> store = storage::testing::open_store(folder / "store");
  FileStore files;
  Objects* objects = nullptr;
  FileRows rows{{store.get()}};
  FileMover::Options options{{NodeId(1)}, {}, 0, 0};
  std::vector<BlobsMoved::Blob> recorded;

  Moving() {
    files.blobs = *storage::BlobFiles::open(folder / "files");
    files.uploads = *storage::Uploads::open(folder / "uploads", *files.blobs);
    auto made = std::make_unique<Objects>();
    objects = made.get();
    files.objects = std::make_unique<ObjectFiles>(std::move(made), *files.blobs, folder / "uploads", "chat/");
  }
  std::string keep(const std::string& bytes) {
    const auto part = *storage::PartialBlob::open(folder / "part");
    EXPECT_TRUE(part->append(bytes).ok());
    EXPECT_TRUE(files.blobs->keep(*part).ok());
    return part->hash();
  }
  static ConversationId conversation(std::uint64_t number) { return ConversationId::direct(UserId(1), UserId(number)); }
  // Conversation `number` has that file since entry `index`, the last one that was applied.
  void store_row(const std::string& hash, std::uint64_t size_bytes, std::uint64_t number, std::uint64_t index) {
    state::Blob blob;
    blob.set_size_bytes(size_bytes);
    blob.set_stored_index(index);
    WriteBatch batch = storage::testing::applied(shard.value(), index, 1);
    batch.put(keys::blob(shard, hash, conversation(number)), blob.SerializeAsString());
    store->store().write(batch);
  }
  void forget_row(const std::string& hash, std::uint64_t number, std::uint64_t index) {
    WriteBatch batch = storage::testing::applied(shard.value(), index, 1);
    batch.remove(keys::blob(shard, hash, conversation(number)));
    store->store().write(batch);
  }
  void raise_level() {
    state::Shard numbers = store->store().numbers(shard).value();
    numbers.set_feature_level(levels::moved_blobs);
    WriteBatch batch;
    batch.put(keys::numbers(shard), numbers.SerializeAsString());
    store->store().write(batch);
    options.record = [this](std::size_t, const BlobsMoved& moved) {
      recorded.insert(recorded.end(), moved.blobs.begin(), moved.blobs.end());
    };
  }
  void commit_records() {
    WriteBatch batch;
    for (const BlobsMoved::Blob& moved : std::exchange(recorded, {})) {
      const std::string key = keys::blob(shard, moved.hash, moved.conversation);
      state::Blob blob;
      ASSERT_TRUE(blob.ParseFromString(store->store().get(key).value()));
      blob.set_is_moved(blob.stored_index() == moved.stored.value());
      batch.put(key, blob.SerializeAsString());
    }
    store->store().write(batch);
  }
  void look() { FileMover(files, rows, options).look(); }
  [[nodiscard]] std::string name(const std::string& hash, std::uint64_t index) const {
    return absl::StrCat("chat/1/", absl::BytesToHexString(hash), "/", index);
  }
  [[nodiscard]] bool comes_back(const std::string& hash) const {
    for (int i = 0; i < 500 && !files.blobs->has(hash); ++i) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    return files.blobs->has(hash);
  }
};

std::string film(std::size_t bytes = 2'500'000) {
  std::string all(bytes, '\0');
  for (std::size_t i = 0; i < bytes; ++i) all[i] = static_cast<char>(i * 7 + i / 251);
  return all;
}

TEST(FileMover, what_has_moved_reads_as_before_and_is_fetched_once) {
  Moving t;
  const std::string hash = t.keep(film());
  t.look();
  EXPECT_TRUE(t.files.blobs->has(hash)) << "no conversation has it yet";
  t.store_row(hash, film().size(), 2, 5);
  t.look();
  EXPECT_FALSE(t.files.blobs->has(hash));
  EXPECT_EQ(t.objects->all.count(t.name(hash, 5)), 1U);
  const auto reader = t.files.read(hash);
  ASSERT_NE(reader, nullptr);
  EXPECT_EQ(reader->read(0, film().size()).value(), film());
  EXPECT_EQ(reader->read(1'048'570, 20).value(), film().substr(1'048'570, 20));
  EXPECT_EQ(reader->read(2'499'990, 500).value(), film().substr(2'499'990));
  EXPECT_EQ(t.files.read(hash)->read(70'000, 9).value(), film().substr(70'000, 9));
  EXPECT_EQ(t.objects->gets, 3);
}

TEST(FileMover, a_copy_stays_until_all_its_rows_record_the_move_and_then_nothing_stays) {
  Moving t;
  const std::string hash = t.keep("hola");
  t.store_row(hash, 4, 2, 5);
  t.store_row(hash, 4, 3, 6);
  t.raise_level();
  t.look();
  ASSERT_EQ(t.recorded.size(), 2U);
  t.recorded.pop_back();
  t.commit_records();
  t.look();
  EXPECT_TRUE(t.files.blobs->has(hash));
  ASSERT_EQ(t.recorded.size(), 1U);
  t.commit_records();
  t.objects->all.erase(t.name(hash, 5));
  t.look();
  EXPECT_FALSE(t.files.blobs->has(hash));
  EXPECT_TRUE(t.files.blobs->has_moved(hash)) << "another conversation may just be getting the file";
  t.options.marker_kept = seconds(-1);
  t.look();
  EXPECT_TRUE(std::filesystem::is_empty(t.folder / "files/" + absl::BytesToHexString(hash.substr(0, 1))));
  EXPECT_EQ((*t.files.objects->open({shard, hash, 4, RaftIndex(5)}))->read(0, 4).value(), "hola") << "it was put again";
  EXPECT_EQ((*t.files.objects->open({shard, hash, 4, RaftIndex()}))->read(0, 4).value(), "hola");
}

TEST(FileMover, a_row_that_comes_after_the_marker_has_gone_gets_the_file_from_another_rows_object) {
  Moving t;
  t.options.marker_kept = seconds(-1);
  const std::string hash = t.keep("hola");
  t.store_row(hash, 4, 2, 5);
  t.raise_level();
  t.look();
  t.commit_records();
  t.look();
  ASSERT_FALSE(t.files.blobs->has(hash) || t.files.blobs->has_moved(hash));
  EXPECT_FALSE(t.rows.needs_local_file(hash));
  t.store_row(hash, 4, 3, 6);
  EXPECT_TRUE(t.rows.needs_local_file(hash));
  const FileMover mover(t.files, t.rows, t.options);
  EXPECT_TRUE(mover.bring_back(hash));
  EXPECT_TRUE(t.comes_back(hash));
}

TEST(FileMover, the_marker_of_an_earlier_version_goes_once_its_row_records_the_move) {
  Moving t;
  t.options.marker_kept = seconds(-1);
  const std::string hash = t.keep("hola");
  t.store_row(hash, 4, 2, 5);
  t.look();
  t.raise_level();
  t.look();
  EXPECT_TRUE(t.files.blobs->has_moved(hash));
  t.commit_records();
  t.look();
  EXPECT_FALSE(t.files.blobs->has_moved(hash));
  EXPECT_EQ(t.objects->gets, 0);
}

TEST(ObjectAudit, a_share_of_a_large_shard_is_listed_and_its_losses_are_found) {
  Moving t;
  WriteBatch batch = storage::testing::applied(shard.value(), 9, 1);
  state::Blob blob;
  blob.set_size_bytes(4);
  blob.set_stored_index(5);
  blob.set_is_moved(true);
  const auto hash_of = [](int number) {
    return static_cast<char>(number) + absl::StrCat(absl::Dec(number, absl::kZeroPad20), "12345678901");
  };
  for (int number = 0; number < 256 * 40; ++number) {
    batch.put(keys::blob(shard, hash_of(number), Moving::conversation(2)), blob.SerializeAsString());
    if (number != 7) t.objects->all[t.name(hash_of(number), 5)] = "hola";
  }
  t.store->store().write(batch);
  const auto no_backup = [](const FileRow&, const FileSink&) { return absl::NotFoundError("no backup"); };
  ObjectAudit audit(t.files, t.rows, {[](std::size_t, ShardId) { return true; }, no_backup});
  const auto pay = [](std::uint64_t) { return true; };
  ASSERT_TRUE(audit.run_share({8, 9}, pay).ok());
  EXPECT_EQ(t.objects->listed, 80U);
  EXPECT_EQ(audit.lost(), 0U);
  ASSERT_TRUE(audit.run_share({7}, pay).ok());
  EXPECT_EQ(audit.lost(), 1U);
}

TEST(FileMover, a_file_stays_while_it_is_young_or_the_store_is_away_or_keeps_something_else) {
  Moving t;
  const std::string hash = t.keep("hola");
  t.store_row(hash, 4, 2, 5);
  t.options.keep_local_h = 1;
  t.look();
  EXPECT_TRUE(t.objects->all.empty());
  t.options.keep_local_h = 0;
  t.objects->is_away = true;
  t.look();
  EXPECT_TRUE(t.files.blobs->has(hash));
  t.objects->is_away = false;
  t.objects->all[t.name(hash, 5)] = "something else";
  t.look();
  EXPECT_FALSE(t.files.blobs->has(hash));
  EXPECT_EQ(t.files.read(hash)->read(0, 4).value(), "hola") << "it was put again";
}

TEST(ObjectAudit, runs_read_in_turn_and_only_the_right_bytes_are_put_back) {
  Moving t;
  t.files.pulled = t.folder / "uploads";
  for (std::uint64_t index = 2; index < 7; ++index) t.store_row(t.keep(absl::StrCat("file ", index)), 6, index, index);
  t.look();
  std::string& last = t.objects->all.rbegin()->second;
  const std::string intact = last;
  last[0] = 'F';
  std::string in_backup = "other!";
  ObjectAudit audit(t.files, t.rows,
                    {[](std::size_t, ShardId) { return true; },
                     [&](const FileRow&, const FileSink& sink) { return sink(in_backup); }});
  const auto run = [&](std::uint64_t reads) {
    return audit.run(reads * ObjectAudit::read_cost_bytes_min, [](std::uint64_t) { return true; });
  };
  for (const std::uint64_t reads : {2U, 0U, 2U}) {
    ASSERT_TRUE(run(reads).ok());
    EXPECT_EQ(audit.coverage().listed, 5U);
    EXPECT_EQ(audit.coverage().read, reads);
    EXPECT_EQ(audit.lost(), 0U);
  }
  ASSERT_TRUE(run(2).ok());
  EXPECT_EQ(audit.lost(), 1U);
  EXPECT_EQ(last[0], 'F');
  in_backup = intact.substr(0, 6);
  ASSERT_TRUE(run(0).ok());
  EXPECT_EQ(audit.lost(), 0U);
  EXPECT_EQ(last, intact);
}

TEST(ObjectAudit, checks_the_new_rows_of_a_replica_that_is_replaced_meanwhile) {
  Moving t;
  const std::string hash = t.keep("hola");
  t.store_row(hash, 4, 2, 5);
  t.store_row(hash, 4, 3, 6);
  t.look();
  RangeRead all{keys::shard_begin(shard), keys::shard_end(shard), UINT64_MAX, UINT64_MAX};
  std::vector<Row> copy = t.store->store().read(*t.store->store().snapshot(), all).rows;
  t.forget_row(hash, 3, 7);
  const auto install_once = [&](std::size_t, ShardId) {
    if (copy.empty()) return true;
    EXPECT_TRUE(t.store->staging().add(StreamId(1), std::exchange(copy, {})).ok());
    EXPECT_TRUE(t.store->staging().ingest(StreamId(1), all.begin, all.end, {}).ok());
    return true;
  };
  ObjectAudit audit(t.files, t.rows, {install_once, {}});
  ASSERT_TRUE(audit.run(0, [](std::uint64_t) { return true; }).ok());
  EXPECT_EQ(audit.coverage().listed, 2U);
}

TEST(FileMover, where_no_checksum_is_told_the_object_is_read_back) {
  Moving t;
  t.objects->tells_md5 = false;
  const std::string hash = t.keep(film());
  t.store_row(hash, film().size(), 2, 5);
  t.look();
  EXPECT_FALSE(t.files.blobs->has(hash));
  EXPECT_EQ(t.objects->gets, 4);
}

TEST(FileMover, a_damaged_object_is_given_to_nobody_and_another_one_is_asked) {
  Moving t;
  const std::string hash = t.keep(film());
  t.store_row(hash, film().size(), 2, 5);
  t.store_row(hash, film().size(), 3, 6);
  t.look();
  ASSERT_EQ(t.objects->all.size(), 2U);
  t.objects->all[t.name(hash, 5)][1'500'000] ^= 1;
  EXPECT_EQ(t.files.read(hash)->read(1'400'000, 200'000).value(), film().substr(1'400'000, 200'000));
  t.objects->all.erase(t.name(hash, 6));
  EXPECT_EQ(t.files.read(hash)->read(0, 9).value(), film().substr(0, 9));
  t.objects->all[t.name(hash, 5)][2'200'000] ^= 1;
  EXPECT_FALSE(t.files.read(hash)->read(2'100'000, 9).ok());
}

TEST(FileMover, a_conversation_that_got_a_file_while_it_moved_has_it_brought_back) {
  Moving t;
  const std::string hash = t.keep(film());
  t.store_row(hash, film().size(), 2, 5);
  t.look();
  ASSERT_FALSE(t.files.blobs->has(hash));
  t.store_row(hash, film().size(), 3, 6);
  t.look();
  EXPECT_TRUE(t.comes_back(hash));
  t.look();
  EXPECT_FALSE(t.files.blobs->has(hash));
  EXPECT_EQ(t.objects->all.size(), 2U);
}

TEST(FileMover, a_replica_that_comes_late_learns_what_has_moved) {
  Moving t;
  const std::string hash = t.keep(film());
  t.store_row(hash, film().size(), 2, 5);
  FileMover mover(t.files, t.rows, t.options);
  EXPECT_TRUE(absl::IsNotFound(mover.learn(hash)));
  mover.look();
  t.files.blobs->discard(hash);  // all of what was left
  EXPECT_EQ(t.files.read(hash), nullptr);
  EXPECT_TRUE(mover.learn(hash).ok());
  EXPECT_EQ(t.files.read(hash)->read(0, film().size()).value(), film());
}

TEST(FileMover, replicas_bring_a_file_in_turn_and_each_lets_its_own_go) {
  Moving t;
  SharedPlacement placement;
  placement.set(meta::Placement({{NodeId(1), 1}, {NodeId(2), 2}, {NodeId(3), 3}}));
  t.options.placement = &placement;
  const std::vector<NodeId> replicas = placement.get()->replicas_of(shard);
  const std::string hash = t.keep("hola");
  t.store_row(hash, 4, 2, 5);
  t.options.nodes = {replicas[1]};
  t.look();
  EXPECT_TRUE(t.objects->all.empty()) << "the first one has an hour";
  t.options.nodes = {replicas[0]};
  t.look();
  ASSERT_EQ(t.objects->all.size(), 1U);
  EXPECT_FALSE(t.files.blobs->has(hash));
  (void)t.keep("hola");
  t.options.nodes = {replicas[1]};
  t.look();
  EXPECT_FALSE(t.files.blobs->has(hash));
}

TEST(FileMover, an_object_goes_once_a_replica_is_past_its_row) {
  Moving t;
  const std::string hash = t.keep("hola");
  t.store_row(hash, 4, 2, 5);
  t.look();
  for (const std::uint64_t index : {3U, 4U, 9U}) t.objects->all[t.name(hash, index)] = "of another replica";
  t.objects->all["chat/1/notes"] = "of somebody";
  t.options.keep_objects_h = 1;
  t.look();
  EXPECT_EQ(t.objects->all.size(), 5U) << "for an hour all stay";
  t.options.keep_objects_h = 0;
  t.look();
  EXPECT_FALSE(t.objects->all.contains(t.name(hash, 3)));
  EXPECT_FALSE(t.objects->all.contains(t.name(hash, 4)));
  EXPECT_TRUE(t.objects->all.contains(t.name(hash, 5)));
  EXPECT_TRUE(t.objects->all.contains(t.name(hash, 9))) << "this replica is not so far yet";
  EXPECT_TRUE(t.objects->all.contains("chat/1/notes"));
  t.forget_row(hash, 2, 9);
  t.look();
  EXPECT_EQ(t.objects->all.size(), 1U);
}

// The file has moved for conversation 2. A snapshot then adds conversation 3, whose object another replica has
// uploaded, and conversation 2 deletes the file.
std::string forward_by_snapshot(Moving& t) {
  std::string hash = t.keep("hola");
  t.store_row(hash, 4, 2, 7);
  t.look();
  t.objects->all[t.name(hash, 8)] = t.objects->all.at(t.name(hash, 7));
  t.store_row(hash, 4, 3, 8);
  t.forget_row(hash, 2, 9);
  t.objects->all.erase(t.name(hash, 7));
  return hash;
}

TEST(FileMover, a_replica_that_arrives_by_snapshot_learns_its_own_objects) {
  Moving t;
  const std::string hash = forward_by_snapshot(t);
  FileMover mover(t.files, t.rows, t.options);
  SharedPlacement placement;
  placement.set(meta::Placement({{NodeId(1), 1}}));
  std::promise<void> has_all;
  FileKeeper keeper(t.files, t.rows, &mover, {{NodeId(1), nullptr, [&](ShardId) { has_all.set_value(); }}}, placement);
  keeper.look_at(0, shard, true);
  ASSERT_EQ(has_all.get_future().wait_for(std::chrono::seconds(20)), std::future_status::ready);
  EXPECT_EQ(t.files.read(hash)->read(0, 4).value_or("unreadable"), "hola");
}

TEST(FileMover, a_read_that_misses_a_deleted_object_finds_the_one_of_another_reference) {
  Moving t;
  const std::string hash = forward_by_snapshot(t);
  EXPECT_FALSE(t.files.read(hash)->read(0, 4).ok());
  FileMover mover(t.files, t.rows, t.options);
  t.files.objects->on_missing_object([&](const std::string& missing) { return mover.learn(missing).ok(); });
  EXPECT_EQ(t.files.read(hash)->read(0, 4).value_or("unreadable"), "hola");
}

}  // namespace
}  // namespace chasqui::file_mover_test
