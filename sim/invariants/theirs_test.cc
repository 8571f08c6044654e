// I31 on frames made by hand, that it must accept, and refuse.
#include <gtest/gtest.h>

#include <functional>

#include "core/base/digest.h"
#include "proto/state.pb.h"
#include "sim/invariants/i31_theirs.h"

namespace chasqui::sim::theirs_test {
namespace {

const UserId ana(10), beto(20), eva(30);
const DeviceId phone(1);
const ConversationId talk = ConversationId::direct(ana, beto), club = ConversationId::group(ana, 1);
constexpr LoggedShard here{0, ShardId(0)};

std::string hash_of(const std::string& secret) {
  return std::string(view(blake2b_256(secret)));
}

// ana and beto talk; ana's club had beto from seq 1 to 3; eva is a stranger to both.
class Theirs31 : public testing::Test {
 protected:
  Theirs31() {
    for (const auto& [user, name] : {std::pair(ana, "ana"), std::pair(beto, "beto"), std::pair(eva, "eva")}) {
      log({LoggedAccount{LoggedAccount::What::Create, user, {}, name, hash_of(name)}});
    }
    say(ana, talk);
    say(beto, talk);
    client::GroupChange change;
    change.mutable_create()->add_members(beto.value());
    say(ana, club, change);
    say(beto, club);
    change.mutable_remove()->set_user(beto.value());
    say(ana, club, change);
    say(ana, club);
  }

  void log(std::vector<LoggedCommand> commands) {
    const EntryCommitted committed{0, {here, RaftIndex(++index_), {5}, std::move(commands)}, 5};
    ASSERT_TRUE(model_.apply(committed.entry));
    judge_.see(now_, committed);
  }
  void say(UserId user, const ConversationId& conversation, std::optional<client::GroupChange> change = std::nullopt) {
    LoggedSend send;
    send.conversation = conversation;
    send.sender = user;
    send.device = phone;
    send.number = OutboxSeq(++numbers_[{user, conversation}]);
    send.digest = "digest";
    send.known = Seq(1'000);
    send.change = std::move(change);
    log({send});
  }

  // That user's device says Hello with that secret, asks, and is answered so. How many violations are there?
  std::size_t faults(UserId user, const std::string& secret, const std::function<void(client::ClientFrame&)>& ask,
                     const std::function<void(client::ServerFrame&)>& answer) {
    const std::size_t before = judge_.violations().size();
    const SessionId session(++last_session_);
    client::ClientFrame hello;
    hello.set_request_id(1);
    hello.mutable_hello()->set_secret(secret);
    judge_.see(now_, FrameTaken{0, session, user, phone, &hello});
    client::ClientFrame asked;
    asked.set_request_id(2);
    ask(asked);
    judge_.see(now_, FrameTaken{0, session, user, phone, &asked});
    client::ServerFrame told;
    told.set_request_id(asked.body_case() == client::ClientFrame::BODY_NOT_SET ? 0 : 2);
    answer(told);
    judge_.see(now_, FrameLeft{0, session, user, phone, &told});
    return judge_.violations().size() - before;
  }
  std::size_t faults(UserId user, const std::function<void(client::ServerFrame&)>& unasked) {
    return faults(user, model_.accounts().handle(user), [](auto&) {}, unasked);
  }

  static client::Event event_of(const Model& model, const ConversationId& conversation, std::uint64_t seq) {
    const Model::Event& known = *model.event(conversation, Seq(seq));
    client::Event event;
    event.set_seq(seq);
    event.set_sender(known.sender.value());
    event.set_device(1);
    event.set_outbox_seq(known.number.value());
    event.set_time_ms(5);
    event.set_digest(known.digest);
    if (known.change) *event.mutable_change() = *known.change;
    return event;
  }
  std::function<void(client::ServerFrame&)> push(const ConversationId& conversation, std::uint64_t seq) {
    return [this, conversation, seq](client::ServerFrame& frame) {
      frame.mutable_push()->set_conversation(conversation.str());
      *frame.mutable_push()->mutable_event() = event_of(model_, conversation, seq);
    };
  }

  Model model_;
  Theirs judge_{model_, false};
  Time now_ = 100 * second;
  std::uint64_t last_session_ = 0;

 private:
  std::uint64_t index_ = 0;
  std::map<std::pair<UserId, ConversationId>, std::uint64_t> numbers_;
};

TEST_F(Theirs31, an_event_is_for_those_who_were_there) {
  EXPECT_EQ(faults(beto, push(talk, 1)), 0U);
  EXPECT_EQ(faults(beto, push(club, 3)), 0U);
  EXPECT_GT(faults(beto, push(club, 4)), 0U) << "he had gone";
  EXPECT_GT(faults(eva, push(talk, 1)), 0U);
  EXPECT_GT(faults(eva, push(club, 1)), 0U);
}

TEST_F(Theirs31, a_session_shows_its_own_devices_secret) {
  const auto nothing = [](client::ClientFrame&) {};
  EXPECT_EQ(faults(beto, "beto", nothing, push(talk, 1)), 0U);
  EXPECT_GT(faults(beto, "ana", nothing, push(talk, 1)), 0U);
  EXPECT_EQ(faults(beto, "ana", nothing, [](auto& frame) { frame.mutable_error(); }), 0U) << "refused it may be";
}

TEST_F(Theirs31, who_shows_the_secret_of_a_device_that_is_logged_in_is_let_in) {
  const auto turned_away = [&](const std::string& secret) {
    client::ClientFrame hello;
    hello.set_request_id(1);
    hello.mutable_hello()->set_secret(secret);
    client::ServerFrame refusal;
    refusal.set_request_id(1);
    refusal.mutable_error()->set_code(client::UNAUTHENTICATED);
    const std::size_t before = judge_.violations().size();
    const SessionId session(++last_session_);
    judge_.see(now_, FrameTaken{0, session, ana, phone, &hello});
    judge_.see(now_, FrameLeft{0, session, ana, phone, &refusal});
    return judge_.violations().size() - before;
  };
  EXPECT_EQ(turned_away("anna"), 0U);
  EXPECT_EQ(turned_away("ana"), 1U);
  log({LoggedAccount{LoggedAccount::What::RemoveDevice, ana, phone}});
  EXPECT_EQ(turned_away("ana"), 0U);
}

TEST_F(Theirs31, an_event_says_what_the_log_says_whole) {
  const auto with = [&](const std::function<void(client::Event&)>& change) {
    return faults(beto, [&](client::ServerFrame& frame) {
      push(talk, 1)(frame);
      change(*frame.mutable_push()->mutable_event());
    });
  };
  EXPECT_EQ(with([](auto&) {}), 0U);
  EXPECT_GT(with([](auto& event) { event.set_sender(beto.value()); }), 0U);
  EXPECT_GT(with([](auto& event) { event.set_time_ms(6); }), 0U);
  EXPECT_GT(with([](auto& event) { event.set_edits(1); }), 0U);
  EXPECT_GT(with([](auto& event) { event.set_expires_ms(9); }), 0U);
  EXPECT_GT(with([](auto& event) { event.mutable_about()->set_seq(1); }), 0U);
  EXPECT_GT(with([](auto& event) { event.set_erased_by(2); }), 0U);
  EXPECT_GT(with([](auto& event) { event.set_withheld(true); }), 0U);
  EXPECT_GT(with([](auto& event) { event.set_withheld_from_lower(1); }), 0U);
}

TEST_F(Theirs31, a_group_is_described_to_members_and_what_is_for_admins_to_them_alone) {
  const auto described = [&](UserId reader, const std::function<void(client::GroupDescription&)>& more) {
    return faults(
        reader, model_.accounts().handle(reader),
        [](auto& frame) { frame.mutable_describe_group()->set_conversation(club.str()); },
        [&](auto& frame) {
          frame.mutable_group()->set_conversation(club.str());
          const auto add = [&](UserId user, client::GroupRole role) {
            client::GroupMember& member = *frame.mutable_group()->add_members();
            member.set_user(user.value());
            member.set_role(role);
            member.set_joined_seq(model_.group(club)->joined(user).value());
          };
          add(ana, client::OWNER);
          if (model_.group(club)->is_member(beto)) add(beto, client::MEMBER);
          more(*frame.mutable_group());
        });
  };
  const auto no_more = [](client::GroupDescription&) {};
  const auto banned = [](client::GroupDescription& group) { group.add_banned(eva.value()); };
  EXPECT_EQ(described(ana, no_more), 0U);
  EXPECT_EQ(described(ana, banned), 0U);
  EXPECT_GT(described(beto, no_more), 0U);
  EXPECT_GT(described(eva, no_more), 0U);
  client::GroupChange change;
  change.mutable_add()->add_users(beto.value());
  say(ana, club, change);
  EXPECT_EQ(described(beto, no_more), 0U);
  EXPECT_GT(described(beto, banned), 0U);
  EXPECT_GT(described(ana, [](auto& group) { group.add_members()->set_user(eva.value()); }), 0U);
  EXPECT_GT(described(ana, [](auto& group) { group.mutable_members(1)->set_role(client::ADMIN); }), 0U);
  EXPECT_GT(described(ana, [](auto& group) { group.mutable_members(1)->set_joined_seq(1); }), 0U) << "he came back";
  EXPECT_GT(described(ana, [](auto& group) { group.mutable_members()->RemoveLast(); }), 0U);
}

TEST_F(Theirs31, a_page_leaves_nothing_out) {
  const auto page = [&](std::uint64_t after, bool newest, const std::vector<std::uint64_t>& seqs) {
    return faults(
        beto, "beto",
        [&](auto& frame) {
          frame.mutable_history()->set_conversation(talk.str());
          frame.mutable_history()->set_after_seq(after);
          frame.mutable_history()->set_newest(newest);
        },
        [&](auto& frame) {
          frame.mutable_history()->set_conversation(talk.str());
          frame.mutable_history()->set_head(4);
          for (const std::uint64_t seq : seqs) *frame.mutable_history()->add_events() = event_of(model_, talk, seq);
        });
  };
  say(ana, talk);
  say(ana, talk);
  EXPECT_EQ(page(1, false, {2, 3}), 0U) << "it may end early";
  EXPECT_GT(page(1, false, {3, 4}), 0U);
  EXPECT_GT(page(0, false, {1, 2, 4}), 0U);
  EXPECT_EQ(page(4, true, {2, 3}), 0U) << "it may begin late";
  EXPECT_GT(page(4, true, {1, 2}), 0U);
  EXPECT_GT(page(0, true, {2, 3}), 0U);
}

TEST_F(Theirs31, nobody_has_read_a_message_before_they_did) {
  log({LoggedMark{talk, beto, Seq(1), Seq(1)}});  // at 5 ms
  const auto read_at = [&](std::int64_t ms, std::uint64_t seq) {
    return faults(
        ana, "ana", [](auto& frame) { frame.mutable_ask_receipts()->set_conversation(talk.str()); },
        [&](auto& frame) {
          frame.mutable_receipts_of()->set_conversation(talk.str());
          frame.mutable_receipts_of()->set_seq(seq);
          client::MemberReceipt& member = *frame.mutable_receipts_of()->add_members();
          member.set_user(beto.value());
          member.set_delivered(true);
          member.set_read(true);
          member.set_read_ms(ms);
        });
  };
  EXPECT_EQ(read_at(1, 1), 0U);
  EXPECT_EQ(read_at(-999, 1), 1U);
}

TEST_F(Theirs31, strangers_hear_the_same_words) {
  const auto refused = [&](UserId reader, const ConversationId& conversation, const char* words) {
    return faults(
        reader, model_.accounts().handle(reader),
        [&](auto& frame) { frame.mutable_history()->set_conversation(conversation.str()); },
        [&](auto& frame) {
          frame.mutable_error()->set_code(client::PERMISSION_DENIED);
          frame.mutable_error()->set_message(words);
        });
  };
  EXPECT_EQ(refused(eva, ConversationId::group(ana, 7), "no"), 0U);
  EXPECT_EQ(refused(eva, club, "no"), 0U);
  EXPECT_EQ(refused(beto, club, "you have left"), 0U);
  EXPECT_GT(refused(eva, club, "not you"), 0U);
}

TEST_F(Theirs31, marks_and_presence_are_told_as_far_as_somebody_lets_them_be) {
  const auto marks = [](std::uint64_t delivered) {
    return [delivered](client::ServerFrame& frame) {
      frame.mutable_receipt()->set_conversation(talk.str());
      frame.mutable_receipt()->set_user(beto.value());
      frame.mutable_receipt()->set_delivered_seq(delivered);
    };
  };
  log({LoggedMark{talk, beto, Seq(1), Seq()}});
  EXPECT_EQ(faults(ana, marks(1)), 0U);
  EXPECT_GT(faults(ana, marks(2)), 0U);
  EXPECT_GT(faults(eva, marks(1)), 0U);
  const auto there = [](client::ServerFrame& frame) {
    frame.mutable_presences()->add_presences()->set_user(beto.value());
    frame.mutable_presences()->mutable_presences(0)->set_is_online(true);
  };
  EXPECT_EQ(faults(eva, there), 0U);
  const auto gone = [](std::int64_t ms) {
    return [ms](client::ServerFrame& frame) {
      frame.mutable_presences()->add_presences()->set_user(beto.value());
      frame.mutable_presences()->mutable_presences(0)->set_last_seen_ms(ms);
    };
  };
  EXPECT_EQ(faults(eva, gone(120'000)), 0U);
  EXPECT_GT(faults(eva, gone(120'001)), 0U);
  log({LoggedPrivacy{beto, client::CONTACTS, std::nullopt, std::nullopt}});
  EXPECT_EQ(faults(eva, there), 0U) << "it may be on its way";
  now_ += 10 * second;
  EXPECT_GT(faults(eva, there), 0U);
  EXPECT_EQ(faults(ana, there), 0U) << "he has written to her";
  log({LoggedPrivacy{beto, client::NOBODY, std::nullopt, std::nullopt}});
  now_ += 10 * second;
  EXPECT_GT(faults(ana, there), 0U);
}

TEST_F(Theirs31, a_name_and_a_picture_are_for_whom_their_user_lets_see_them) {
  const auto shows = [](const std::string& name, const std::string& picture) {
    return [name, picture](client::ServerFrame& frame) {
      client::Profile& profile = *frame.mutable_profile();
      profile.set_user(beto.value());
      profile.set_handle("beto");
      profile.set_name(name);
      profile.set_picture(picture);
      if (!picture.empty()) profile.set_picture_hash(hash_of(picture));
    };
  };
  const auto nothing = shows("", "");
  log({LoggedProfile{beto, "Beto Quispe", "face"}});
  EXPECT_EQ(faults(eva, nothing), 0U) << "it may be on its way";
  now_ += 10 * second;
  EXPECT_EQ(faults(eva, shows("Beto Quispe", "face")), 0U);
  EXPECT_GT(faults(eva, shows("Beto", "face")), 0U);
  EXPECT_GT(faults(eva, shows("Beto Quispe", "hat")), 0U);
  EXPECT_GT(faults(eva, nothing), 0U) << "it is for everyone";
  log({LoggedPrivacy{beto, std::nullopt, std::nullopt, std::nullopt, client::CONTACTS}});
  now_ += 10 * second;
  EXPECT_GT(faults(eva, shows("Beto Quispe", "face")), 0U);
  EXPECT_EQ(faults(eva, nothing), 0U);
  EXPECT_EQ(faults(ana, shows("Beto Quispe", "face")), 0U) << "he has written to her";
  log({LoggedGate{beto, ana, state::BLOCKED}});
  now_ += 10 * second;
  EXPECT_GT(faults(ana, shows("Beto Quispe", "face")), 0U);
  EXPECT_EQ(faults(beto, shows("Beto Quispe", "face")), 0U);
}

TEST_F(Theirs31, who_writes_is_told_as_often_as_he_said_so) {
  const SessionId session(1'000);
  client::ClientFrame hello;
  hello.set_request_id(1);
  hello.mutable_hello()->set_secret("ana");
  judge_.see(now_, FrameTaken{0, session, ana, phone, &hello});
  client::ClientFrame said;
  said.mutable_typing()->set_conversation(talk.str());
  judge_.see(now_, FrameTaken{0, SessionId(1'001), beto, phone, &said});
  client::ServerFrame told;
  told.mutable_typing()->set_conversation(talk.str());
  told.mutable_typing()->set_user(beto.value());
  const std::size_t before = judge_.violations().size();
  judge_.see(now_, FrameLeft{0, session, ana, phone, &told});
  EXPECT_EQ(judge_.violations().size(), before);
  judge_.see(now_, FrameLeft{0, session, ana, phone, &told});
  EXPECT_EQ(judge_.violations().size(), before + 1);
}

TEST_F(Theirs31, in_a_cluster_typing_may_be_under_way_while_the_writer_is_removed) {
  Theirs of_cluster(model_, true);
  const SessionId session(1'000);
  client::ClientFrame hello;
  hello.set_request_id(1);
  hello.mutable_hello()->set_secret("ana");
  of_cluster.see(now_, FrameTaken{0, session, ana, phone, &hello});
  client::GroupChange change;
  change.mutable_add()->add_users(beto.value());
  say(ana, club, change);
  client::ClientFrame said;
  said.mutable_typing()->set_conversation(club.str());
  for (int i = 0; i < 2; ++i) of_cluster.see(now_, FrameTaken{0, SessionId(1'001), beto, phone, &said});
  change.mutable_remove()->set_user(beto.value());
  say(ana, club, change);
  say(ana, club);
  client::ServerFrame told;
  told.mutable_typing()->set_conversation(club.str());
  told.mutable_typing()->set_user(beto.value());
  of_cluster.see(now_ + 70 * second, FrameLeft{0, session, ana, phone, &told});
  EXPECT_EQ(of_cluster.violations().size(), 0U);
  of_cluster.see(now_ + 71 * second, FrameLeft{0, session, ana, phone, &told});
  EXPECT_EQ(of_cluster.violations().size(), 1U);
}

}  // namespace
}  // namespace chasqui::sim::theirs_test
