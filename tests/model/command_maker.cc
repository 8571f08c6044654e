#include "tests/model/command_maker.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "tests/model/push_maker.h"
#include "tests/model/record_maker.h"

namespace chasqui::model {
namespace {

constexpr const char* names[people] = {"ana", "beto", "carla", "dora"};

std::string hash_of(const std::string& word) {
  return std::string(view(blake2b_256(word)));
}

// One in 32 is no good secret's hash.
std::string secret(std::uint32_t draw) {
  return draw % 32 == 31 ? "short" : hash_of(absl::StrCat(draw % 14));
}

// Mostly a group or a pair with `user` in it, sometimes others', a group that nobody makes, or no conversation at all.
std::string conversation_bytes(UserId user, std::uint32_t draw) {
  if (draw >= 250) return "nonsense";
  if (draw >= 246) return "\x80" + std::string(15, 'g');
  if (draw >= 236) return ConversationId::direct(person(draw), person(draw / 4)).str();
  if (draw >= 196) return ConversationId::direct(user, person(draw)).str();
  if (draw >= 70) return any_group(draw).str();
  return ConversationId::direct(user, UserId(user == UserId(1) ? 2 : 1)).str();  // so that some are busy
}

std::string any_blob(std::uint32_t draw) {
  return hash_of(absl::StrCat("blob ", draw % 3));
}

std::optional<log::KnownGate> any_stance(const Numbers& draw) {
  if (draw[6] % 8 != 7) return std::nullopt;
  log::KnownGate known;
  known.set_stance(draw[6] / 8 % 3);
  known.set_version(draw[7] % 32);
  return known;
}

}  // namespace

rc::Gen<std::vector<Draw>> any_draws() {
  return rc::gen::scale(
      1.5, rc::gen::container<std::vector<Draw>>(rc::gen::resize(rc::kNominalSize, rc::gen::arbitrary<Draw>())));
}

log::Command CommandMaker::account_command(const Numbers& draw) {
  log::Command command;
  switch (draw[0] % 8) {
    case 0:
    case 1:
    case 2: {
      auto& body = *command.mutable_create_account();
      body.set_handle(draw[2] % 32 == 31 ? "No!" : names[draw[1] % people]);
      // Mostly everyone's own id, sometimes another's or none.
      body.set_user(draw[2] % 16 == 15 ? draw[3] % 6 : 1 + draw[1] % people);
      body.set_credential(absl::StrCat("credential ", draw[3] % 2));
      body.set_device_name(draw[4] % 32 == 31 ? std::string(65, 'n') : "phone");
      body.set_secret_hash(secret(draw[5] % 32 == 31 ? 31 : draw[5] % 2));
      break;
    }
    case 3:
    case 4: {
      auto& body = *command.mutable_add_device();
      body.set_user(draw[1] % 5);
      body.set_device_name(absl::StrCat("laptop ", draw[4] % 2));
      body.set_secret_hash(secret(draw[5]));
      break;
    }
    case 5: {
      auto& body = *command.mutable_remove_device();
      body.set_user(draw[1] % 5);
      body.set_device(draw[2] % 12);
      break;
    }
    case 6: {
      auto& body = *command.mutable_renew_device();
      body.set_user(draw[1] % 5);
      body.set_device(draw[2] % 12);
      body.set_secret_hash(secret(draw[5]));
      break;
    }
    default:
      if (draw[6] % 8 == 1) {
        auto& body = *command.mutable_name_device();
        body.set_user(draw[1] % 5);
        body.set_device(draw[2] % 12);
        body.set_name(draw[4] % 32 == 31 ? std::string(65, 'n') : absl::StrCat("tablet ", draw[4] % 2));
      } else if (draw[6] % 8 == 2) {
        auto& body = *command.mutable_set_credential();
        body.set_user(draw[1] % 5);
        body.set_credential(draw[3] % 32 == 31 ? std::string(257, 'c') : absl::StrCat("credential ", draw[3] % 4));
        body.set_keeps_device(draw[2] % 4);
      } else if (draw[6] % 32 == 3) {
        command.mutable_delete_account()->set_user(draw[1] % 5);
      } else {
        auto& body = *command.mutable_touch_device();
        body.set_user(draw[1] % 5);
        body.set_device(draw[2] % 12);
      }
  }
  return command;
}

log::Command CommandMaker::send(const ConversationId& conversation, UserId user, std::uint32_t device,
                                const Numbers& draw) {
  std::uint64_t& ahead = ahead_[{conversation, user, DeviceId(device)}];
  const std::uint64_t next = shard_.model().taken(conversation, user, DeviceId(device)).value() + 1 + ahead;
  std::uint64_t number = next;
  switch (draw[4] % 16) {
    case 12:
    case 13: number = next - 1; break;                                            // a retry; 0 if there was none
    case 14: number = next - std::min<std::uint64_t>(next, draw[5] % 70); break;  // an old one
    case 15: number = next + draw[5] % 3; break;                                  // perhaps a gap
    default: break;
  }
  const bool has_key = draw[4] % 16 == 10 || draw[4] % 16 == 11;
  if (number == next && !has_key) ++ahead;
  // What is said under a number is always the same, but for one in 8.
  const std::string payload = absl::StrCat(user.value(), "/", device, " #", number, draw[5] % 8 == 7 ? "!" : "");
  log::Command command;
  auto& body = *command.mutable_send();
  body.set_conversation(conversation.str());
  body.set_sender(user.value());
  body.set_device(device);
  body.set_outbox_seq(number);
  body.set_digest(hash_of(payload));
  if (draw[5] % 16 == 14) {
    body.set_refused(draw[3] % 20);  // among them codes that nobody knows
  }
  if (body.refused() == 0) body.set_payload(payload);
  if (has_key) put_send_key(draw, body);
  return command;
}

log::Command CommandMaker::send_to_other(const ConversationId& conversation, UserId user, std::uint32_t device,
                                         const Numbers& draw) {
  log::Command command = send(conversation, user, device, draw);
  say_something(conversation, draw, *command.mutable_send());
  if (const auto stance = any_stance(draw)) *command.mutable_send()->mutable_recipient() = *stance;
  return command;
}

// In half of the cases a change; as long as there is no such group, mostly its creation.
log::Command CommandMaker::send_to_group(const ConversationId& group, UserId user, std::uint32_t device,
                                         const Numbers& draw) {
  const sim::GroupModel* known = shard_.model().group(group);
  const bool is_new = !shard_.model().head(group);
  std::optional<client::GroupChange> change;
  if (is_new && draw[6] % 16 != 15) {
    change = any_creation(draw, creator_of(group));
  } else if (draw[4] / 16 % 2 == 1) {
    change = any_change(draw, creator_of(group));
  }
  UserId by = draw[3] / 32 % 2 == 1 || (is_new && draw[7] % 16 != 15) ? creator_of(group) : user;  // he may do most
  const bool joins = change && change->has_join() && known != nullptr;
  for (std::uint32_t i = 0; joins && known->is_member(by) && i < people; ++i) by = person(draw[1] + i);
  log::Command command = send(group, by, device, draw);
  log::Send& body = *command.mutable_send();
  body.set_known_seq(draw[5] % 8 == 6 ? draw[3] % 8 : shard_.model().head(group).value() + 1);
  if (change) {
    put_change(*change, draw, body);
  } else {
    say_something(group, draw, body);
  }
  return command;
}

// Mostly the last message up to some seq, else whatever stands there, if anything does.
Seq CommandMaker::any_target(const ConversationId& conversation, std::uint32_t draw) const {
  const sim::Model& model = shard_.model();
  const std::uint64_t head = model.head(conversation).value();
  if (draw / 16 % 4 == 3 || head == 0) return Seq(draw % (head + 2));
  Seq seq(1 + draw % (draw / 64 % 2 == 0 ? std::min<std::uint64_t>(head, 3) : head));  // of the first much is said
  const auto is_message = [&] {
    const sim::Model::Event* event = model.event(conversation, seq);
    return event == nullptr || (event->about_kind == client::About::NOTHING && !event->is_change);
  };
  while (!is_message()) seq = Seq(seq.value() - 1);
  return seq;
}

// In half of the sends: about an earlier event, mostly one that is there; a poll, a vote, a timer. In some it names
// people.
void CommandMaker::say_something(const ConversationId& conversation, const Numbers& draw, log::Send& body) const {
  for (std::uint64_t named = 1; named <= people; ++named) {
    if (draw[6] / 4 % 4 == 3 && (draw[7] >> named & 1) == 1) body.add_mentions(named);
  }
  body.set_mentions_everyone(draw[6] / 16 % 4 == 3);
  for (std::uint32_t i = 0; draw[5] / 4 % 4 == 3 && i < 1 + draw[2] % 2; ++i)
    body.add_blobs(any_blob(draw[3] + i * draw[4]));
  if (body.key().by_moderator()) body.clear_blobs();  // the server writes that payload itself
  const std::uint32_t what = draw[1] / 4 % 16;
  if (draw[0] % 2 == 0 || what > 12) return;
  if (what == 9 || what == 10) {
    body.set_poll_options(2 + draw[2] % 3);
    body.set_poll_choices_max(1 + draw[3] % 2);
  } else if (what > 10) {
    body.set_timer_s(draw[2] % 4 * 40);
  } else {
    body.set_about_kind(what == 8 ? what + draw[2] % 3 : what);  // 10: of a kind that is not known
    body.set_about_seq(any_target(conversation, draw[3]).value());
    body.set_votes(draw[4] % 4);
    body.set_vote_highest(draw[5] % 4);
  }
}

// Of a notify, a park or an unpark: few pairs, so that they meet.
template <class Body>
void CommandMaker::add_marks(const Numbers& draw, Body& body) const {
  for (std::uint32_t i = 0; i <= draw[5] % 4; ++i) {
    auto& mark = *body.add_marks();
    mark.set_user((draw[1] + i) % 6);  // 0 and 5 are nobody
    mark.set_conversation(conversation_bytes(person(draw[1] + i + 3), (draw[2] + 7 * i) % 256));
    mark.set_head(draw[3] % 16);
    mark.set_read(draw[4] % 4);
  }
}

// To the last mark: all that an index and a conversation are told beside heads and reads.
void CommandMaker::add_news(const Numbers& draw, log::Notify& body) {
  log::IndexMark& mark = *body.mutable_marks()->rbegin();
  mark.set_opened(draw[6] % 4 == 1);
  mark.set_trusted(draw[6] % 16 == 6);
  mark.set_invited(draw[6] % 4 == 2 ? draw[7] % 16 : 0);
  mark.set_invitation_ended(draw[6] % 8 == 4 ? draw[7] % 16 : 0);
  mark.set_messages(draw[6] % 4 == 3 ? draw[7] % 16 : 0);
  mark.set_messages_read(draw[6] % 4 == 3 ? draw[7] / 16 : 0);
  mark.set_mentions(draw[6] % 8 == 7 ? draw[7] % 4 : 0);
  mark.set_mentions_read(draw[6] % 16 == 7 ? draw[7] / 4 % 4 : 0);
  const auto stance = any_stance(draw);
  if (!stance) return;
  mark.set_stance(stance->stance());
  mark.set_stance_version(stance->version());
  if (draw[5] % 8 > 3) return;
  log::IndexMark& another = *body.add_marks();  // they said it in two entries, of which both are told at once
  another.set_user(mark.user());
  another.set_conversation(mark.conversation());
  another.set_stance(draw[4] % 3);
  another.set_stance_version(draw[3] % 32);
}

log::Command CommandMaker::blob(UserId user, const Numbers& draw) const {
  log::Command command;
  const std::string conversation = conversation_bytes(user, draw[2]);
  const std::string hash = any_blob(draw[3]);
  if (draw[4] % 4 != 3) {
    auto& body = *command.mutable_store_blob();
    body.set_conversation(conversation);
    body.set_hash(draw[4] % 32 == 30 ? "short" : hash);
    body.set_size_bytes(draw[5] % 16);
    body.set_user(user.value());
    return command;
  }
  for (const auto& [named, known] : shard_.model().blobs()) {
    if (draw[5] % 3 == 0) {
      log::MovedBlob& moved = *command.mutable_move_blobs()->add_blobs();
      moved.set_conversation(named.first.str());
      moved.set_hash(named.second);
      moved.set_stored_index(known.stored_index.value() + (draw[5] % 4 == 3 ? 1 : 0));
      continue;
    }
    const std::int64_t ends_ms = shard_.model().names(named.first, named.second).ends_ms;
    log::DueBlob& due = *command.mutable_forget_blobs()->add_blobs();
    due.set_conversation(named.first.str());
    due.set_hash(named.second);
    due.set_expires_ms(ends_ms == 0 || draw[5] % 8 == 7 ? 1 : ends_ms);
  }
  return command;
}

log::Command CommandMaker::expire(UserId user, const Numbers& draw) const {
  log::Command command;
  const std::string bytes = conversation_bytes(user, draw[2]);
  const auto conversation = ConversationId::parse(bytes);
  for (std::uint64_t seq = 1; seq <= 8; ++seq) {
    if ((draw[3] >> (seq - 1) & 1) == 0) continue;
    log::DueEvent& due = *command.mutable_expire()->add_events();
    due.set_conversation(bytes);
    due.set_seq(seq);
    const sim::Model::Event* event = conversation ? shard_.model().event(*conversation, Seq(seq)) : nullptr;
    due.set_expires_ms(event != nullptr && draw[4] % 8 != 7 ? event->expires_ms : draw[5] * 1'000);
  }
  return command;
}

// What a user sets for themselves.
log::Command CommandMaker::setting(UserId user, const Numbers& draw) {
  log::Command command;
  if (draw[6] % 2 == 0) {
    auto& body = *command.mutable_set_gate();
    body.set_user(draw[1] % 5);
    body.set_other(person(draw[2]).value());
    body.set_stance(draw[3] % 16 == 15 ? 3 : draw[3] % 3);
  } else if (draw[6] % 4 == 1) {
    auto& body = *command.mutable_set_privacy();
    body.set_user(draw[1] % 5);
    if (draw[2] % 4 != 3) body.set_presence(draw[3] % 4);
    if (draw[2] / 4 % 4 == 3) body.set_adds(draw[4] % 4);
    if (draw[2] / 16 % 2 == 1) body.set_read_receipts(draw[5] % 2 == 1);
    if (draw[2] / 32 % 4 == 3) body.set_profile(draw[4] / 4 % 4);
  } else if (draw[6] % 8 == 3) {
    auto& body = *command.mutable_set_profile();
    body.set_user(draw[1] % 5);
    if (draw[2] % 4 != 3) body.set_name(std::string(draw[3] == 255 ? 257 : draw[3] % 4, 'n'));
    if (draw[2] / 4 % 4 != 3) body.set_picture(std::string(draw[4] == 255 ? 32'769 : draw[4] % 4, 'p'));
  } else {
    auto& body = *command.mutable_hide();
    body.set_user(draw[1] % 5);
    body.set_conversation(conversation_bytes(user, draw[2]));
    body.set_first_seq(draw[3] % 16);
    body.set_last_seq(draw[3] % 16 + draw[4] % 4 - draw[5] / 64 % 2);
  }
  return command;
}

std::vector<log::Command> CommandMaker::make_people() {
  std::vector<log::Command> commands;
  for (std::uint32_t i = 0; i < people; ++i) commands.push_back(account_command({0, i, 0, 0, 0, 0, 0, 0}));
  const ConversationId group = any_group(0);
  commands.push_back(send(group, creator_of(group), 1, {}));
  log::Send& body = *commands.back().mutable_send();
  put_change(any_creation({0, 0, 0, 0, 0, 0, 0, 12}, creator_of(group)), {}, body);
  commands.emplace_back().mutable_raise_level()->set_level(levels::newest);
  return commands;
}

std::vector<log::Command> CommandMaker::make(const Draw& drawn) {
  Numbers draw;
  std::copy(drawn.begin(), drawn.end(), draw.begin());
  const std::uint32_t what = draw[0];
  const UserId user = person(draw[1]);
  log::Command command;
  if (what < 6) return {blob(user, draw)};
  if (what < 16) return {setting(user, draw)};
  if (what < 24) return {expire(user, draw)};
  if (what >= 192 && what < 204) return {any_push_command(shard_, draw)};
  if (what >= 48 && what < 64) return {any_administration(shard_, draw)};
  if (what < 64) return {with_access_entry(with_login_conditions(account_command(draw), shard_, draw), draw)};
  if (what < 168) {
    const std::string bytes = conversation_bytes(user, draw[2]);
    const auto conversation = ConversationId::parse(bytes);
    const std::uint32_t device = draw[3] % 32 == 31 ? 0 : draw[3] % 4 == 3 ? 2 : 1;
    if (!conversation) {
      command.mutable_send()->set_conversation(bytes);
      return {command};
    }
    if (conversation->is_group()) return {send_to_group(*conversation, user, device, draw)};
    if (what < 164) return {send_to_other(*conversation, user, device, draw)};
    std::vector<log::Command> burst;  // past the window of a device, or past the number of devices that keep one
    const bool of_many_devices = what % 2 == 0;
    for (std::uint32_t i = 0; i < (of_many_devices ? 18U : 70U); ++i) {
      burst.push_back(send(*conversation, user, of_many_devices ? 1 + i : device, {}));
    }
    return burst;
  }
  if (what < 192) {
    auto& body = *command.mutable_mark();
    body.set_conversation(conversation_bytes(user, draw[2]));
    body.set_user(user.value());
    body.set_delivered(draw[3] % 16);
    body.set_read(draw[4] % 2 == 0 ? draw[4] % 16 : 0);
    body.set_history_epoch(draw[5] % 16 == 15 ? 2 : draw[5] % 2);
    body.set_read_is_private(draw[6] % 4 == 3);
  } else if (what < 226) {
    add_marks(draw, *command.mutable_notify());
    add_news(draw, *command.mutable_notify());
  } else if (what < 234) {
    add_marks(draw, *command.mutable_park());
  } else if (what < 240) {
    add_marks(draw, *command.mutable_unpark());
  } else if (what < 252) {
    const std::uint64_t index = shard_.index().value();
    command.mutable_move_cursor()->set_index(draw[1] % 4 == 3 ? index + draw[2] % 4 : index - index * draw[2] / 512);
  } else if (what < 253 && draw[5] % 2 == 0) {
    state::ClusterMap delta;
    delta.set_version(shard_.stores().version + (draw[1] % 4 == 0 ? 0 : 1));
    state::ShardPlace& place = *delta.add_places();
    for (std::uint32_t node = 1; node <= draw[2] % 4; ++node) place.add_replicas()->set_node(node);
    command.mutable_change_map()->set_delta(delta.SerializeAsString());
  } else if (what < 253) {
    for (std::uint32_t i = 0; i < draw[1] % 4; ++i) {
      log::NodeStore& one = *command.mutable_replace_stores()->add_stores();
      one.set_node((draw[2] + i) % 4);
      one.set_store(std::string(draw[3] % 8 == 7 ? 15 : 16, static_cast<char>('a' + draw[4] % 3)));
    }
  } else if (what < 254) {
    command.mutable_raise_level()->set_level(draw[1] % 4);
  } else if (what < 255) {
    command.mutable_check_hash()->set_index(shard_.index().value());
  }
  return {command};  // of what is left: a command without a body
}

}  // namespace chasqui::model
