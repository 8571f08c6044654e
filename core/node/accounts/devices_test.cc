// What a client written from the protocol's page alone relies on: devices that leave, answers that are lost, pages.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "core/base/digest.h"
#include "core/node.h"
#include "core/testing/cluster.h"

namespace chasqui::node_devices_test {
namespace {

using testing::Cluster;
using testing::Login;

client::ClientFrame send(std::uint64_t id, const ConversationId& conversation, const std::string& text) {
  client::Payload payload;
  payload.set_nonce(std::string(16, 'n'));
  payload.set_text(text);
  client::ClientFrame frame;
  frame.set_request_id(id);
  frame.mutable_send()->set_conversation(conversation.str());
  frame.mutable_send()->set_outbox_seq(1);
  frame.mutable_send()->set_payload(payload.SerializeAsString());
  return frame;
}

struct Devices : ::testing::Test {
  Limits limits = [] {
    Limits usual;
    usual.connection_address_burst = 1'000;
    return usual;
  }();
  Cluster world{{4}, limits};
  Login ana = world.provision("ana");
  Login beto = world.provision("beto");
  ConversationId both = ConversationId::direct(ana.user, beto.user);

  client::ServerFrame answer(SessionId session, std::uint64_t id) {
    client::ServerFrame found;
    for (const client::ServerFrame& frame : world.received(session)) {
      if (frame.request_id() == id) found = frame;
    }
    return found;
  }
  std::uint64_t head(const Login& login) {
    const client::ServerFrame hello = answer(world.connect(login), 1);
    return hello.hello().sync().entries_size() == 0 ? 0 : hello.hello().sync().entries(0).head();
  }
  client::ClientFrame renewal(const std::string& secret) const {
    client::ClientFrame renew;
    renew.set_request_id(8);
    renew.mutable_renew_device()->set_secret_hash(std::string(view(blake2b_256(secret))));
    return renew;
  }
  client::Devices ask_devices(SessionId session, std::uint64_t id) {
    client::ClientFrame frame;
    frame.set_request_id(id);
    frame.mutable_ask_devices();
    world.send_frame(session, frame);
    world.run();
    return answer(session, id).devices();
  }
  client::ServerFrame hide(SessionId session, std::uint64_t id, std::uint64_t last) {
    client::ClientFrame frame;
    frame.set_request_id(id);
    frame.mutable_hide()->set_conversation(both.str());
    frame.mutable_hide()->set_first_seq(1);
    frame.mutable_hide()->set_last_seq(last);
    world.send_frame(session, frame);
    world.run_for(seconds(1));
    return answer(session, id);
  }
};

TEST_F(Devices, what_is_said_behind_a_logout_is_not_taken) {
  const SessionId session = world.connect(ana);
  client::ClientMessage message;
  message.add_frames()->set_request_id(7);
  message.mutable_frames(0)->mutable_logout();
  *message.add_frames() = send(8, both, "too late");
  world.send_bytes(session, message.SerializeAsString());
  world.run_for(seconds(1));
  EXPECT_TRUE(answer(session, 7).has_logged_out());
  EXPECT_EQ(answer(session, 8).error().code(), client::UNAVAILABLE);
  EXPECT_EQ(head(beto), 0U);
}

TEST_F(Devices, a_device_that_is_not_let_go_is_served_again) {
  const SessionId session = world.connect(ana);
  client::ClientFrame malformed = renewal("x");
  malformed.mutable_renew_device()->set_secret_hash("short");
  world.send_frame(session, malformed);
  world.run();
  EXPECT_EQ(answer(session, 8).error().code(), client::INVALID_ARGUMENT);
  world.send_frame(session, send(9, both, "still here"));
  world.run();
  EXPECT_TRUE(answer(session, 9).has_accepted());
}

TEST_F(Devices, who_has_lost_the_answer_to_a_renewal_hears_it_from_the_old_id) {
  const std::string secret(32, 's');
  world.send_frame(world.connect(ana), renewal(secret));
  world.run_for(seconds(1));
  (void)world.call(LoginCall{"ana", "laptop", std::string(32, 'l')});
  const client::Error refused = answer(world.connect({ana.user, ana.device, secret, ""}), 1).error();
  EXPECT_EQ(refused.code(), client::UNAUTHENTICATED);
  EXPECT_EQ(refused.device(), ana.device.value() + 1);
  const SessionId renewed = world.connect({ana.user, DeviceId(refused.device()), secret, ""});
  EXPECT_TRUE(answer(renewed, 1).has_hello());
  world.send_frame(renewed, renewal(secret));  // once more: it is that device, and stays
  world.run();
  EXPECT_EQ(answer(renewed, 8).device_renewed().device(), refused.device());
  world.send_frame(renewed, send(9, both, "here"));
  world.run();
  EXPECT_TRUE(answer(renewed, 9).has_accepted());
  EXPECT_EQ(answer(world.connect({ana.user, ana.device, std::string(32, '?'), ""}), 1).error().device(), 0U);
}

TEST_F(Devices, the_answer_to_a_renewal_is_found_behind_other_devices) {
  const std::string secret(32, 'l');
  const HttpAnswer laptop = world.call(LoginCall{"ana", "laptop", std::string(view(blake2b_256(secret)))});
  const std::string renewed(32, 's');
  world.send_frame(world.connect({ana.user, laptop.device, secret, ""}), renewal(renewed));
  world.run_for(seconds(1));
  const client::Error refused = answer(world.connect({ana.user, laptop.device, renewed, ""}), 1).error();
  EXPECT_EQ(refused.device(), laptop.device.value() + 1);
}

TEST_F(Devices, a_lost_one_is_logged_out_by_who_knows_the_password) {
  const SessionId lost = world.connect(ana);
  LoginCall login{"ana", "new phone", std::string(32, 'l')};
  login.ends_device = ana.device;
  EXPECT_EQ(world.call(login, PasswordHashed::Result::Wrong).code, static_cast<std::uint32_t>(client::UNAUTHENTICATED));
  EXPECT_FALSE(world.closed(lost));
  const HttpAnswer in = world.call(login);
  ASSERT_EQ(in.code, 0U) << in.message;
  world.run();
  EXPECT_TRUE(world.closed(lost));
  EXPECT_EQ(answer(world.connect(ana), 1).error().code(), client::UNAUTHENTICATED);
  EXPECT_EQ(world.call(login).device, in.device) << "said again, it is the same one";
}

TEST_F(Devices, a_user_sees_all_of_theirs_and_logs_a_lost_one_out) {
  const SessionId phone = world.connect(ana);
  const HttpAnswer laptop =
      world.call(LoginCall{"ana", "laptop", std::string(view(blake2b_256(std::string(32, 'l'))))});
  const SessionId lost = world.connect({ana.user, laptop.device, std::string(32, 'l'), ""});
  const client::Devices listed = ask_devices(phone, 2);
  ASSERT_EQ(listed.devices_size(), 2);
  EXPECT_EQ(listed.devices(1).device(), laptop.device.value());
  EXPECT_EQ(listed.devices(1).name(), "laptop");
  EXPECT_TRUE(listed.devices(0).is_online() && listed.devices(1).is_online());
  EXPECT_GT(listed.devices(1).last_seen_ms(), 0);
  EXPECT_EQ(ask_devices(world.connect(beto), 2).devices_size(), 1) << "nobody sees another's";

  client::ClientFrame end;
  end.set_request_id(3);
  end.mutable_end_device()->set_device(static_cast<std::uint32_t>(laptop.device.value()));
  world.send_frame(phone, end);
  world.run();
  EXPECT_TRUE(answer(phone, 3).has_device_ended());
  EXPECT_TRUE(world.closed(lost));
  EXPECT_EQ(answer(world.connect({ana.user, laptop.device, std::string(32, 'l'), ""}), 1).error().code(),
            client::UNAUTHENTICATED);
  EXPECT_EQ(ask_devices(phone, 4).devices_size(), 1);

  end.set_request_id(5);
  end.mutable_end_device()->set_device(static_cast<std::uint32_t>(ana.device.value()));
  world.send_frame(phone, end);
  world.run();
  EXPECT_EQ(answer(phone, 5).error().code(), client::INVALID_ARGUMENT) << "by mistake";
  EXPECT_FALSE(world.closed(phone));
}

TEST_F(Devices, one_is_called_what_its_user_calls_it) {
  world.run_for(seconds(10));  // the shards' feature level has risen
  const SessionId phone = world.connect(ana);
  const auto name = [&](std::uint64_t id, std::uint32_t device, const std::string& called) {
    client::ClientFrame frame;
    frame.set_request_id(id);
    frame.mutable_name_device()->set_device(device);
    frame.mutable_name_device()->set_name(called);
    world.send_frame(phone, frame);
    world.run();
    return answer(phone, id);
  };
  const auto own = static_cast<std::uint32_t>(ana.device.value());
  EXPECT_EQ(name(2, own, " Ana's phone ").device_named().name(), "Ana's phone");
  EXPECT_EQ(ask_devices(phone, 3).devices(0).name(), "Ana's phone");
  EXPECT_EQ(name(4, own, "  ").error().code(), client::INVALID_ARGUMENT);
  EXPECT_EQ(name(5, own, std::string(65, 'n')).error().code(), client::INVALID_ARGUMENT);
  EXPECT_EQ(name(6, own + 1, "laptop").error().code(), client::NOT_FOUND);
}

TEST_F(Devices, who_knows_the_password_changes_it_and_may_log_all_others_out) {
  world.run_for(seconds(10));
  const SessionId phone = world.connect(ana);
  (void)world.call(LoginCall{"ana", "laptop", std::string(view(blake2b_256(std::string(32, 'l'))))});
  const SessionId laptop = world.connect({ana.user, DeviceId(2), std::string(32, 'l'), ""});
  EXPECT_EQ(world.call(ChangePasswordCall{"ana"}, PasswordHashed::Result::Wrong).code,
            static_cast<std::uint32_t>(client::UNAUTHENTICATED));
  const HttpAnswer changed = world.call(ChangePasswordCall{"Ana"});
  EXPECT_EQ(changed.code, 0U) << changed.message;
  EXPECT_EQ(changed.user, ana.user);
  world.run();
  EXPECT_FALSE(world.closed(laptop));
  EXPECT_EQ(world.call(ChangePasswordCall{"ana", ana.device}).code, 0U);
  world.run();
  EXPECT_TRUE(world.closed(laptop));
  EXPECT_FALSE(world.closed(phone));
}

TEST_F(Devices, a_deleted_account_is_gone_and_nobody_gets_its_handle) {
  world.run_for(seconds(10));
  const SessionId phone = world.connect(ana);
  EXPECT_EQ(world.call(DeleteAccountCall{"ana"}, PasswordHashed::Result::Wrong).code,
            static_cast<std::uint32_t>(client::UNAUTHENTICATED));
  EXPECT_EQ(world.call(DeleteAccountCall{"ana", true}).code, 0U);
  world.run();
  EXPECT_FALSE(world.closed(phone)) << "a trial";
  EXPECT_EQ(world.call(DeleteAccountCall{"ana"}).code, 0U);
  world.run();
  EXPECT_TRUE(world.closed(phone));
  EXPECT_EQ(answer(world.connect(ana), 1).error().code(), client::UNAUTHENTICATED);
  EXPECT_EQ(world.call(CreateAccountCall{"ana", "phone", std::string(32, 'x')}).code,
            static_cast<std::uint32_t>(client::ALREADY_EXISTS));

  const SessionId other = world.connect(beto);
  client::ClientFrame look;
  look.set_request_id(2);
  look.mutable_lookup()->set_user(ana.user.value());
  world.send_frame(other, look);
  world.send_frame(other, send(3, both, "are you there?"));
  world.run_for(seconds(2));
  EXPECT_EQ(answer(other, 2).error().code(), client::NOT_FOUND);
  EXPECT_EQ(answer(other, 3).error().details().reason(), client::ErrorDetails::ACCOUNT_DELETED);
}

TEST_F(Devices, guesses_that_come_at_once_are_counted_and_right_passwords_are_not) {
  const std::string hash(32, 'g');
  const std::uint64_t burst = Limits{}.login_failure_burst;
  for (std::uint64_t i = 0; i < 2 * burst; ++i) EXPECT_EQ(world.call(LoginCall{"ana", "laptop", hash}).code, 0U);
  const std::size_t before = world.notes().size();
  world.hold_reads = true;  // so that none is answered before the last one is there
  for (std::uint64_t i = 0; i < burst + 2; ++i) {
    world.input(HttpCall{CallId(1'000 + i), Address{}, LoginCall{"ana", "thief", std::string(32, 't')}});
  }
  while (world.release_reads() > 0) continue;
  const auto refused = std::count_if(world.notes().begin() + static_cast<std::ptrdiff_t>(before), world.notes().end(),
                                     [](const Note& note) { return note.kind == NoteKind::LoginRefused; });
  EXPECT_EQ(refused, 2);
}

TEST_F(Devices, a_login_that_nobody_waits_for_any_more_was_no_guess) {
  const std::uint64_t burst = Limits{}.login_failure_burst;
  world.hold_reads = true;  // the server does not come to look at the password
  for (std::uint64_t i = 0; i < 2 * burst; ++i) {
    world.input(HttpCall{CallId(1'000 + i), Address{}, LoginCall{"ana", "laptop", std::string(32, 'l')}});
    world.input(CallAbandoned{CallId(1'000 + i)});
  }
  while (world.release_reads() > 0) continue;
  EXPECT_EQ(std::ranges::count(world.notes(), NoteKind::LoginRefused, &Note::kind), 0);
  EXPECT_EQ(std::ranges::count(world.notes(), NoteKind::DeviceAdded, &Note::kind), 0);
}

TEST_F(Devices, only_what_has_been_said_can_be_hidden) {
  const SessionId session = world.connect(ana);
  EXPECT_EQ(hide(session, 2, 1).error().code(), client::NOT_FOUND);
  world.send_frame(session, send(3, both, "hola"));
  world.run_for(seconds(1));
  EXPECT_EQ(hide(session, 4, std::uint64_t{1} << 40).error().code(), client::NOT_FOUND);
  EXPECT_EQ(hide(session, 5, 1).hidden().ranges_size(), 2);
}

TEST_F(Devices, a_registration_that_is_repeated_must_have_the_same_password) {
  const std::string hash(32, 'h');
  const HttpAnswer first = world.call(CreateAccountCall{"carla", "phone", hash});
  EXPECT_EQ(world.call(CreateAccountCall{"carla", "phone", hash}).user, first.user);
  const HttpAnswer other = world.call(CreateAccountCall{"carla", "phone", hash}, PasswordHashed::Result::Wrong);
  EXPECT_EQ(other.code, static_cast<std::uint32_t>(client::ALREADY_EXISTS));
}

TEST_F(Devices, a_page_of_the_index_has_no_more_entries_than_promised) {
  constexpr std::size_t writers = 450;
  for (std::size_t i = 0; i < writers; ++i) {  // all within the linger of one entry of the log
    const Login writer = world.provision("writer" + std::to_string(i));
    world.send_frame(world.connect(writer), send(2, ConversationId::direct(writer.user, ana.user), "hola"));
  }
  world.run_for(seconds(2));
  const SessionId session = world.connect(ana);
  client::SyncPage page = answer(session, 1).hello().sync();
  std::set<std::string> told;
  for (std::uint64_t id = 10; id < 30; ++id) {
    EXPECT_LE(page.entries_size(), 200);
    for (const client::IndexEntry& entry : page.entries()) told.insert(entry.conversation());
    if (page.next_below() == 0) break;
    client::ClientFrame next;
    next.set_request_id(id);
    next.mutable_sync()->set_below_version(page.next_below());
    world.send_frame(session, next);
    world.run();
    page = answer(session, id).sync();
  }
  EXPECT_EQ(told.size(), writers);
}

}  // namespace
}  // namespace chasqui::node_devices_test
