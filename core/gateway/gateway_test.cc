// The gateway's sessions: what each is told, and when it ends. Over 400 lines because its tests share one set-up.
#include "core/gateway/gateway.h"

#include <gtest/gtest.h>

#include <map>

namespace chasqui::gateway {
namespace {

struct GatewayTest : ::testing::Test {
  Limits limits;
  AccountPolicy policy;
  Gateway gateway{limits, policy, ShardCount{4}};
  Now now{MonoTime{1'000'000'000}, WallTime{}};
  Outputs out;
  std::vector<Request> requests;

  void open(std::uint64_t id, std::uint8_t host = 1) {
    Address address{0x20, 0x01, 0x0d, 0xb8};
    address[15] = host;
    gateway.opened(now, SessionOpened{SessionId(id), address}, out);
  }
  void frame(std::uint64_t session, client::ClientFrame one) {
    client::ClientMessage message;
    *message.add_frames() = std::move(one);
    gateway.frame(now, SessionFrame{SessionId(session), message.SerializeAsString()}, requests, out);
  }
  void hello(std::uint64_t session, std::uint64_t user, std::uint64_t generation, std::uint32_t device = 1) {
    client::ClientFrame one;
    one.mutable_hello()->set_user(user);
    one.mutable_hello()->set_device(device);
    one.mutable_hello()->set_generation(generation);
    frame(session, one);
  }
  void log_in(std::uint64_t session, std::uint64_t user, std::uint64_t generation = 1, std::uint32_t device = 1) {
    open(session);
    hello(session, user, generation, device);
    if (!gateway.register_session(now, SessionId(session), out)) return;
    client::ServerFrame answer;
    answer.mutable_hello();
    (void)gateway.greet(now, SessionId(session), 0, answer, out);
  }
  bool was_closed(std::uint64_t session) const {
    for (const Output& output : out) {
      const auto* close = std::get_if<SessionClose>(&output);
      if (close != nullptr && close->session == SessionId(session)) return true;
    }
    return false;
  }
  std::vector<client::ServerFrame> sent(std::uint64_t session) const {
    std::vector<client::ServerFrame> frames;
    for (const Output& output : out) {
      const auto* send = std::get_if<SessionSend>(&output);
      if (send == nullptr || send->session != SessionId(session)) continue;
      client::ServerMessage message;
      EXPECT_TRUE(message.ParseFromString(send->bytes));
      frames.insert(frames.end(), message.frames().begin(), message.frames().end());
    }
    return frames;
  }
};

TEST_F(GatewayTest, of_two_sessions_of_one_device_the_newer_stays) {
  log_in(1, 7, 5);
  log_in(2, 7, 6);
  EXPECT_TRUE(was_closed(1));
  log_in(3, 7, 4);
  EXPECT_TRUE(was_closed(3));
  EXPECT_FALSE(was_closed(2));
  EXPECT_EQ(sent(3).back().go_away().reason(), client::GoAway::SESSION_REPLACED);
  log_in(4, 7, 1, 2);
  EXPECT_FALSE(was_closed(2)) << "another device is another session";
}

TEST_F(GatewayTest, what_happens_before_the_greeting_is_told_after_it) {
  open(1);
  hello(1, 7, 1);
  ASSERT_TRUE(gateway.register_session(now, SessionId(1), out));
  const ConversationId both = ConversationId::direct(UserId(7), UserId(8));
  gateway.push(now, UserId(7), both, Seq(3), "event", out);
  EXPECT_TRUE(sent(1).empty());
  client::ServerFrame answer;
  answer.mutable_hello();
  (void)gateway.greet(now, SessionId(1), 0, answer, out);
  const auto frames = sent(1);
  ASSERT_EQ(frames.size(), 2U);
  EXPECT_TRUE(frames[0].has_hello());
  EXPECT_EQ(frames[1].head().seq(), 3U);
}

TEST_F(GatewayTest, a_committed_head_is_told_only_to_who_was_not_pushed_it) {
  log_in(1, 7);
  const ConversationId both = ConversationId::direct(UserId(7), UserId(8));
  client::Event event;
  event.set_seq(3);
  gateway.push(now, UserId(7), both, Seq(3), event.SerializeAsString(), out);
  gateway.head_moved(now, UserId(7), both, {{3, 0, {}}, Version(10), {}}, true, out);
  EXPECT_EQ(sent(1).size(), 2U);  // hello, push
  gateway.head_moved(now, UserId(7), both, {{4, 0, {}}, Version(11), {}}, true, out);
  ASSERT_EQ(sent(1).size(), 3U);
  EXPECT_EQ(sent(1)[2].head().version(), 11U);
}

TEST_F(GatewayTest, what_was_hidden_elsewhere_is_told_once_though_the_head_was_pushed) {
  log_in(1, 7);
  const ConversationId both = ConversationId::direct(UserId(7), UserId(8));
  client::Event event;
  event.set_seq(3);
  gateway.push(now, UserId(7), both, Seq(3), event.SerializeAsString(), out);
  gateway.head_moved(now, UserId(7), both, {{3, 0, {}}, Version(10), {2}}, true, out);
  ASSERT_EQ(sent(1).size(), 3U);
  EXPECT_EQ(sent(1)[2].head().hides(), 2U);
  gateway.head_moved(now, UserId(7), both, {{3, 0, {}}, Version(11), {2}}, true, out);
  EXPECT_EQ(sent(1).size(), 3U);
}

TEST_F(GatewayTest, what_went_through_many_hands_is_forwarded_to_one_at_a_time) {
  log_in(1, 7);
  const auto forward = [this](std::uint32_t forwards) {
    client::Payload payload;
    payload.set_text("look");
    payload.set_forwards(forwards);
    client::ClientFrame one;
    one.mutable_send()->set_payload(payload.SerializeAsString());
    const std::size_t before = requests.size();
    frame(1, one);
    return requests.size() > before;
  };
  for (int i = 0; i < 5; ++i) EXPECT_TRUE(forward(1)) << i;
  EXPECT_FALSE(forward(1));
  EXPECT_EQ(sent(1).back().error().code(), client::RESOURCE_EXHAUSTED);
  EXPECT_TRUE(forward(0)) << "what is one's own is no forward";
  now.mono = now.mono + seconds(60);
  EXPECT_TRUE(forward(6));
  EXPECT_FALSE(forward(6));
  EXPECT_FALSE(forward(1));
  now.mono = now.mono + seconds(12);
  EXPECT_TRUE(forward(5)) << "five times before: the sixth goes to several still";
}

TEST_F(GatewayTest, a_selection_that_is_forwarded_to_one_conversation_counts_once) {
  log_in(1, 7);
  client::Payload payload;
  payload.set_text("look");
  payload.set_forwards(1);
  const std::size_t before = requests.size();
  for (std::uint64_t i = 0; i < 60; ++i) {
    client::ClientFrame one;
    one.mutable_send()->set_conversation(ConversationId::direct(UserId(7), UserId(10 + i % 6)).str());
    one.mutable_send()->set_payload(payload.SerializeAsString());
    frame(1, one);
  }
  EXPECT_EQ(requests.size() - before, 50U) << "only the sixth conversation is refused";
}

TEST_F(GatewayTest, typing_over_its_rate_is_dropped_in_silence_and_expects_no_answer) {
  log_in(1, 7);
  const std::size_t before = sent(1).size();
  client::ClientFrame one;
  one.mutable_typing();
  for (int i = 0; i < 200; ++i) frame(1, one);
  EXPECT_EQ(requests.size(), 1U + limits.ephemeral_device_burst);  // and the Hello
  EXPECT_EQ(sent(1).size(), before);
  EXPECT_EQ(gateway.sizes().unanswered_most, 0U);
}

TEST_F(GatewayTest, sockets_without_hello_make_room_once_they_had_time_for_it) {
  limits.connection_address_burst = 10'000;
  limits.sockets_before_hello_max = 500;
  log_in(1, 7);
  for (std::uint64_t id = 2; id <= 1001; ++id) open(id);
  EXPECT_FALSE(was_closed(1));
  EXPECT_FALSE(was_closed(2)) << "who has begun is let finish";
  EXPECT_TRUE(was_closed(502));
  EXPECT_EQ(gateway.sessions(), limits.sockets_before_hello_max + 1);
  now.mono = now.mono + seconds(3);
  open(2000);
  EXPECT_FALSE(was_closed(2000));
  EXPECT_TRUE(was_closed(2));
  now.mono = now.mono + seconds(11);
  gateway.tick(now, out);
  EXPECT_EQ(gateway.sessions(), 1U);
}

// 15,000 phones whose Hello comes 1.2 s after their socket, all at once.
TEST_F(GatewayTest, who_comes_back_with_thousands_on_a_slow_line_is_told_once_when_to_come) {
  limits.connection_address_burst = 1'000'000;
  constexpr std::uint64_t phones = 15'000;
  std::multimap<std::int64_t, std::uint64_t> due;  // ns -> phone; above `phones`: its Hello
  for (std::uint64_t phone = 1; phone <= phones; ++phone) due.emplace(now.mono.ns, phone);
  std::uint64_t connections = 0;
  std::uint64_t in = 0;
  std::uint64_t in_after_a_minute = 0;
  const MonoTime begin = now.mono;
  std::map<std::uint64_t, std::uint64_t> session_of;
  while (!due.empty()) {
    const auto [at, what] = *due.begin();
    due.erase(due.begin());
    now.mono = MonoTime{at};
    out.clear();
    requests.clear();
    const std::uint64_t phone = what > phones ? what - phones : what;
    if (what <= phones) {
      session_of[phone] = ++connections;
      open(connections);
    } else {
      hello(session_of[phone], phone, 1);
    }
    const std::uint64_t session = session_of[phone];
    if (was_closed(session)) {
      const client::ServerFrame told = sent(session).back();
      const std::uint32_t after_ms = told.has_error() ? told.error().retry_after_ms() : told.go_away().after_ms();
      due.emplace(at + milliseconds(after_ms).ns, phone);
    } else if (what <= phones) {
      due.emplace(at + milliseconds(1'200).ns, phone + phones);
    } else {
      ASSERT_TRUE(gateway.register_session(now, SessionId(session), out));
      ++in;
      in_after_a_minute += now.mono - begin < seconds(60) ? 1 : 0;
    }
    ASSERT_LT(connections, 10 * phones);
  }
  EXPECT_EQ(in, phones);
  EXPECT_GE(in_after_a_minute, phones / 100 * 99);
  EXPECT_LE(connections, 2 * phones);
}

TEST_F(GatewayTest, one_address_cannot_open_sockets_without_end) {
  limits.connection_address_burst = 50;

  for (std::uint64_t id = 1; id <= 51; ++id) open(id, 9);
  EXPECT_FALSE(was_closed(50));
  EXPECT_TRUE(was_closed(51));
  open(60, 10);
  EXPECT_FALSE(was_closed(60));
}

TEST_F(GatewayTest, a_session_from_another_thread_does_not_count_against_its_address_again) {
  limits.connection_address_burst = 1;
  for (std::uint64_t id = 1; id <= 4; ++id) gateway.opened(now, SessionOpened{SessionId(id), {9}, id % 2 == 1}, out);
  for (std::uint64_t id = 1; id <= 4; ++id) EXPECT_EQ(was_closed(id), id == 4) << id;
}

TEST_F(GatewayTest, a_proxy_on_this_machine_speaks_for_many) {
  limits.connection_address_burst = 50;

  Address v4{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF, 127, 0, 0, 1};
  for (std::uint64_t id = 1; id <= 60; ++id) gateway.opened(now, SessionOpened{SessionId(id), v4}, out);
  EXPECT_FALSE(was_closed(60));
  v4[12] = 128;
  for (std::uint64_t id = 61; id <= 120; ++id) gateway.opened(now, SessionOpened{SessionId(id), v4}, out);
  EXPECT_TRUE(was_closed(120));
}

TEST_F(GatewayTest, a_session_that_was_behind_is_refreshed_once_for_a_message_of_another_device) {
  log_in(1, 7);
  now.mono = now.mono + seconds(60);
  limits.push_budget_bytes_max = 1;
  const ConversationId chat = ConversationId::direct(UserId(7), UserId(8));
  client::Event event;
  event.set_seq(5);
  event.set_sender(7);
  event.set_device(99);
  gateway.push(now, UserId(7), chat, Seq(5), event.SerializeAsString(), out);
  out.clear();
  client::Receipt receipt;
  receipt.set_conversation(chat.str());
  for (int i = 0; i < 1'000; ++i) gateway.receipt(now, UserId(7), receipt, out);
  EXPECT_TRUE(sent(1).empty());
  EXPECT_TRUE(gateway.take_stale().empty());
  gateway.writable(now, SessionWritable{SessionId(1), 1'000'000}, out);
  const std::vector<Gateway::Stale> stale = gateway.take_stale();
  ASSERT_EQ(stale.size(), 1U);
  EXPECT_EQ(gateway.begin_refresh(now, SessionId(1), stale[0].source).at(0).frame.marks().own_seqs(0), 5U);
}

TEST_F(GatewayTest, a_session_with_64_unanswered_requests_is_not_read) {
  log_in(1, 7);
  requests.clear();
  client::ClientFrame ping;
  ping.mutable_ping();
  for (int i = 0; i < 64; ++i) frame(1, ping);
  const auto* read = std::get_if<SessionRead>(&out.back());
  ASSERT_NE(read, nullptr);
  EXPECT_FALSE(read->on);
  ASSERT_EQ(requests.size(), 64U);
  out.clear();
  for (int i = 0; i < 32; ++i) {
    client::ServerFrame pong;
    pong.mutable_pong();
    gateway.answer(now, SessionId(1), 1, pong, out);
  }
  read = std::get_if<SessionRead>(&out.back());
  ASSERT_NE(read, nullptr);
  EXPECT_TRUE(read->on);
}

TEST_F(GatewayTest, a_sender_over_its_rate_is_told_when_to_come_back) {
  log_in(1, 7);
  client::ClientFrame send;
  send.set_request_id(9);
  send.mutable_send()->set_outbox_seq(1);
  for (int i = 0; i < 61; ++i) frame(1, send);
  const client::ServerFrame last = sent(1).back();
  EXPECT_EQ(last.error().code(), client::RESOURCE_EXHAUSTED);
  EXPECT_GT(last.error().retry_after_ms(), 0U);
  EXPECT_LE(last.error().retry_after_ms(), 201U);
}

TEST_F(GatewayTest, handles_can_be_guessed_and_are_rationed_and_who_is_known_is_not) {
  limits.lookup_user_burst = 3;
  log_in(1, 7);
  client::ClientFrame look_up;
  look_up.mutable_lookup()->set_user(9);
  for (int i = 0; i < 10; ++i) frame(1, look_up);
  EXPECT_EQ(requests.size(), 1U + 10U) << "with the Hello";
  look_up.mutable_lookup()->set_handle("ana");
  for (int i = 0; i < 10; ++i) frame(1, look_up);
  EXPECT_EQ(requests.size(), 1U + 10U + 3U);
  EXPECT_EQ(sent(1).back().error().code(), client::RESOURCE_EXHAUSTED);
}

TEST_F(GatewayTest, a_creation_that_is_sent_again_counts_as_one_group) {
  limits.group_create_user_burst = 2;
  log_in(1, 7);
  const auto is_admitted = [this](std::uint64_t drawn) {
    client::ClientFrame creation;
    creation.mutable_send()->set_conversation(ConversationId::group(UserId(7), drawn).str());
    creation.mutable_send()->set_outbox_seq(1);
    client::Payload payload;
    payload.mutable_change()->mutable_create()->set_title("Club");
    creation.mutable_send()->set_payload(payload.SerializeAsString());
    const std::size_t before = requests.size();
    frame(1, creation);
    return requests.size() > before;
  };
  for (int i = 0; i < 5; ++i) EXPECT_TRUE(is_admitted(1)) << i;
  EXPECT_TRUE(is_admitted(2));
  EXPECT_FALSE(is_admitted(3));
  EXPECT_FALSE(is_admitted(3)) << "what was refused was not counted";
  EXPECT_TRUE(is_admitted(1));
}

TEST_F(GatewayTest, pictures_count_as_bytes_sent) {
  limits.send_bytes_user_burst = 50'000;
  log_in(1, 7);
  client::ClientFrame profile;
  profile.mutable_set_profile()->set_picture(std::string(20'000, 'p'));
  for (int i = 0; i < 3; ++i) frame(1, profile);
  EXPECT_EQ(requests.size(), 1U + 2U);
  EXPECT_EQ(sent(1).back().error().code(), client::RESOURCE_EXHAUSTED);
}

TEST_F(GatewayTest, refused_hellos_are_told_to_come_back_as_far_apart_as_they_can_be_let_in) {
  std::vector<std::uint32_t> waits;
  for (std::uint64_t device = 1; device <= 2'000; ++device) {
    open(device, static_cast<std::uint8_t>(device % 250));
    hello(device, device, 1);
    for (const client::ServerFrame& answer : sent(device)) {
      if (answer.has_error()) waits.push_back(answer.error().retry_after_ms());
    }
  }
  ASSERT_EQ(waits.size(), 1'000U) << "the burst was let in";
  EXPECT_GT(waits.front(), 0U);
  EXPECT_TRUE(std::is_sorted(waits.begin(), waits.end()));
  EXPECT_NEAR(waits.back(), 2'000.0, 5.0) << "500 a second";
  EXPECT_NEAR(waits[500], 1'000.0, 5.0);
}

TEST_F(GatewayTest, a_request_from_the_future_is_unimplemented_not_an_error_of_the_session) {
  log_in(1, 7);
  gateway.frame(now, SessionFrame{SessionId(1), std::string("\x0a\x05\x08\x09\xa2\x1f\x00", 7)}, requests, out);
  EXPECT_EQ(sent(1).back().error().code(), client::UNIMPLEMENTED);
  EXPECT_EQ(sent(1).back().request_id(), 9U);
  EXPECT_FALSE(was_closed(1));
}

TEST_F(GatewayTest, a_session_that_reads_nothing_for_a_minute_is_closed) {
  log_in(1, 7);
  const ConversationId both = ConversationId::direct(UserId(7), UserId(8));
  client::Event event;
  event.set_payload(std::string(60'000, 'x'));
  for (std::uint64_t seq = 1; seq <= 40; ++seq) {
    gateway.push(now, UserId(7), both, Seq(seq), event.SerializeAsString(), out);
  }
  std::uint64_t bytes = 0;
  for (const Output& output : out) {
    if (const auto* send = std::get_if<SessionSend>(&output)) bytes += send->bytes.size();
  }
  EXPECT_LT(bytes, limits.push_budget_bytes_max + 100'000);
  EXPECT_FALSE(was_closed(1));
  now.mono = gateway.next_deadline();
  gateway.tick(now, out);
  EXPECT_TRUE(was_closed(1));
  EXPECT_EQ(sent(1).back().go_away().reason(), client::GoAway::TOO_SLOW);
}

TEST_F(GatewayTest, a_session_that_is_behind_asks_nothing_more_until_it_has_caught_up) {
  log_in(1, 7);
  client::ClientFrame ask;
  ask.set_request_id(9);
  ask.mutable_sync();
  frame(1, ask);
  const ConversationId both = ConversationId::direct(UserId(7), UserId(8));
  client::Event event;
  event.set_payload(std::string(60'000, 'x'));
  for (std::uint64_t seq = 1; seq <= 40; ++seq) {
    gateway.push(now, UserId(7), both, Seq(seq), event.SerializeAsString(), out);
  }
  const auto last_read = [&] {
    bool on = true;
    for (const Output& output : out) {
      if (const auto* read = std::get_if<SessionRead>(&output)) on = read->on;
    }
    return on;
  };
  EXPECT_FALSE(last_read());
  client::ServerFrame page;
  page.mutable_sync();
  gateway.answer(now, SessionId(1), 9, page, out);
  EXPECT_FALSE(last_read()) << "an answer is no reason to let it ask again";
  gateway.writable(now, SessionWritable{SessionId(1), limits.push_budget_bytes_max * 2}, out);
  EXPECT_TRUE(last_read());
}

TEST_F(GatewayTest, what_is_recounted_later_does_not_put_an_earlier_gate_over_a_later_one) {
  log_in(1, 7);
  const ConversationId both = ConversationId::direct(UserId(7), UserId(8));
  const auto moved = [&](std::uint64_t version, std::uint64_t read, client::Gate gate, bool is_news) {
    gateway.head_moved(now, UserId(7), both, {{1, read, {}}, Version(version), {0, gate, false, is_news}}, true, out);
  };
  moved(1, 0, client::REQUEST, true);
  moved(2, 1, client::REQUEST, false);  // kept for a second
  const std::size_t before = sent(1).size();
  moved(3, 1, client::OPEN, true);
  ASSERT_EQ(sent(1).size(), before + 1);
  EXPECT_EQ(sent(1).back().head().gate(), client::OPEN);
  EXPECT_EQ(sent(1).back().head().read(), 1U);
}

TEST_F(GatewayTest, the_counts_in_a_response_to_a_former_member_do_not_replace_those_of_the_index) {
  log_in(1, 7);
  const ConversationId group = ConversationId::group(UserId(8), 1);
  client::Event own_message;
  own_message.set_seq(4);
  gateway.push(now, UserId(7), group, Seq(4), own_message.SerializeAsString(), out);
  client::Acked acked;
  acked.mutable_counts()->set_conversation(group.str());
  acked.mutable_counts()->set_read(2);
  acked.mutable_counts()->set_messages_read(2);
  gateway.acked(now, SessionId(1), 5, acked, out);
  gateway.head_moved(now, UserId(7), group, {{4, 2, {3, 2, 0, 0}}, Version(10), {}}, true, out);
  now.mono = now.mono + seconds(2);
  gateway.tick(now, out);
  EXPECT_EQ(sent(1).back().head().messages(), 3U);
}

TEST_F(GatewayTest, a_gate_that_opened_while_a_device_was_away_is_told_though_its_row_moves_between_two_pages) {
  log_in(1, 7);
  const ConversationId both = ConversationId::direct(UserId(7), UserId(8));
  client::ClientFrame ask;
  ask.set_request_id(9);
  ask.mutable_sync();
  frame(1, ask);
  client::ServerFrame page;
  page.mutable_sync()->set_next_below(50);
  gateway.answer(now, SessionId(1), 9, page, out);
  client::Event event;
  event.set_seq(3);
  gateway.push(now, UserId(7), both, Seq(3), event.SerializeAsString(), out);
  gateway.head_moved(now, UserId(7), both, {{3, 0, {}}, Version(60), {0, client::OPEN, false, false}, false}, true,
                     out);
  ASSERT_TRUE(sent(1).back().has_head());
  EXPECT_TRUE(sent(1).back().head().has_gate());
}

// Seed 124: an event moved a row of the index between two pages of a sync. It was on neither, and what was read there
// was told to nobody.
TEST_F(GatewayTest, a_row_that_moves_between_two_pages_is_told_as_a_whole_and_one_that_was_told_by_its_event) {
  log_in(1, 7);
  const ConversationId both = ConversationId::direct(UserId(7), UserId(8));
  const auto answer_page = [&](std::uint64_t next_below) {
    client::ClientFrame ask;
    ask.set_request_id(9);
    ask.mutable_sync();
    frame(1, ask);
    client::ServerFrame page;
    page.mutable_sync()->set_next_below(next_below);
    gateway.answer(now, SessionId(1), 9, page, out);
  };
  const auto moved = [&](std::uint64_t head, std::uint64_t read) {
    client::Event event;
    event.set_seq(head);
    gateway.push(now, UserId(7), both, Seq(head), event.SerializeAsString(), out);
    gateway.head_moved(now, UserId(7), both, {{head, read, {}}, Version(head), {}, false}, true, out);
    now.mono = now.mono + seconds(2);
    gateway.tick(now, out);
  };
  answer_page(50);
  moved(3, 2);
  ASSERT_TRUE(sent(1).back().has_head());
  EXPECT_EQ(sent(1).back().head().read(), 2U);
  answer_page(0);
  moved(4, 3);
  EXPECT_TRUE(sent(1).back().has_push());
}

// Seed 72 of several nodes: a leader died while it was telling what a session lacked, and the next one began above it.
TEST_F(GatewayTest, a_version_counts_as_told_only_once_nothing_below_it_is_to_come) {
  log_in(1, 7);
  const ShardId shard = shard_of(UserId(7), ShardCount{4});
  const ConversationId both = ConversationId::direct(UserId(7), UserId(8));
  gateway.head_moved(now, UserId(7), both, {{9, 0, {}}, Version(20), {}}, false, out);
  ASSERT_EQ(gateway.of_shard(shard).size(), 1U);
  EXPECT_LT(gateway.of_shard(shard)[0].version, Version(20));
  gateway.caught_up(shard);
  EXPECT_EQ(gateway.of_shard(shard)[0].version, Version(20));
  gateway.head_moved(now, UserId(7), both, {{10, 0, {}}, Version(21), {}}, true, out);
  EXPECT_EQ(gateway.of_shard(shard)[0].version, Version(21));
}

// Seed 18 of several nodes: a list of sessions left while a Hello's answer was on its way, and what had changed between
// that answer's reads and the list was told to nobody.
TEST_F(GatewayTest, a_session_registered_before_its_answer_is_registered_again_from_the_answers_version) {
  open(1);
  hello(1, 7, 1);
  ASSERT_TRUE(gateway.register_session(now, SessionId(1), out));
  const ShardId shard = shard_of(UserId(7), ShardCount{4});
  ASSERT_EQ(gateway.of_shard(shard).size(), 1U);
  const ConversationId both = ConversationId::direct(UserId(7), UserId(8));
  gateway.head_moved(now, UserId(7), both, {{9, 0, {}}, Version(20), {}}, true, out);
  gateway.caught_up(shard);
  client::ServerFrame greeting;
  greeting.mutable_hello()->mutable_sync()->set_top_version(12);
  const auto again = gateway.greet(now, SessionId(1), 1, greeting, out);
  ASSERT_TRUE(again);
  EXPECT_EQ(again->session, SessionId(1));
  EXPECT_EQ(again->version, Version(12));
  gateway.caught_up(shard);
  EXPECT_EQ(gateway.of_shard(shard)[0].version, Version(20));
}

TEST_F(GatewayTest, a_session_whose_answer_came_first_is_not_registered_again) {
  open(1);
  hello(1, 7, 1);
  ASSERT_TRUE(gateway.register_session(now, SessionId(1), out));
  client::ServerFrame greeting;
  greeting.mutable_hello();
  EXPECT_FALSE(gateway.greet(now, SessionId(1), 1, greeting, out));
}

TEST_F(GatewayTest, what_is_kept_for_a_session_is_counted_until_it_is_told_or_ends) {
  open(1);
  hello(1, 7, 1);
  open(2);
  hello(2, 7, 1, 2);
  ASSERT_TRUE(gateway.register_session(now, SessionId(1), out));
  ASSERT_TRUE(gateway.register_session(now, SessionId(2), out));
  const std::uint64_t before = gateway.memory_bytes();
  const ConversationId chat = ConversationId::direct(UserId(7), UserId(8));
  for (const std::uint64_t seq : {1U, 2U}) gateway.push(now, UserId(7), chat, Seq(seq), "event", out);
  const std::uint64_t kept = gateway.memory_bytes();
  EXPECT_GT(kept, before);
  client::ServerFrame greeting;
  greeting.mutable_hello();
  (void)gateway.greet(now, SessionId(1), 1, greeting, out);
  const std::uint64_t told = gateway.memory_bytes();
  EXPECT_EQ(kept - told, told - before) << "each session kept one head";
  gateway.closed(SessionId(2));
  gateway.closed(SessionId(1));
  open(3);
  hello(3, 7, 1);
  open(4);
  hello(4, 7, 1, 2);
  EXPECT_EQ(gateway.memory_bytes(), before);
}

TEST_F(GatewayTest, a_session_that_missed_too_many_conversations_is_sent_away) {
  open(1);
  hello(1, 7, 1);
  ASSERT_TRUE(gateway.register_session(now, SessionId(1), out));
  for (std::uint64_t i = 0; i <= Session::missed_max; ++i) {
    gateway.push(now, UserId(7), ConversationId::direct(UserId(7), UserId(100 + i)), Seq(1), "event", out);
  }
  EXPECT_TRUE(was_closed(1));
  EXPECT_EQ(gateway.sessions(), 0U);
}

}  // namespace
}  // namespace chasqui::gateway
