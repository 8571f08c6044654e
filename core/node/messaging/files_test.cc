// Files: a conversation has one once a majority of its replicas hold it, and its members alone may fetch it.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/digest.h"
#include "core/base/keys.h"
#include "core/shard/blobs.h"
#include "core/testing/club.h"
#include "core/testing/cluster.h"
#include "core/testing/town.h"

namespace chasqui::files_test {
namespace {

using testing::Cluster;
using testing::Login;
using Body = client::ServerFrame;

std::string hash_of(const std::string& bytes) {
  return std::string(view(blake2b_256(bytes)));
}

client::ClientFrame picture_frame(std::uint64_t number, const ConversationId& conversation, const std::string& bytes) {
  client::Payload payload;
  client::Attachment& picture = *payload.mutable_files()->add_attachments();
  picture.set_hash(hash_of(bytes));
  picture.set_size_bytes(bytes.size());
  picture.set_name("llama.jpg");
  payload.mutable_files()->set_caption("look");
  return testing::payload_frame(number, conversation, std::move(payload));
}

std::string code_name(std::uint32_t code) {
  return client::Code_Name(static_cast<client::Code>(code));
}

struct House {
  Cluster world;
  Login ana = world.provision("ana");
  Login beto = world.provision("beto");
  Login carla = world.provision("carla");
  ConversationId both = ConversationId::direct(ana.user, beto.user);

  std::string keep(const Login& by, const std::string& bytes) {
    return code_name(world.call(by, KeepCall{both, hash_of(bytes), bytes.size()}).code);
  }
  // The last message of that session that was taken.
  std::uint64_t accepted(SessionId session) {
    std::uint64_t seq = 0;
    for (const client::ServerFrame& frame : world.received(session)) seq = std::max(seq, frame.accepted().seq());
    return seq;
  }
  std::string fetch(const Login& by, std::uint64_t seq, const std::string& bytes) {
    return code_name(world.call(by, DownloadCall{both, Seq(seq), hash_of(bytes)}).code);
  }
};

TEST(Files, a_picture_is_kept_sent_and_fetched_by_both) {
  House t;
  EXPECT_EQ(t.world.call(t.ana, UploadCall{t.both, 1'000}).code, 0U);
  EXPECT_EQ(t.keep(t.ana, "llama"), "OK");
  const SessionId phone = t.world.connect(t.ana);
  t.world.send_frame(phone, picture_frame(1, t.both, "llama"));
  t.world.run();
  ASSERT_EQ(t.accepted(phone), 1U);
  const FileAnswer granted = t.world.call(t.beto, DownloadCall{t.both, Seq(1), hash_of("llama")});
  EXPECT_EQ(granted.code, 0U) << granted.message;
  EXPECT_EQ(granted.size_bytes, 5U);
  EXPECT_EQ(t.fetch(t.ana, 1, "llama"), "OK");
}

TEST(Files, a_message_that_names_what_is_not_there_is_refused) {
  House t;
  const SessionId phone = t.world.connect(t.ana);
  t.world.send_frame(phone, picture_frame(1, t.both, "llama"));
  t.world.run();
  EXPECT_EQ(t.world.received(phone).back().error().code(), client::FAILED_PRECONDITION);
}

TEST(Files, knowing_a_hash_gives_nothing_to_a_stranger) {
  House t;
  ASSERT_EQ(t.keep(t.ana, "llama"), "OK");
  const SessionId phone = t.world.connect(t.ana);
  t.world.send_frame(phone, picture_frame(1, t.both, "llama"));
  t.world.run();
  EXPECT_EQ(t.fetch(t.carla, 1, "llama"), "PERMISSION_DENIED");
  EXPECT_EQ(t.keep(t.carla, "llama"), "PERMISSION_DENIED");
  EXPECT_EQ(code_name(t.world.call(t.carla, UploadCall{t.both, 5}).code), "PERMISSION_DENIED");
  EXPECT_EQ(t.fetch(t.beto, 1, "another"), "NOT_FOUND");
  EXPECT_EQ(t.fetch(t.beto, 2, "llama"), "NOT_FOUND");
  Login thief = t.ana;
  thief.secret = std::string(32, 'x');
  EXPECT_EQ(t.fetch(thief, 1, "llama"), "UNAUTHENTICATED");
}

TEST(Files, who_has_brought_much_waits_and_so_does_a_conversation) {
  constexpr std::uint64_t mib = 1024 * 1024;
  Limits limits;
  limits.upload_user_burst_mib = 100;
  limits.upload_user_refill_ms = 1'000;
  limits.upload_conversation_burst_mib = 150;
  limits.upload_conversation_refill_ms = 100;
  House t{Cluster({4}, limits)};
  const auto bring = [&t](const Login& who, std::uint64_t size_mib) {
    return t.world.call(who, UploadCall{t.both, size_mib * mib - 1});
  };
  const auto larger = t.world.call(t.ana, UploadCall{t.both, limits.blob_bytes_max + 1});
  EXPECT_EQ(code_name(larger.code), "OUT_OF_RANGE");
  const FileAnswer never = bring(t.ana, 101);
  EXPECT_EQ(code_name(never.code), "OUT_OF_RANGE") << "waiting would not help";
  EXPECT_EQ(never.retry_after_ms, 0U);
  EXPECT_EQ(bring(t.ana, 90).code, 0U);
  const FileAnswer refused = bring(t.ana, 30);
  EXPECT_EQ(code_name(refused.code), "RESOURCE_EXHAUSTED");
  EXPECT_GT(refused.retry_after_ms, 19'000U) << "10 MiB are left, and one comes each second";
  EXPECT_LT(refused.retry_after_ms, 20'100U);
  EXPECT_EQ(code_name(bring(t.beto, 70).code), "RESOURCE_EXHAUSTED") << "of the conversation 60 MiB are left";
  EXPECT_EQ(code_name(t.world.call(t.ana, UploadCall{t.both, 0}).code), "OK") << "what was begun goes on";
  t.world.run_for(milliseconds(refused.retry_after_ms));
  EXPECT_EQ(code_name(bring(t.ana, 30).code), "OK");
}

TEST(Files, a_disk_that_fills_up_takes_messages_long_after_it_takes_no_files) {
  House t;
  t.world.input(Pressure{Pressure::Disk::NoUploads, false});
  const FileAnswer refused = t.world.call(t.ana, UploadCall{t.both, 1'000});
  EXPECT_EQ(code_name(refused.code), "RESOURCE_EXHAUSTED");
  EXPECT_GT(refused.retry_after_ms, 0U);
  EXPECT_EQ(t.world.call(t.ana, UploadCall{t.both, 0}).code, 0U) << "what was begun can be given up";
  const SessionId phone = t.world.connect(t.ana);
  t.world.send_frame(phone, testing::text_frame(1, t.both, "no room for llamas"));
  t.world.run();
  EXPECT_EQ(t.accepted(phone), 1U);
}

TEST(Files, what_is_deleted_is_fetched_by_nobody_any_more) {
  House t;
  ASSERT_EQ(t.keep(t.ana, "llama"), "OK");
  const SessionId phone = t.world.connect(t.ana);
  t.world.send_frame(phone, picture_frame(1, t.both, "llama"));
  client::Payload deletion;
  deletion.mutable_about()->set_kind(client::About::DELETION);
  deletion.mutable_about()->set_seq(1);
  t.world.send_frame(phone, testing::payload_frame(2, t.both, std::move(deletion)));
  t.world.run();
  ASSERT_EQ(t.accepted(phone), 2U);
  EXPECT_EQ(t.fetch(t.beto, 1, "llama"), "NOT_FOUND");
}

TEST(Files, a_message_that_has_expired_by_an_unconfirmed_clock_is_hidden_until_the_clock_is_corrected) {
  testing::Nodes world(1);
  const Login ana = world.provision("ana");
  const ConversationId chat = ConversationId::direct(ana.user, world.provision("beto").user);
  const testing::Client phone = world.connect(1, ana);
  world.give_blob(1, hash_of("llama"));
  ASSERT_EQ(world.call(1, ana, KeepCall{chat, hash_of("llama"), 5}).code, 0U);
  client::Payload timer;
  timer.mutable_timer()->set_seconds(3'600);
  world.send_frame(phone, testing::payload_frame(1, chat, timer));
  world.send_frame(phone, picture_frame(2, chat, "llama"));
  world.run_for(seconds(1));
  for (const bool is_ahead : {true, false}) {
    world.clock_ahead_ms[1] = is_ahead ? 1'000'000'000 : 0;
    world.send_frame(phone, testing::history_frame(7, chat, 1));
    world.run_for(seconds(1));
    const client::HistoryPage page = world.received(phone, Body::kHistory).at(is_ahead ? 0 : 1).history();
    ASSERT_EQ(page.events_size(), 1);
    EXPECT_EQ(page.events(0).expired(), is_ahead);
    EXPECT_EQ(page.events(0).payload().empty(), is_ahead);
    EXPECT_EQ(page.events(0).blobs().empty(), is_ahead);
    EXPECT_EQ(code_name(world.call(1, ana, DownloadCall{chat, Seq(2), hash_of("llama")}).code),
              is_ahead ? "NOT_FOUND" : "OK");
  }
}

TEST(Files, what_nobody_names_is_forgotten_after_a_day) {
  House t;
  ASSERT_EQ(t.keep(t.ana, "llama"), "OK");
  const auto rows = [&t] {
    t.world.node().write_rows();
    std::size_t count = 0;
    for (const auto& [key, value] : t.world.store().rows()) {
      const auto parsed = keys::parse(key);
      if (parsed && (parsed->kind == keys::Kind::Blob || parsed->kind == keys::Kind::UnnamedBlob)) ++count;
    }
    return count;
  };
  EXPECT_EQ(rows(), 2U);
  t.world.run_for(milliseconds(shard::unnamed_kept_ms + 120'000));
  EXPECT_EQ(rows(), 0U);
}

TEST(Files, what_a_device_has_signed_is_as_good_as_its_secret_and_nothing_else_is) {
  House t;
  ASSERT_EQ(t.keep(t.ana, "llama"), "OK");
  const SessionId phone = t.world.connect(t.ana);
  t.world.send_frame(phone, picture_frame(1, t.both, "llama"));
  t.world.run();
  DeviceProof proof = testing::proof_of(t.ana);
  proof.signed_text = "this file, until noon";
  const DownloadCall file{t.both, Seq(1), hash_of("llama")};
  EXPECT_EQ(code_name(t.world.call(proof, file).code), "UNAUTHENTICATED")
      << "the secret does not stand for a signature";
  proof.secret_hash = std::string(view(blake2b_256(proof.secret_hash, proof.signed_text)));
  EXPECT_EQ(code_name(t.world.call(proof, file).code), "OK");
  proof.signed_text = "this file, until midnight";
  EXPECT_EQ(code_name(t.world.call(proof, file).code), "UNAUTHENTICATED");
}

struct Club : House {
  ConversationId club = ConversationId::group(ana.user, 1);
  SessionId phone = world.connect(ana);

  Club() { change(1, testing::create_group("club", {beto.user})); }
  client::ServerFrame change(std::uint64_t number, const client::GroupChange& what) {
    world.send_frame(phone, testing::change_frame(number, club, what));
    world.run();
    for (const client::ServerFrame& frame : world.received(phone)) {
      if (frame.request_id() == 1'000 + number) return frame;
    }
    return {};
  }
  client::ServerFrame set_picture(std::uint64_t number, const std::string& hash) {
    client::GroupChange what;
    what.mutable_edit()->set_picture(hash);
    return change(number, what);
  }
  std::string fetch_picture(const Login& by, const std::string& bytes) {
    return code_name(world.call(by, DownloadCall{club, Seq(), hash_of(bytes)}).code);
  }
};

TEST(Files, only_a_member_may_begin_an_upload_to_a_group) {
  Club t;
  EXPECT_EQ(code_name(t.world.call(t.ana, UploadCall{t.club, 1'000}).code), "OK");
  EXPECT_EQ(code_name(t.world.call(t.carla, UploadCall{t.club, 1'000}).code), "PERMISSION_DENIED");
}

TEST(GroupPicture, is_a_file_of_the_group_that_its_members_fetch_whenever_they_came) {
  Club t;
  EXPECT_EQ(t.set_picture(2, hash_of("llama")).error().code(), client::FAILED_PRECONDITION) << "nobody has brought it";
  ASSERT_EQ(t.world.call(t.ana, KeepCall{t.club, hash_of("llama"), 5}).code, 0U);
  ASSERT_EQ(t.set_picture(3, hash_of("llama")).accepted().seq(), 2U);
  EXPECT_EQ(t.fetch_picture(t.beto, "llama"), "OK");
  EXPECT_EQ(t.fetch_picture(t.carla, "llama"), "PERMISSION_DENIED");
  ASSERT_EQ(t.change(4, testing::add_member(t.carla.user)).accepted().seq(), 3U);
  EXPECT_EQ(t.fetch_picture(t.carla, "llama"), "OK");
  EXPECT_EQ(t.fetch_picture(t.carla, "alpaca"), "NOT_FOUND");
  ASSERT_EQ(t.change(5, testing::remove_member(t.beto.user)).accepted().seq(), 4U);
  EXPECT_NE(t.fetch_picture(t.beto, "llama"), "OK");
}

TEST(GroupPicture, is_kept_while_it_is_the_groups_and_for_a_day_after_it) {
  Club t;
  for (const char* bytes : {"llama", "alpaca"}) {
    ASSERT_EQ(t.world.call(t.ana, KeepCall{t.club, hash_of(bytes), 5}).code, 0U);
  }
  ASSERT_EQ(t.set_picture(2, hash_of("llama")).accepted().seq(), 2U);
  t.world.run_for(milliseconds(shard::unnamed_kept_ms + 120'000));
  EXPECT_EQ(t.fetch_picture(t.beto, "llama"), "OK");
  ASSERT_EQ(t.set_picture(3, hash_of("alpaca")).error().code(), client::FAILED_PRECONDITION) << "it was forgotten";
  ASSERT_EQ(t.set_picture(4, "").accepted().seq(), 3U);
  EXPECT_EQ(t.fetch_picture(t.beto, "llama"), "NOT_FOUND");
  ASSERT_EQ(t.set_picture(5, hash_of("llama")).accepted().seq(), 4U) << "it is there for another day";
  client::GroupChange end;
  end.mutable_delete_group();
  ASSERT_EQ(t.change(6, end).accepted().seq(), 5U);
  t.world.run_for(milliseconds(shard::unnamed_kept_ms + 120'000));
  t.world.node().write_rows();
  for (const auto& [key, value] : t.world.store().rows()) {
    const auto parsed = keys::parse(key);
    EXPECT_FALSE(parsed && parsed->kind == keys::Kind::Blob);
  }
}

// ------------------------------------------------------------------------------------------------- several nodes

TEST(FilesInCluster, a_file_is_stored_once_a_majority_holds_it_and_then_everywhere) {
  testing::Town t;
  t.world.run_for(seconds(10));  // until the feature level has risen
  const std::string hash = hash_of("llama");
  t.world.give_blob(1, hash);
  const FileAnswer kept = t.world.call(1, t.ana, KeepCall{t.both, hash, 5});
  EXPECT_EQ(kept.code, 0U) << kept.message;
  t.world.run_for(milliseconds(500));
  for (std::size_t node = 1; node <= 3; ++node) EXPECT_TRUE(t.world.has_blob(node, hash)) << node;
}

TEST(FilesInCluster, without_a_majority_nothing_is_stored) {
  testing::Town t;
  t.world.run_for(seconds(10));
  const std::size_t leader = t.world.leader_of(t.of_both);
  const std::string hash = hash_of("llama");
  // Nobody has it: whoever says so is believed by none.
  const FileAnswer kept = t.world.call(leader, t.ana, KeepCall{t.both, hash, 5});
  EXPECT_NE(kept.code, 0U);
  EXPECT_EQ(t.rows(leader, t.of_both, keys::Kind::Blob), 0U);
}

TEST(FilesInCluster, who_was_away_takes_what_was_stored_meanwhile) {
  testing::Town t;
  t.world.run_for(seconds(10));
  const std::string hash = hash_of("llama");
  const std::size_t leader = t.world.leader_of(t.of_both);
  const std::size_t away = t.other_than(leader, 1);
  const std::size_t here = leader;
  t.world.kill(away);
  t.world.give_blob(here, hash);
  const FileAnswer kept = t.world.call(here, t.ana, KeepCall{t.both, hash, 5});
  ASSERT_EQ(kept.code, 0U) << kept.message;
  t.world.restart(away);
  t.world.run_for(seconds(5));
  EXPECT_TRUE(t.world.has_blob(away, hash));
}

}  // namespace
}  // namespace chasqui::files_test
