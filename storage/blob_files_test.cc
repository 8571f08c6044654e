#include "storage/blob_files.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>

#include "absl/strings/escaping.h"
#include "core/base/digest.h"
#include "storage/testing.h"
#include "storage/uploads.h"

namespace chasqui::storage::blob_files_test {
namespace {

namespace fs = std::filesystem;

std::string some_bytes(std::size_t count) {
  std::string bytes(count, '\0');
  for (std::size_t i = 0; i < count; ++i) bytes[i] = static_cast<char>(i * 7 + i / 251);
  return bytes;
}

struct Files {
  testing::TempDir folder;
  std::unique_ptr<BlobFiles> blobs = *BlobFiles::open(folder / "files");
  std::unique_ptr<Uploads> uploads = *Uploads::open(folder / "uploads", *blobs);
  UploadAbout about{UserId(5), ConversationId::direct(UserId(5), UserId(6)), 200'000};
};

void make_old(const fs::path& folder) {
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    if (entry.is_regular_file()) fs::last_write_time(entry, fs::file_time_type::clock::now() - std::chrono::hours(25));
  }
}

TEST(Uploads, one_goes_on_where_a_restart_has_interrupted_it) {
  Files t;
  const std::string bytes = some_bytes(200'000);
  const std::string id = *t.uploads->begin(t.about);
  ASSERT_TRUE((*t.uploads->write(id))->append(std::string_view(bytes).substr(0, 70'001)).ok());
  t.uploads = *Uploads::open(t.folder / "uploads", *t.blobs);
  EXPECT_EQ(t.uploads->about(id)->size_bytes, 200'000U);
  const auto writing = *t.uploads->write(id);
  ASSERT_EQ(writing->offset(), 70'001U);
  ASSERT_TRUE(writing->append(std::string_view(bytes).substr(70'001)).ok());
  const std::string hash = *writing->finish();
  EXPECT_EQ(hash, view(blake2b_256(bytes)));
  EXPECT_EQ(t.uploads->about(id)->hash, hash);
  EXPECT_EQ(*writing->finish(), hash) << "said again";
  const auto reader = *t.blobs->read(hash);
  EXPECT_EQ(reader->size_bytes(), bytes.size());
  EXPECT_EQ(*reader->read(0, bytes.size()), bytes);
  EXPECT_EQ(*reader->read(65'530, 20), bytes.substr(65'530, 20));
  EXPECT_EQ(*reader->read(199'999, 20), bytes.substr(199'999));
  EXPECT_EQ(*reader->read(200'000, 20), "");
}

TEST(Uploads, an_old_connection_adds_nothing_once_a_new_one_goes_on) {
  Files t;
  const std::string id = *t.uploads->begin(t.about);
  const auto old = *t.uploads->write(id);
  ASSERT_TRUE(old->append("ho").ok());
  const auto young = *t.uploads->write(id);
  EXPECT_TRUE(absl::IsAborted(old->append("!")));
  ASSERT_TRUE(young->append("la").ok());
  EXPECT_EQ(*young->finish(), view(blake2b_256("hola")));
}

TEST(Uploads, what_came_damaged_is_taken_back) {
  Files t;
  const std::string id = *t.uploads->begin(t.about);
  ASSERT_TRUE((*t.uploads->write(id))->append("ho").ok());
  const auto writing = *t.uploads->write(id);
  ASSERT_TRUE(writing->append("xx").ok());
  ASSERT_TRUE(writing->take_back().ok());
  EXPECT_EQ(writing->offset(), 2U);
  ASSERT_TRUE(writing->append("la").ok());
  EXPECT_EQ(*writing->finish(), view(blake2b_256("hola")));
}

TEST(Uploads, an_id_is_no_path) {
  Files t;
  for (const char* id : {"", "../files", "0123456789abcdef0123456789abcdeF", "a/0123456789abcdef0123456789abc"}) {
    EXPECT_TRUE(absl::IsNotFound(t.uploads->about(id).status())) << id;
    EXPECT_TRUE(absl::IsNotFound(t.uploads->write(id).status())) << id;
  }
}

TEST(Uploads, one_at_which_nothing_comes_for_a_day_is_removed) {
  Files t;
  const std::string id = *t.uploads->begin(t.about);
  ASSERT_TRUE((*t.uploads->write(id))->append("ho").ok());
  EXPECT_EQ(t.uploads->sweep(), 0U);
  make_old(t.folder / "uploads");
  EXPECT_EQ(t.uploads->sweep(), 2U);
  EXPECT_TRUE(absl::IsNotFound(t.uploads->about(id).status()));
}

std::string stored(const Files& t, const std::string& bytes) {
  const auto blob = *PartialBlob::open(t.folder / "one");
  EXPECT_TRUE(blob->append(bytes).ok());
  EXPECT_TRUE(t.blobs->keep(*blob).ok());
  return blob->hash();
}

std::string path_of(const Files& t, const std::string& hash) {
  const std::string name = absl::BytesToHexString(hash);
  return t.folder / ("files/" + name.substr(0, 2) + "/" + name);
}

TEST(BlobFiles, a_damaged_byte_is_never_given_out) {
  Files t;
  const std::string hash = stored(t, some_bytes(200'000));
  {
    std::fstream file(path_of(t, hash), std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(70'000);
    file.put('!');
  }
  const auto reader = *t.blobs->read(hash);
  EXPECT_TRUE(reader->read(0, 65'536).ok());
  EXPECT_TRUE(absl::IsDataLoss(reader->read(65'536, 1).status()));
  EXPECT_TRUE(absl::IsDataLoss(reader->read(0, 200'000).status()));
  t.blobs->discard(hash);
  EXPECT_FALSE(t.blobs->hold(hash));
  EXPECT_TRUE(absl::IsNotFound(t.blobs->read(hash).status()));
}

TEST(BlobFiles, without_its_sums_nothing_is_read) {
  Files t;
  const std::string hash = stored(t, "hola");
  std::ofstream(path_of(t, hash) + ".sums") << "chasqui sums 1\nnonsense";
  EXPECT_TRUE(absl::IsDataLoss(t.blobs->read(hash).status()));
}

std::map<std::string, std::int64_t> listed(const Files& t) {
  std::map<std::string, std::int64_t> times;
  t.blobs->for_each_with_time([&](const std::string& hash, std::int64_t time) { times[hash] = time; });
  return times;
}

TEST(BlobFiles, a_file_that_is_held_during_a_sweep_is_not_removed) {
  Files t;
  const std::string held = stored(t, "held");
  const std::string old = stored(t, "old");
  const auto times = listed(t);
  EXPECT_TRUE(t.blobs->hold(held));
  EXPECT_FALSE(t.blobs->remove_if_unchanged(held, times.at(held)));
  EXPECT_TRUE(t.blobs->remove_if_unchanged(old, times.at(old)));
  EXPECT_TRUE(t.blobs->has(held));
  EXPECT_FALSE(t.blobs->has(old));
}

TEST(BlobFiles, a_damaged_file_is_kept_aside_until_it_is_swept) {
  Files t;
  const std::string hash = stored(t, "hola");
  t.blobs->set_aside(hash);
  EXPECT_FALSE(t.blobs->has(hash));
  EXPECT_TRUE(t.blobs->remove_if_unchanged(hash, listed(t).at(hash)));
  EXPECT_TRUE(listed(t).empty());
}

TEST(BlobFiles, a_file_system_error_neither_counts_as_damage_nor_deletes_the_file) {
  Files t;
  const std::string hash = stored(t, "hola");
  const std::string name = absl::BytesToHexString(hash);
  const std::string path = t.folder / ("files/" + name.substr(0, 2) + "/" + name);
  fs::remove(path + ".sums");
  EXPECT_TRUE(absl::IsDataLoss(t.blobs->read(hash).status()));
  fs::create_symlink(path, path + ".sums");  // open() fails
  EXPECT_TRUE(absl::IsFailedPrecondition(t.blobs->read(hash).status()));
  fs::create_directory(path + ".damaged");  // rename() fails
  t.blobs->set_aside(hash);
  EXPECT_TRUE(t.blobs->has(hash));
}

TEST(BlobFiles, what_has_moved_is_known_until_its_bytes_come_back) {
  Files t;
  const std::string hash = stored(t, "hola");
  const std::int64_t before = t.blobs->held_since(hash);
  ASSERT_TRUE(t.blobs->move_out(hash, {"one", "two"}, before).ok());
  EXPECT_FALSE(t.blobs->has(hash));
  EXPECT_FALSE(t.blobs->hold(hash));
  const MovedBlob moved = *t.blobs->moved(hash);
  EXPECT_EQ(moved.sums.size_bytes, 4U);
  EXPECT_EQ(moved.objects, (std::vector<std::string>{"one", "two"}));
  int seen = 0;
  t.blobs->for_each_moved(before, [&](const std::string& one) { seen += one == hash ? 1 : 100; });
  EXPECT_EQ(seen, 1);
  (void)stored(t, "hola");
  EXPECT_TRUE(t.blobs->has(hash));
  EXPECT_FALSE(t.blobs->has_moved(hash));
}

TEST(BlobFiles, bytes_that_somebody_took_hold_of_meanwhile_do_not_go) {
  Files t;
  const std::string hash = stored(t, "hola");
  make_old(t.folder / "files");
  const std::int64_t before = t.blobs->held_since(hash);
  EXPECT_TRUE(t.blobs->hold(hash));
  EXPECT_TRUE(absl::IsAborted(t.blobs->move_out(hash, {"one"}, before)));
  EXPECT_TRUE(t.blobs->has(hash));
  EXPECT_FALSE(t.blobs->has_moved(hash));
}

TEST(BlobFiles, taking_hold_right_after_the_time_was_read_counts) {
  Files t;
  const std::string hash = stored(t, "hola");
  for (int i = 0; i < 100; ++i) {
    const std::int64_t before = t.blobs->held_since(hash);
    ASSERT_TRUE(t.blobs->hold(hash));
    ASSERT_GT(t.blobs->held_since(hash), before);
  }
}

TEST(BlobFiles, what_has_moved_is_forgotten_like_what_is_here) {
  Files t;
  const std::string hash = stored(t, "hola");
  ASSERT_TRUE(t.blobs->move_out(hash, {"one"}, t.blobs->held_since(hash)).ok());
  EXPECT_TRUE(t.blobs->remove_if_unchanged(hash, listed(t).at(hash)));
  EXPECT_FALSE(t.blobs->has_moved(hash));
}

}  // namespace
}  // namespace chasqui::storage::blob_files_test
