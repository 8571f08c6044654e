// Searches in a cluster of three nodes, where the limits of one scan, its cursor and failures matter.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/testing/api_calls.h"
#include "proto/api.pb.h"

namespace chasqui::testing::api_test::search_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Searching : public ::testing::Test {
 protected:
  explicit Searching(const Limits& limits = Limits::bench()) : world(3, {4}, limits) { world.run_for(seconds(5)); }

  void send(const Login& from, const std::string& to, const std::string& text) {
    EXPECT_EQ(call(world, &from, send_message, absl::StrCat("to: '", to, "' text: '", text, "'")).code, 0U);
  }
  void edit(const Login& from, const std::string& with, std::uint64_t seq, const std::string& text) {
    const std::string fields = absl::StrCat("conversation: '", with, "' seq: ", seq, " text: '", text, "'");
    EXPECT_EQ(call(world, &from, edit_message, fields).code, 0U);
  }
  client::ServerFrame ask(const std::string& fields) {
    client::ClientFrame frame;
    frame.set_request_id(9);
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(fields, frame.mutable_search()));
    frame.mutable_search()->set_conversation(chat.str());
    const Client session = world.connect(2, ana, Version(), ++generation);
    world.run_for(milliseconds(200));
    world.send_frame(session, frame);
    world.run_for(milliseconds(200));
    for (const client::ServerFrame& response : world.received(session)) {
      if (response.request_id() == frame.request_id()) return response;
    }
    return {};
  }
  std::vector<std::uint64_t> seqs(const std::string& fields) {
    const client::ServerFrame response = ask(fields);
    EXPECT_TRUE(response.has_search()) << response.error().message();
    std::vector<std::uint64_t> found;
    for (const client::SearchMatch& match : response.search().matches()) found.push_back(match.message().seq());
    return found;
  }

  Nodes world;
  Login ana = world.provision("ana");
  Login beto = world.provision("beto");
  ConversationId chat = ConversationId::direct(ana.user, beto.user);
  std::uint64_t generation = 0;
};

TEST_F(Searching, only_the_current_text_matches) {
  send(beto, "ana", "lemon tart");
  send(beto, "ana", "apple pie");
  edit(beto, "ana", 1, "plum cake");
  edit(beto, "ana", 2, "Lemon pie");
  EXPECT_THAT(seqs("terms {text: 'LEMON'}"), ElementsAre(2));
  EXPECT_THAT(seqs("terms {text: 'plum'} before_seq: 2"), ElementsAre(1)) << "its edit is outside the scanned range";
  EXPECT_THAT(seqs("terms {text: 'tart'}"), IsEmpty());
  EXPECT_EQ(ask("terms {text: 'lemon'}").search().matches(0).edit().seq(), 4U);
}

TEST_F(Searching, the_words_of_a_blocked_user_change_neither_the_matches_nor_the_cursor) {
  send(beto, "ana", "secret one");
  send(beto, "ana", "harmless");
  EXPECT_EQ(call(world, &ana, block_user, "conversation: 'beto'").code, 0U);
  send(beto, "ana", "secret two");
  edit(beto, "ana", 2, "secret three");
  const client::SearchPage page = ask("terms {text: 'secret'} limit: 1").search();
  ASSERT_EQ(page.matches_size(), 1);
  EXPECT_EQ(page.matches(0).message().seq(), 1U);
  EXPECT_EQ(page.next_before_seq(), 0U);
  EXPECT_THAT(seqs("terms {text: 'harmless'}"), ElementsAre(2));
}

TEST_F(Searching, a_scan_of_long_messages_stops_at_its_size_limit_and_continues) {
  for (int i = 0; i < 20; ++i) send(beto, "ana", (i == 0 ? "needle" : "") + std::string(60'000, 'x'));
  const client::SearchPage first = ask("terms {text: 'needle'}").search();
  EXPECT_THAT(first.matches(), IsEmpty());
  ASSERT_GT(first.next_before_seq(), 1U);
  EXPECT_THAT(seqs(absl::StrCat("terms {text: 'needle'} before_seq: ", first.next_before_seq())), ElementsAre(1));
}

TEST_F(Searching, a_cursor_from_before_a_restore_is_refused) {
  send(beto, "ana", "hello");
  const std::uint32_t epoch = ask("").search().history_epoch();
  EXPECT_TRUE(ask(absl::StrCat("history_epoch: ", epoch)).has_search());
  EXPECT_EQ(ask(absl::StrCat("history_epoch: ", epoch + 1)).error().code(), client::FAILED_PRECONDITION);
}

TEST_F(Searching, an_oversized_query_is_refused_without_repeating_it) {
  const client::Error error = ask(absl::StrCat("terms {text: '", std::string(1'025, 'q'), "'}")).error();
  EXPECT_EQ(error.code(), client::INVALID_ARGUMENT);
  EXPECT_THAT(error.message(), ::testing::Not(::testing::HasSubstr("qq")));
}

class LimitedSearching : public Searching {
 protected:
  LimitedSearching() : Searching(limits()) {}
  static Limits limits() {
    Limits limits = Limits::bench();
    limits.search_events_user_burst = 640;
    limits.search_events_user_per_s = 8;
    return limits;
  }
};

TEST_F(LimitedSearching, pages_cover_over_a_hundred_conversations_once_although_the_rate_limit_ends_them) {
  for (int i = 0; i < 105; ++i) send(world.provision(absl::StrCat("other", i)), "ana", absl::StrCat("hello ", i));
  world.run_for(seconds(1));
  std::multiset<std::string> found;
  int pages = 0;
  for (std::string cursor; pages == 0 || !cursor.empty(); ++pages) {
    ASSERT_LT(pages, 100);
    const ApiAnswer answer =
        call(world, &ana, search_messages, absl::StrCat("q: 'hello' limit: 100 cursor: '", cursor, "'"));
    ASSERT_EQ(answer.code, 0U) << answer.message;
    const auto page = body<api::MessageSearchPage>(answer);
    for (const auto& item : page.items()) found.insert(item.text());
    cursor = page.next_cursor();
    EXPECT_EQ(page.is_complete(), cursor.empty());
    world.run_for(seconds(80));
  }
  EXPECT_EQ(found.size(), 105U);
  EXPECT_EQ(std::set(found.begin(), found.end()).size(), 105U);
  EXPECT_GE(pages, 4) << "each of three nodes scans ten conversations for a page";
}

TEST_F(Searching, a_conversation_whose_shard_is_down_is_reported_and_the_others_are_searched) {
  std::vector<ConversationId> chats;
  for (int i = 0; i < 12; ++i) {
    const Login other = world.provision(absl::StrCat("other", i));
    send(other, "ana", "hello");
    chats.push_back(ConversationId::direct(ana.user, other.user));
  }
  world.run_for(seconds(1));
  const auto shard = [this](const ConversationId& id) { return shard_of(id, world.shards()); };
  const ShardId down = shard(*std::ranges::find_if(
      chats, [&](const ConversationId& id) { return shard(id) != shard_of(ana.user, world.shards()); }));
  world.mute(down, true);
  world.run_for(seconds(3));
  api::MessageSearchPage all;
  for (std::string cursor; all.ByteSizeLong() == 0 || !cursor.empty();) {
    const ApiAnswer answer = call(world, &ana, search_messages, absl::StrCat("q: 'hello' cursor: '", cursor, "'"));
    ASSERT_EQ(answer.code, 0U) << answer.message;
    const auto page = body<api::MessageSearchPage>(answer);
    all.MergeFrom(page);
    cursor = page.next_cursor();
  }
  EXPECT_FALSE(all.is_complete());
  EXPECT_EQ(all.unavailable_size(), std::ranges::count(chats, down, shard));
  EXPECT_EQ(all.items_size() + all.unavailable_size(), std::ssize(chats));
}

}  // namespace
}  // namespace chasqui::testing::api_test::search_test
