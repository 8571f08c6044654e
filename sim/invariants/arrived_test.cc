// I32, I33, I34 and I36 to I38 on histories made by hand, that they must accept, and refuse.
#include <gtest/gtest.h>

#include "core/base/digest.h"
#include "proto/state.pb.h"
#include "sim/judge.h"

namespace chasqui::sim::arrived_test {
namespace {

const UserId ana(10), beto(20);
const ConversationId talk = ConversationId::direct(ana, beto);
const DeviceId phone(1);
constexpr std::uint32_t anas = 0;
using History = std::vector<std::pair<Time, Fact>>;

// What judge `number` alone finds in what happened after these commands.
std::size_t found(int number, const std::vector<LoggedCommand>& log, const History& history) {
  Judge judge(second, {number});
  judge.see(0, DeviceJoined{anas, ana, phone});
  judge.see(0, DeviceJoined{1, beto, phone});
  std::uint64_t index = 0;
  for (const LoggedCommand& command : log) {
    ++index;
    judge.see(0, EntryCommitted{0, {{0, ShardId(1)}, RaftIndex(index), {1}, {command}}, 1});
  }
  for (const auto& [at, fact] : history) judge.see(at, fact);
  return judge.finish(history.back().first, Ending::Over).violations.size();
}

LoggedSend send(UserId sender) {
  LoggedSend sent;
  sent.conversation = talk;
  sent.sender = sender;
  sent.device = phone;
  sent.number = OutboxSeq(1);
  sent.digest = "digest";
  return sent;
}

TEST(Arrived, a_sender_sees_that_a_message_was_read) {
  const std::vector<LoggedCommand> log{send(ana), send(beto), LoggedMark{talk, beto, Seq(2), Seq(2)}};
  const auto ticks = [](std::uint64_t delivered, std::uint64_t read) {
    return History{{60 * second, TicksListed{0, anas, ana, talk, beto, Seq(2), Seq(delivered), Seq(read)}}};
  };
  EXPECT_EQ(found(32, log, ticks(2, 2)), 0U);
  EXPECT_EQ(found(32, log, ticks(1, 1)), 0U) << "the last message is not hers";
  EXPECT_GT(found(32, log, ticks(1, 0)), 0U);
  EXPECT_GT(found(32, log, ticks(0, 0)), 0U);
}

TEST(Arrived, a_lost_receipt_must_arrive_within_ten_seconds_of_the_fault) {
  for (const Fact& fault : {Fact(LeadChanged{0, ShardId(1), RaftTerm(2), true}), Fact(PeersLinked{})}) {
    const auto missing_after = [&](Time time) {
      return found(32, {send(ana), send(beto), LoggedMark{talk, beto, Seq(1), Seq(1)}},
                   {{60 * second, fault},
                    {60 * second + time, TicksListed{0, anas, ana, talk, beto, Seq(1), Seq(), Seq(), false}}});
    };
    EXPECT_EQ(missing_after(9 * second), 0U);
    EXPECT_GT(missing_after(10 * second), 0U);
  }
}

TEST(Arrived, a_gate_is_shown_as_the_log_has_it) {
  const auto gate = [](client::Gate shown) {
    return History{{60 * second, GateListed{0, anas, ana, talk, beto, shown}}};
  };
  EXPECT_EQ(found(32, {send(beto)}, gate(client::REQUEST)), 0U);
  EXPECT_GT(found(32, {send(beto)}, gate(client::OPEN)), 0U);
  EXPECT_GT(found(32, {send(beto), LoggedGate{ana, beto, state::BLOCKED}}, gate(client::REQUEST)), 0U);
  EXPECT_EQ(found(32, {send(beto), send(ana)}, gate(client::OPEN)), 0U);
}

TEST(Arrived, presence_is_seen_both_ways) {
  const auto shown = [](bool is_there, bool is_online) {
    return History{{60 * second, PresenceListed{0, anas, ana, beto, is_there, is_online}}};
  };
  EXPECT_EQ(found(32, {send(ana)}, shown(true, true)), 0U);
  EXPECT_GT(found(32, {send(ana)}, shown(true, false)), 0U);
  EXPECT_GT(found(32, {send(ana)}, shown(false, true)), 0U);
}

TEST(Arrived, presence_may_be_old_for_ten_seconds_after_a_cut) {
  const auto wrong_after = [](Time time) {
    return found(32, {send(ana)},
                 {{60 * second, PathChanged{0, 1, true}},
                  {60 * second + time, PresenceListed{0, anas, ana, beto, false, true}}});
  };
  EXPECT_EQ(wrong_after(9 * second), 0U);
  EXPECT_GT(wrong_after(10 * second), 0U);
}

TEST(Arrived, a_sender_far_behind_the_marks_of_a_group_is_told_too) {
  const ConversationId club = ConversationId::group(ana, 1);
  const auto unheard = [&club](std::uint64_t later_messages) {
    std::vector<LoggedCommand> log;
    const auto say = [&](UserId sender, std::uint64_t number) -> LoggedSend& {
      LoggedSend sent = send(sender);
      sent.conversation = club;
      sent.number = OutboxSeq(number);
      return std::get<LoggedSend>(log.emplace_back(sent));
    };
    client::GroupChange create;
    create.mutable_create()->add_members(beto.value());
    say(ana, 1).change = create;
    say(ana, 2);
    for (std::uint64_t number = 1; number <= later_messages; ++number) say(beto, number);
    const Seq head(log.size());
    log.emplace_back(LoggedMark{club, beto, head, head});
    return found(32, log, {{60 * second, TicksListed{0, anas, ana, club, beto, head, Seq(), Seq()}}});
  };
  EXPECT_GT(unheard(255), 0U);
  EXPECT_GT(unheard(256), 0U);
}

TEST(Files, a_copy_that_is_destroyed_counts_for_a_minute) {
  const auto stored_after = [](Time time) {
    const std::string hash(32, 'h');
    const LoggedEntry stored{{0, ShardId(1)}, RaftIndex(2), {1}, {LoggedBlob{talk, hash, 1, ana}}};
    return found(37, {LoggedLevel{3}},
                 {{0, BlobMoved{0, hash, true}}, {0, BlobMoved{0, hash, false}}, {time, EntryCommitted{0, stored, 1}}});
  };
  EXPECT_EQ(stored_after(59 * second), 0U);
  EXPECT_GT(stored_after(60 * second), 0U);
}

TEST(AddedWillingly, who_has_blocked_an_admin_is_not_added_by_them_but_may_ask_to_join) {
  const std::string secret(16, 's');
  client::GroupChange create, link, join, admit, add;
  create.mutable_create();
  link.mutable_create_link()->set_secret_hash(std::string(view(blake2b_256(secret))));
  link.mutable_create_link()->set_asks_approval(true);
  join.mutable_join()->set_secret(secret);
  admit.mutable_answer()->set_user(beto.value());
  admit.mutable_answer()->set_admit(true);
  add.mutable_add()->add_users(beto.value());
  const auto after = [](const std::vector<client::GroupChange>& changes) {
    History history;
    OutboxSeq last_of_ana;
    for (const client::GroupChange& change : changes) {
      LoggedSend sent = send(change.has_join() ? beto : ana);
      sent.conversation = ConversationId::group(ana, 1);
      if (sent.sender == ana) sent.number = last_of_ana = last_of_ana.next();
      sent.digest = change.SerializeAsString();
      sent.change = change;
      const LoggedEntry entry{{0, ShardId(1)}, RaftIndex(history.size() + 2), {1}, {sent}};
      history.emplace_back(60 * second, EntryCommitted{0, entry, 1});
    }
    return found(36, {LoggedGate{beto, ana, state::BLOCKED}}, history);
  };
  EXPECT_GT(after({create, add}), 0U);
  EXPECT_EQ(after({create, link, join, admit, add}), 0U);
}

TEST(Quiescence, only_a_shard_that_is_queried_may_keep_sending_heartbeats) {
  const auto violations = [](ShardId queried) {
    Judge judge(second, {53}, Sight::All, Limits(), 1, ClusterShape{{0, 1, 2}, {{0, 1, 2}}});
    judge.see(second, Settled{});
    for (Time at = second; at < 12 * second; at += 100 * millisecond) {
      judge.see(at, HeartbeatLeft{0, ShardId(1), RaftIndex(5)});
      judge.see(at, ApiQueryLeft{1, queried});
    }
    return judge.finish(12 * second, Ending::Over).violations.size();
  };
  EXPECT_EQ(violations(ShardId(1)), 0U);
  EXPECT_GT(violations(ShardId(2)), 0U);
}

TEST(StopsEnd, a_node_that_stops_has_nobody_left_and_leads_nothing_unless_it_was_hindered) {
  EXPECT_EQ(found(33, {}, {{30 * second, NodeStopped{0, 0, true}}}), 0U);
  EXPECT_GT(found(33, {}, {{30 * second, NodeStopped{0, 2, true}}}), 0U);
  const Fact leads = LeadChanged{0, ShardId(1), RaftTerm(2), true};
  EXPECT_GT(found(33, {}, {{second, leads}, {30 * second, NodeStopped{0, 0, false}}}), 0U);
  EXPECT_EQ(found(33, {}, {{28 * second, leads}, {30 * second, NodeStopped{0, 0, false}}}), 0U);
  EXPECT_EQ(found(33, {}, {{20 * second, NodeHindered{0, 9 * second}}, {30 * second, NodeStopped{0, 2, true}}}), 0U);
}

TEST(StopsEnd, a_transfer_is_required_unless_two_other_nodes_are_impaired) {
  const auto violations = [](Time crash_time, std::uint32_t crashed_node, std::uint64_t sessions) {
    NodeCrashed crash;
    crash.node = crashed_node;
    return found(33, {},
                 {{second, LeadChanged{0, ShardId(1), RaftTerm(2), true}},
                  {2 * second, NodeHindered{1, 60 * second}},
                  {crash_time, crash},
                  {30 * second, NodeStopped{0, sessions, false}}});
  };
  EXPECT_EQ(violations(28 * second, 2, 0), 0U);
  EXPECT_GT(violations(28 * second, 1, 0), 0U);
  EXPECT_GT(violations(20 * second, 2, 0), 0U);
  EXPECT_GT(violations(28 * second, 2, 1), 0U);
}

TEST(StopsEnd, nodes_that_decline_to_lead_excuse_a_transfer_only_beside_an_injected_fault) {
  peer::PeerFrame unfit;
  unfit.mutable_clock()->set_unfit(true);
  const auto violations = [&](const Fact& other) {
    return found(33, {},
                 {{second, LeadChanged{0, ShardId(1), RaftTerm(2), true}},
                  {27 * second, ControlFrameSent{1, 0, &unfit}},
                  {28 * second, other},
                  {30 * second, NodeStopped{0, 0, false}}});
  };
  EXPECT_EQ(violations(DiskFilled{.node = 2, .length = 9 * second}), 0U);
  EXPECT_GT(violations(DiskFilled{.node = 1, .length = 9 * second}), 0U);
  EXPECT_GT(violations(ControlFrameSent{2, 0, &unfit}), 0U);
}

TEST(StopsEnd, a_node_that_stops_refuses_all_only_if_the_plan_makes_it) {
  const auto refusing = [](bool rare_branches, std::uint64_t sessions_left) {
    ClusterShape shape;
    shape.rare_branches = rare_branches;
    Judge judge(second, {33}, Sight::All, Limits(), 1, shape);
    client::ServerFrame refusal;
    refusal.set_request_id(1);
    refusal.mutable_error()->set_code(client::UNAVAILABLE);
    judge.see(28 * second, OperatorStep{0, "stop"});
    for (int i = 0; i < 3; ++i) judge.see(29 * second, FrameLeft{0, SessionId(1), ana, phone, &refusal});
    judge.see(30 * second, NodeStopped{0, sessions_left, true});
    return judge.finish(30 * second, Ending::Over).violations.size();
  };
  EXPECT_GT(refusing(false, 0), 0U);
  EXPECT_EQ(refusing(true, 0), 0U);
  EXPECT_GT(refusing(true, 1), 0U) << "it must end all the same";
}

TEST(Healing, a_device_is_renewed_if_somebody_else_may_have_used_it) {
  client::ClientFrame renewal;
  renewal.mutable_renew_device();
  const Fact renews = FrameTaken{0, SessionId(1), ana, phone, &renewal};
  EXPECT_GT(found(34, {}, {{second, renews}}), 0U);
  EXPECT_EQ(found(34, {}, {{second, JournalReplaced{anas, {}, {}}}, {2 * second, renews}}), 0U);
  EXPECT_EQ(found(34, {}, {{second, DeviceJoined{7, ana, phone}}, {2 * second, renews}}), 0U) << "a copy of it runs";
}

TEST(Healing, what_a_device_has_of_the_index_is_not_told_again) {
  const auto told = [](std::uint64_t version, std::uint32_t epoch) {
    client::ClientFrame hello;
    hello.mutable_hello()->set_history_epoch(1);
    hello.mutable_hello()->set_synced_version(7);
    client::ServerFrame answer;
    answer.mutable_hello()->set_history_epoch(epoch);
    answer.mutable_hello()->mutable_sync()->add_entries()->set_version(version);
    return found(34, {},
                 {{second, FrameTaken{0, SessionId(1), ana, phone, &hello}},
                  {second, FrameLeft{0, SessionId(1), ana, phone, &answer}}});
  };
  EXPECT_EQ(told(8, 1), 0U);
  EXPECT_GT(told(7, 1), 0U);
  EXPECT_EQ(told(7, 2), 0U) << "another history";
}

TEST(Healing, a_state_is_taken_whole_if_the_log_does_not_hold_what_is_missing) {
  const Fact installs = ReplicaInstalls{0, ShardId(1), true};
  EXPECT_GT(found(34, {send(ana)}, {{second, installs}}), 0U);
  EXPECT_EQ(found(34, {send(ana)}, {{second, StateRotted{0, ShardId(1)}}, {2 * second, installs}}), 0U);
}

TEST(Healing, a_shard_changes_its_leader_as_often_as_something_happens) {
  const auto leads = [](std::uint64_t times, std::uint64_t crashes) {
    History history;
    for (; crashes > 0; --crashes) history.emplace_back(second, NodeCrashed{0, {}});
    for (std::uint64_t i = 1; i <= times; ++i) {
      history.emplace_back(2 * second, LeadChanged{0, ShardId(1), RaftTerm(i), true});
    }
    return found(34, {}, history);
  };
  EXPECT_EQ(leads(3, 0), 0U);
  EXPECT_GT(leads(9, 0), 0U);
  EXPECT_EQ(leads(9, 2), 0U);
}

TEST(Healing, a_shard_may_go_home_late_and_nowhere_else) {
  const auto leads = [](std::uint32_t node) {
    ClusterShape shape;
    shape.process_of = {0, 1, 2};
    shape.replicas = {{1, 2, 0}};
    Judge judge(second, {34}, Sight::All, Limits(), 1, shape);
    judge.see(second, LeadChanged{0, ShardId(0), RaftTerm(2), true});
    judge.see(60 * second, LeadChanged{node, ShardId(0), RaftTerm(3), true});
    return judge.finish(61 * second, Ending::Over).violations.size();
  };
  EXPECT_EQ(leads(1), 0U);
  EXPECT_GT(leads(2), 0U);
}

// Paths of no length are connections that break and are made again.
TEST(Healing, a_connection_that_breaks_costs_no_leader) {
  const auto leads = [](Time closed_for) {
    History history;
    for (Time at = 60 * second; at < 100 * second; at += 5 * second) {
      history.emplace_back(at, PathChanged{0, 1, false});
      history.emplace_back(at + closed_for, PathChanged{0, 1, true});
      history.emplace_back(at + second, LeadChanged{0, ShardId(1), RaftTerm(2), true});
    }
    return found(34, {}, history);
  };
  EXPECT_GT(leads(0), 0U);
  EXPECT_EQ(leads(second), 0U);
}

TEST(Healing, a_replica_gets_the_state_that_it_lacks_in_time) {
  const auto takes = [](Time time, const Fact& meanwhile) {
    return found(34, {},
                 {{0, StateRotted{0, ShardId(1)}},
                  {second, ReplicaInstalls{0, ShardId(1), true}},
                  {2 * second, meanwhile},
                  {second + time, ReplicaInstalls{0, ShardId(1), false}}});
  };
  EXPECT_EQ(takes(10 * second, Settled{}), 0U);
  EXPECT_GT(takes(30 * second, Settled{}), 0U);
  EXPECT_EQ(takes(30 * second, NodeHindered{1, 28 * second}), 0U);
}

TEST(Healing, a_state_of_many_parts_may_take_longer) {
  const auto takes_30_s = [](std::uint64_t parts) {
    return found(34, {},
                 {{0, StateRotted{0, ShardId(1)}},
                  {second, ReplicaInstalls{0, ShardId(1), true}},
                  {31 * second, ReplicaInstalls{0, ShardId(1), false, parts}}});
  };
  EXPECT_GT(takes_30_s(100), 0U);
  EXPECT_EQ(takes_30_s(300), 0U);
}

TEST(Healing, leaders_are_told_of_sessions_when_something_happens) {
  const auto told = [](bool breaks) {
    History history;
    for (Time at = 60 * second; at < 120 * second; at += 5 * second) {
      if (breaks) history.emplace_back(at, PathChanged{0, 1, false});
      if (breaks) history.emplace_back(at, PathChanged{0, 1, true});
      history.emplace_back(at + millisecond, SessionsRegistered{0, ShardId(1)});
    }
    return found(34, {}, history);
  };
  EXPECT_GT(told(false), 0U);
  EXPECT_EQ(told(true), 0U);
}

TEST(Healing, states_are_compared_now_and_then) {
  const auto compared = [](std::int64_t gap_ms) {
    History history;
    for (std::uint64_t i = 1; i <= 20; ++i) {
      const auto at_ms = static_cast<std::int64_t>(i) * gap_ms;
      const LoggedEntry entry{{0, ShardId(1)}, RaftIndex(i), {1}, {LoggedCheck{}}};
      history.emplace_back(at_ms * millisecond, EntryCommitted{0, entry, at_ms});
    }
    return found(34, {}, history);
  };
  EXPECT_EQ(compared(10'000), 0U);
  EXPECT_GT(compared(100), 0U);
}

TEST(Guesses, wrong_passwords_are_looked_at_a_few_times_and_let_nobody_in) {
  const auto guessed = [](std::uint64_t times, Time apart, client::Code code) {
    History history;
    for (std::uint64_t i = 1; i <= times; ++i) {
      history.emplace_back(static_cast<Time>(i) * apart, PasswordRefused{0, "ana", 7, code});
    }
    return found(38, {}, history);
  };
  EXPECT_EQ(guessed(5, second, client::UNAUTHENTICATED), 0U);
  EXPECT_GT(guessed(10, second, client::UNAUTHENTICATED), 0U);
  EXPECT_EQ(guessed(10, 60 * second, client::UNAUTHENTICATED), 0U);
  EXPECT_EQ(guessed(10, second, client::RESOURCE_EXHAUSTED), 0U);
  EXPECT_GT(guessed(1, second, client::OK), 0U);
}

TEST(Guesses, only_a_table_full_of_other_logins_resets_the_count) {
  const auto guessed = [](std::uint64_t logins_between) {
    History history;
    for (std::uint64_t i = 1; i <= 10; ++i)
      history.emplace_back(second, PasswordRefused{0, "ana", 7, client::UNAUTHENTICATED, i * logins_between});
    return found(38, {}, history);
  };
  EXPECT_GT(guessed(Limits{}.rate_entries_max / 4), 0U);
  EXPECT_EQ(guessed(Limits{}.rate_entries_max / 2), 0U);
}

TEST(Guesses, whom_the_server_could_not_answer_has_not_guessed) {
  const auto told_to_wait = [](client::Code before) {
    History history;
    for (std::uint64_t call = 1; call <= 6; ++call) {
      const auto at = static_cast<Time>(call) * second;
      const bool is_last = call == 6;
      history.emplace_back(at, LoginAsked{0, CallId(call), "ana", 7});
      history.emplace_back(at, LoginAnswered{0, CallId(call), is_last ? client::RESOURCE_EXHAUSTED : before, is_last});
    }
    return found(38, {}, history);
  };
  EXPECT_EQ(told_to_wait(client::UNAUTHENTICATED), 0U);
  EXPECT_GT(told_to_wait(client::UNAVAILABLE), 0U);
}

}  // namespace
}  // namespace chasqui::sim::arrived_test
