#include "core/client/outbox.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/base/bounds.h"

namespace chasqui::client::outbox_test {
namespace {

const ConversationId chat = ConversationId::direct(UserId(1), UserId(2));
const ConversationId other_chat = ConversationId::direct(UserId(1), UserId(3));
constexpr MonoTime now{1};

Error error(Code code, std::uint64_t next = 0, std::uint32_t after_ms = 0) {
  Error error;
  error.set_code(code);
  error.set_next_outbox_seq(next);
  error.set_retry_after_ms(after_ms);
  return error;
}

class OutboxTest : public ::testing::Test {
 protected:
  OutboxSeq send(const std::string& payload, const ConversationId& conversation = chat) {
    const absl::StatusOr<OutboxSeq> ticket = outbox.send(conversation, payload, Seq());
    EXPECT_TRUE(ticket.ok());
    return *ticket;
  }
  void sync() {
    written += journal.take().size();
    journal.persisted(written);
    outbox.on_persisted();
  }
  // The numbers that leave now.
  std::vector<std::uint64_t> leaving(MonoTime at = now) {
    std::vector<std::uint64_t> numbers;
    while (auto outgoing = outbox.next(at)) numbers.push_back(outgoing->number.value());
    return numbers;
  }
  // The lane's first acceptance, after which messages leave together.
  void prove() {
    const OutboxSeq ticket = send("first");
    sync();
    ASSERT_THAT(leaving(), ::testing::SizeIs(1));
    outbox.on_accepted(chat, ticket, Seq(1), false);
  }

  Random random{Seed{}};
  Journal journal;
  Outbox outbox{journal, random, milliseconds(500), seconds(30)};
  std::uint64_t written = 0;
};

TEST_F(OutboxTest, nothing_leaves_before_its_record_is_synced) {
  send("a");
  EXPECT_TRUE(leaving().empty());
  sync();
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{1}));
  EXPECT_TRUE(leaving().empty());
}

TEST_F(OutboxTest, the_window_moves_on_when_an_answer_is_synced) {
  prove();
  for (int i = 0; i < 70; ++i) send("a");
  sync();
  ASSERT_THAT(leaving(), ::testing::SizeIs(64));
  outbox.on_accepted(chat, OutboxSeq(2), Seq(2), false);
  EXPECT_TRUE(leaving().empty()) << "after a crash 2 is sent again, and the server must still know it";
  sync();
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{66}));
}

TEST_F(OutboxTest, what_left_without_its_mentions_is_found_though_it_is_erased) {
  Payload payload;
  payload.set_text("hola @beto");
  Event erased;
  erased.set_digest(std::string(view(blake2b_256(payload.SerializeAsString()))));
  payload.add_mentions(2);
  const OutboxSeq ticket = send(payload.SerializeAsString());
  outbox.on_device_changed();
  EXPECT_EQ(outbox.found(chat, erased, Seq(1)), ticket);
}

TEST_F(OutboxTest, a_compacted_journal_knows_what_was_overtaken) {
  const OutboxSeq refused = send("a");
  send("b");
  outbox.on_device_changed();
  Event stored;
  stored.set_digest(std::string(view(blake2b_256("b"))));
  ASSERT_TRUE(outbox.found(chat, stored, Seq(1)).has_value());
  std::vector<JournalRecord> records;
  outbox.compact(records);
  ASSERT_THAT(records, ::testing::SizeIs(2));

  Outbox restarted{journal, random, milliseconds(500), seconds(30)};
  ASSERT_TRUE(restarted.replay(chat, records[0].sent()).ok());
  restarted.replay(chat, records[1].outbox());
  EXPECT_EQ(restarted.drop_overtaken(chat), std::vector{refused});
}

TEST_F(OutboxTest, the_upload_of_an_overtaken_message_does_not_hold_up_the_next_file) {
  Payload photo;
  photo.mutable_files()->add_attachments();
  const OutboxSeq overtaken = *outbox.send(chat, photo.SerializeAsString(), Seq(), false, {"first.jpg"});
  send("b");
  ASSERT_TRUE(outbox.send(chat, photo.SerializeAsString(), Seq(), false, {"second.jpg"}).ok());
  sync();
  ASSERT_TRUE(outbox.next_file(now).has_value());
  outbox.on_device_changed();
  Event stored;
  stored.set_digest(std::string(view(blake2b_256("b"))));
  ASSERT_TRUE(outbox.found(chat, stored, Seq(1)).has_value());
  ASSERT_EQ(outbox.drop_overtaken(chat), std::vector{overtaken});
  EXPECT_EQ(outbox.next_file(now).value_or(FileToBring{}).reference, "second.jpg");
}

TEST_F(OutboxTest, only_a_message_that_may_have_expired_is_given_up) {
  constexpr std::int64_t day_ms = 86'400'000;
  Payload change;
  change.mutable_change();
  const OutboxSeq old = *outbox.send(chat, "old", Seq(4), false, {}, {.queued = {day_ms}});
  ASSERT_TRUE(outbox.send(chat, "above the floor", Seq(5), false, {}, {.queued = {day_ms}}).ok());
  ASSERT_TRUE(outbox.send(chat, "written since", Seq(4), false, {}, {.queued = {3 * day_ms}}).ok());
  ASSERT_TRUE(outbox.send(chat, change.SerializeAsString(), Seq(4)).ok());
  outbox.on_device_changed();
  EXPECT_THAT(outbox.drop_untraceable(chat, Seq(5), {2 * day_ms}), ::testing::IsEmpty()) << "none has left";

  std::vector<JournalRecord> records;
  outbox.compact(records);
  Outbox restored{journal, random, milliseconds(500), seconds(30)};
  for (const JournalRecord& record : records)
    ASSERT_TRUE(!record.has_sent() || restored.replay(chat, record.sent()).ok());
  EXPECT_EQ(restored.drop_untraceable(chat, Seq(5), {2 * day_ms}), std::vector{old});
  EXPECT_EQ(restored.size(), 3U);
}

TEST_F(OutboxTest, the_first_message_of_a_connection_goes_alone) {
  send("a");
  send("b");
  sync();
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{1}));
  outbox.on_accepted(chat, OutboxSeq(1), Seq(1), false);
  send("c");
  sync();
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{2, 3}));
}

TEST_F(OutboxTest, each_connection_proves_the_numbers_anew) {
  prove();
  for (const char* body : {"b", "c", "d"}) send(body);
  sync();
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{2, 3, 4}));
  outbox.on_connection_lost();
  // A copy may have connected meanwhile, and used 3 for something else and not 4: together they would overtake each
  // other.
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{2}));
  outbox.on_accepted(chat, OutboxSeq(2), Seq(2), true);
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{3})) << "a retry proves nothing";
  outbox.on_accepted(chat, OutboxSeq(3), Seq(3), false);
  send("e");
  sync();
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{4, 5}));
}

TEST_F(OutboxTest, what_the_server_has_already_is_said_again_together) {
  for (const char* payload : {"a", "b", "c", "d", "e"}) send(payload);
  sync();
  ASSERT_EQ(leaving(), (std::vector<std::uint64_t>{1}));
  outbox.on_accepted(chat, OutboxSeq(1), Seq(1), true, OutboxSeq(4));
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{2, 3}));
  outbox.on_accepted(chat, OutboxSeq(2), Seq(2), true, OutboxSeq(4));
  EXPECT_TRUE(leaving().empty());
  outbox.on_accepted(chat, OutboxSeq(3), Seq(3), true, OutboxSeq(4));
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{4})) << "the first that is new goes alone";
}

TEST_F(OutboxTest, what_a_journal_holds_goes_one_by_one) {
  for (const std::uint64_t ticket : {1U, 2U, 3U}) {
    JournalSent sent;
    sent.set_ticket(ticket);
    sent.set_payload("x");
    if (ticket == 1) sent.set_outbox_seq(1);
    ASSERT_TRUE(outbox.replay(chat, sent).ok());
  }
  outbox.on_device_changed();
  outbox.number_from_1(chat);
  sync();
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{1}));
}

TEST_F(OutboxTest, at_most_64_are_unanswered) {
  prove();
  for (int i = 0; i < 100; ++i) send("x");
  sync();
  EXPECT_EQ(leaving().size(), 64U);
  outbox.on_accepted(chat, OutboxSeq(3), Seq(3), false);
  sync();
  // The lowest is still open: its answer must stay in the window.
  EXPECT_TRUE(leaving().empty());
  outbox.on_accepted(chat, OutboxSeq(2), Seq(2), false);
  sync();
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{66, 67}));
}

TEST_F(OutboxTest, nothing_overtakes_what_must_be_repeated) {
  prove();
  for (int i = 0; i < 4; ++i) send("x");
  sync();
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{2, 3, 4, 5}));
  EXPECT_EQ(outbox.on_error(chat, OutboxSeq(3), error(UNAVAILABLE), now), SendVerdict::Again);
  send("y");
  sync();
  const MonoTime later = now + seconds(1);
  EXPECT_TRUE(leaving(later).empty());  // 2, 4 and 5 are not answered
  outbox.on_accepted(chat, OutboxSeq(2), Seq(2), false);
  EXPECT_EQ(outbox.on_error(chat, OutboxSeq(4), error(OUT_OF_RANGE, 3), now), SendVerdict::Again);
  EXPECT_EQ(outbox.on_error(chat, OutboxSeq(5), error(OUT_OF_RANGE, 3), now), SendVerdict::Again);
  EXPECT_TRUE(leaving(now).empty());
  EXPECT_LE(outbox.next_deadline(), later);
  EXPECT_EQ(leaving(later), (std::vector<std::uint64_t>{3, 4, 5, 6}));
}

TEST_F(OutboxTest, advice_to_wait_is_heeded_and_the_pace_grows_slowly) {
  prove();
  for (int i = 0; i < 10; ++i) send("x");
  sync();
  ASSERT_EQ(leaving().size(), 10U);
  for (std::uint64_t n = 2; n <= 11; ++n) {
    EXPECT_EQ(outbox.on_error(chat, OutboxSeq(n), error(RESOURCE_EXHAUSTED, 0, 60'000), now), SendVerdict::Again);
  }
  EXPECT_TRUE(leaving(now + milliseconds(59'999)).empty());
  const MonoTime later = now + seconds(61);
  EXPECT_EQ(leaving(later), (std::vector<std::uint64_t>{2}));
  outbox.on_accepted(chat, OutboxSeq(2), Seq(2), false);
  EXPECT_EQ(leaving(later), (std::vector<std::uint64_t>{3, 4}));
}

TEST_F(OutboxTest, advice_that_does_not_help_is_followed_ever_more_slowly_and_never_by_more_than_two_seconds) {
  const OutboxSeq ticket = send("a");
  sync();
  MonoTime at = now;
  std::vector<Duration> waits;
  for (int i = 0; i < 60; ++i) {
    ASSERT_THAT(leaving(at), ::testing::SizeIs(1));
    EXPECT_EQ(outbox.on_error(chat, ticket, error(RESOURCE_EXHAUSTED, 0, 100), at), SendVerdict::Again);
    waits.push_back(outbox.next_deadline() - at);
    EXPECT_GE(waits.back(), milliseconds(100));
    EXPECT_LE(waits.back(), milliseconds(2'101));
    at = outbox.next_deadline();
  }
  EXPECT_LE(waits.front(), milliseconds(201));
  Duration late{};
  for (std::size_t i = 10; i < waits.size(); ++i) late = {late.ns + waits[i].ns};
  EXPECT_GT(late.ns / 50, milliseconds(700).ns) << "on average";
}

TEST_F(OutboxTest, a_broken_connection_sends_everything_again_under_the_same_numbers) {
  prove();
  send("a");
  send("b");
  sync();
  ASSERT_EQ(leaving().size(), 2U);
  outbox.on_connection_lost();
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{2}));
  outbox.on_accepted(chat, OutboxSeq(2), Seq(2), false);
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{3}));
}

TEST_F(OutboxTest, a_message_refused_without_a_number_gives_it_to_the_next_and_journals_that_first) {
  prove();
  send("a");
  send("b");
  sync();
  ASSERT_EQ(leaving().size(), 2U);
  EXPECT_EQ(outbox.on_error(chat, OutboxSeq(2), error(PERMISSION_DENIED, 2), now), SendVerdict::Refused);
  EXPECT_EQ(outbox.on_error(chat, OutboxSeq(3), error(OUT_OF_RANGE, 2), now), SendVerdict::Again);
  EXPECT_TRUE(leaving().empty());
  sync();
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{2}));
  EXPECT_EQ(outbox.in_flight_number(chat, OutboxSeq(3)), OutboxSeq(2));
}

TEST_F(OutboxTest, what_follows_a_refusal_as_a_stranger_begins_at_1) {
  for (std::uint64_t ticket = 1; ticket <= 2; ++ticket) {
    send("to a group that is not ours");
    sync();
    EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{1}));
    EXPECT_EQ(outbox.on_error(chat, OutboxSeq(ticket), error(PERMISSION_DENIED), now), SendVerdict::Refused);
  }
  send("a member now");
  sync();
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{1}));
}

TEST_F(OutboxTest, what_was_refused_before_a_crash_and_took_no_numbers_needs_no_new_device) {
  std::vector<std::string> disk;
  const auto keep = [&] {
    for (std::string& record : journal.take()) disk.push_back(std::move(record));
    journal.persisted(disk.size());
    outbox.on_persisted();
  };
  for (std::uint64_t ticket = 1; ticket <= 2; ++ticket) {
    send("to a group that is not ours");
    keep();
    ASSERT_EQ(leaving().size(), 1U);
    EXPECT_EQ(outbox.on_error(chat, OutboxSeq(ticket), error(PERMISSION_DENIED), now), SendVerdict::Refused);
  }
  keep();
  Journal of_another_life;
  Outbox again(of_another_life, random, milliseconds(500), seconds(30));
  for (const std::string& bytes : disk) {
    JournalRecord record;
    ASSERT_TRUE(record.ParseFromString(bytes));
    if (record.has_sent()) ASSERT_TRUE(again.replay(chat, record.sent()).ok());
    if (record.has_answered()) again.replay(chat, record.answered());
  }
  ASSERT_TRUE(again.send(chat, "a member now", Seq()).ok());
  of_another_life.persisted(of_another_life.take().size());
  again.on_persisted();
  ASSERT_TRUE(again.next(now).has_value());
  EXPECT_EQ(again.on_error(chat, OutboxSeq(3), error(OUT_OF_RANGE, 1), now), SendVerdict::Again);
}

TEST_F(OutboxTest, until_its_numbers_are_proven_a_group_is_told_what_is_known_of_it) {
  const ConversationId club = ConversationId::group(UserId(1), 7);
  const OutboxSeq first = *outbox.send(club, "a", Seq(4));
  ASSERT_TRUE(outbox.send(club, "b", Seq(4)).ok());
  sync();
  EXPECT_EQ(outbox.next(now)->known, Seq(4));
  Error member = error(ABORTED);
  member.set_known_seq(9);
  EXPECT_EQ(outbox.on_error(club, first, member, now), SendVerdict::Again);
  EXPECT_EQ(outbox.next(now)->known, Seq(9)) << "at once: it was told what to say";
  EXPECT_EQ(outbox.on_error(club, first, member, now), SendVerdict::Again);
  EXPECT_EQ(outbox.next(now), std::nullopt) << "a server that says so again is not obeyed in a circle";
  outbox.on_connection_lost();
  const MonoTime later = outbox.next_deadline();
  EXPECT_EQ(outbox.next(later)->known, Seq(9));
  outbox.on_accepted(club, first, Seq(10), false);
  EXPECT_EQ(outbox.next(later)->known, std::nullopt);
}

TEST_F(OutboxTest, numbers_that_are_not_ours_call_for_a_new_device) {
  prove();
  send("a");
  sync();
  ASSERT_EQ(leaving().size(), 1U);
  EXPECT_EQ(outbox.on_error(chat, OutboxSeq(2), error(ALREADY_EXISTS), now), SendVerdict::Renew);
  // So does a server that wants what was accepted already.
  outbox.on_connection_lost();
  ASSERT_EQ(leaving().size(), 1U);
  EXPECT_EQ(outbox.on_error(chat, OutboxSeq(2), error(OUT_OF_RANGE, 1), now), SendVerdict::Renew);
}

TEST_F(OutboxTest, under_a_new_device_numbers_start_at_1_and_tickets_stay) {
  prove();
  send("a");
  send("b");
  sync();
  outbox.on_device_changed();
  EXPECT_EQ(outbox.next_unnumbered(), chat);
  EXPECT_EQ(send("c"), OutboxSeq(4));
  sync();
  EXPECT_TRUE(leaving().empty());  // what the old numbers stored must be known first
  Event event;
  event.set_digest(std::string(view(blake2b_256("a"))));
  EXPECT_EQ(outbox.found(chat, event, Seq(9)), OutboxSeq(2));
  event.set_digest(std::string(view(blake2b_256("z"))));
  EXPECT_EQ(outbox.found(chat, event, Seq(10)), std::nullopt);
  outbox.number_from_1(chat);
  EXPECT_TRUE(leaving().empty());
  sync();
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{1, 2}));
  EXPECT_EQ(outbox.next_unnumbered(), std::nullopt);
}

TEST_F(OutboxTest, conversations_take_turns_and_do_not_hold_up_each_other) {
  send("a");
  send("b", other_chat);
  sync();
  EXPECT_EQ(leaving().size(), 2U);
  EXPECT_EQ(outbox.on_error(chat, OutboxSeq(1), error(UNAVAILABLE, 0, 10'000), now), SendVerdict::Again);
  outbox.on_accepted(other_chat, OutboxSeq(1), Seq(1), false);
  send("c", other_chat);
  sync();
  EXPECT_EQ(leaving(), (std::vector<std::uint64_t>{2}));
}

TEST_F(OutboxTest, a_whole_window_over_the_rate_costs_one_delay_of_the_length_that_the_server_said) {
  send("a");
  sync();
  ASSERT_EQ(leaving(), (std::vector<std::uint64_t>{1}));
  outbox.on_accepted(chat, OutboxSeq(1), Seq(1), false);
  for (int i = 0; i < 20; ++i) send("b");
  sync();
  const std::vector<std::uint64_t> left = leaving();
  ASSERT_GT(left.size(), 1U);
  for (const std::uint64_t n : left) {
    EXPECT_EQ(outbox.on_error(chat, OutboxSeq(n), error(RESOURCE_EXHAUSTED, 0, 113), now), SendVerdict::Again);
  }
  EXPECT_GE(outbox.next_deadline(), now + milliseconds(113));
  EXPECT_LE(outbox.next_deadline(), now + milliseconds(226));
}

TEST_F(OutboxTest, ten_thousand_messages_wait_and_not_one_more) {
  for (std::uint64_t i = 0; i < bounds::outbox_messages_max; ++i) ASSERT_TRUE(outbox.send(chat, "x", Seq()).ok());
  EXPECT_EQ(outbox.send(chat, "x", Seq()).status().code(), absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(outbox.size(), bounds::outbox_messages_max);
}

}  // namespace
}  // namespace chasqui::client::outbox_test
