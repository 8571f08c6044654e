#include "tests/model/push_maker.h"

namespace chasqui::model {
namespace {

class PushMaker {
 public:
  PushMaker(const RightShard& shard, const Numbers& draw) : shard_(shard), draw_(draw) {}

  [[nodiscard]] log::Command make() const {
    log::Command command;
    switch (draw_[0] % 12) {
      case 0:
      case 1: fill(*command.mutable_set_push()); break;
      case 2:
      case 3: fill(*command.mutable_finish_push()); break;
      case 4: fill(*command.mutable_change_chat()); break;
      case 5: draw_[7] % 4 == 0 ? fill(*command.mutable_change_chat()) : fill(*command.mutable_set_setting()); break;
      case 6: draw_[7] % 4 == 3 ? fill(*command.mutable_set_quiet()) : fill_other(command); break;
      case 7:
        if (conversation_.is_group()) {
          fill(*command.mutable_decline());
          break;
        }
        [[fallthrough]];
      default: fill(*command.mutable_notify()->add_marks());
    }
    return command;
  }

 private:
  // Usually one that is logged in.
  [[nodiscard]] std::uint32_t device() const {
    const sim::AccountsModel::Account* account = shard_.model().accounts().find(user_);
    if (account == nullptr || account->logged_in().empty() || draw_[2] >= 240) return 1;
    const std::vector<DeviceId> devices = account->logged_in();
    return static_cast<std::uint32_t>(devices[draw_[2] / 3 % devices.size()].value());
  }

  void fill(log::SetPush& body) const {
    body.set_user(user_.value());
    body.set_device(device());
    if (draw_[3] % 8 == 7) return;
    body.mutable_subscription()->set_endpoint(draw_[4] % 4 == 3 ? "https://push.example/2" : "https://push.example/1");
    body.mutable_subscription()->set_auth(draw_[5] % 8 == 7 ? "another secret" : "secret");
    body.mutable_subscription()->set_previews(draw_[6] % 2 == 0);
  }

  void fill(log::FinishPush& body) const {
    body.set_user(user_.value());
    body.set_device(device());
    const state::PushSubscription* push = shard_.model().accounts().subscription(user_, DeviceId(device()));
    body.set_generation(push == nullptr || draw_[3] % 4 == 3 ? 1 : push->generation());
    body.set_outcome(static_cast<log::FinishPush::Outcome>(draw_[4] < 128 ? draw_[4] % 4 : draw_[4] % 4 | 1));
    body.set_error("timeout");
    body.set_retry_after_ms(draw_[5] % 4 * 1'000);
    if (draw_[6] % 4 == 3) return;
    log::FinishPush::Item& done = *body.add_done();
    done.set_conversation(conversation_.str());
    done.set_version(entry_.changed.value());
    done.set_head(entry_.head.value());
    done.set_notified_seq(draw_[6] % 2 * done.head());
  }

  void fill(log::ChangeChat& body) const {
    client::ChangeChat change;
    change.set_conversation(draw_[2] >= 250 ? "nonsense" : conversation_.str());
    const auto is_present = [&](int field) { return (draw_[3] >> field & 1) == 1; };
    const auto flag = [&](int field) { return (draw_[4] >> field & 1) == 1; };
    if (is_present(0)) change.set_muted_until_ms(draw_[5] >= 250 ? -1 : shard_.time().ms + draw_[5] % 8 * 1'000);
    if (is_present(1)) change.set_allows_mentions(flag(1));
    if (is_present(2)) change.set_is_archived(flag(2));
    if (is_present(3)) change.set_is_pinned(flag(3));
    if (is_present(4)) change.set_is_marked_unread(flag(4));
    if (is_present(5)) change.set_deleted_seq(draw_[5] % 4);
    if (is_present(6)) change.add_star(draw_[6] % 8);
    if (flag(6)) change.add_unstar(draw_[6] / 8 % 8);
    if (is_present(7)) change.set_if_hides(flag(7) ? 1 : entry_.hides);
    body.set_user(user_.value());
    body.set_change(change.SerializeAsString());
  }

  void fill(log::SetQuiet& body) const {
    client::Quiet quiet;
    quiet.set_version(draw_[3] % 4);
    quiet.set_until_ms(draw_[4] >= 250 ? -1 : std::int64_t{1'000} * (draw_[4] % 2));
    if (draw_[5] % 2 == 1) {
      quiet.set_time_zone(draw_[5] >= 240 ? "" : "America/Lima");
      client::QuietPeriod& period = *quiet.add_periods();
      period.set_days(draw_[6] % 130);
      period.set_end_minute(draw_[6] * 6);
    }
    body.set_user(user_.value());
    body.set_quiet(quiet.SerializeAsString());
  }

  void fill(log::SetSetting& body) const {
    body.set_user(user_.value());
    body.set_name(draw_[3] >= 250 ? "" : draw_[3] % 4 == 3 ? "a" : "ab");
    body.set_key(std::string(draw_[4] % 3, 'b'));
    body.set_value(std::string(draw_[5] % 5, 'x'));
    if (draw_[6] % 4 != 0)
      body.set_if_version(draw_[6] % 4 == 3 ? 0 : shard_.model().settings().latest(user_).version());
    body.set_entries_max(1 + draw_[2] % 3);
    body.set_bytes_max(7);
  }

  void fill(log::Decline& body) const {
    body.set_user(user_.value());
    body.set_conversation(conversation_.str());
    body.set_seq(entry_.invited.value() + draw_[3] % 4 / 3);
    body.set_sender(draw_[4] % 4);
  }

  void fill(log::IndexMark& mark) const {
    mark.set_user(user_.value());
    mark.set_conversation(conversation_.str());
    mark.set_head(entry_.head.value() + draw_[3] % 3);
    mark.set_messages(entry_.counts.messages + draw_[3] / 3 % 3);
    mark.set_mentions(entry_.counts.mentions + draw_[4] % 3 / 2);
    mark.set_opened(draw_[5] % 8 == 7);
    if (conversation_.is_group() && draw_[5] % 8 == 6) mark.set_invited(mark.head() + 1);
    if (conversation_.is_group() && draw_[5] % 8 == 5) mark.set_join_request(1 + draw_[4] % 16);
    if (draw_[6] % 4 != 3) return;
    mark.set_read(entry_.head.value());
    mark.set_messages_read(entry_.counts.messages);
    mark.set_mentions_read(entry_.counts.mentions);
  }

  void fill_other(log::Command& command) const {
    const std::string secret_hash(32, static_cast<char>('a' + draw_[4] % 26));
    if (draw_[3] % 8 == 0) {
      command.mutable_add_device()->set_user(user_.value());
      command.mutable_add_device()->set_secret_hash(secret_hash);
    } else if (draw_[3] % 8 == 1) {
      command.mutable_renew_device()->set_user(user_.value());
      command.mutable_renew_device()->set_device(device());
      command.mutable_renew_device()->set_secret_hash(secret_hash);
    } else if (draw_[3] % 8 < 5) {
      command.mutable_set_gate()->set_user(user_.value());
      command.mutable_set_gate()->set_other(2);
      command.mutable_set_gate()->set_stance(draw_[4] % 3);
    } else {
      command.mutable_hide()->set_user(user_.value());
      command.mutable_hide()->set_conversation(conversation_.str());
      command.mutable_hide()->set_first_seq(1);
      command.mutable_hide()->set_last_seq(1 + draw_[4] % 6);
    }
  }

  const RightShard& shard_;
  const Numbers& draw_;
  UserId user_{draw_[1] < 224 ? 1 : 1 + draw_[1] % (people + 1)};
  ConversationId conversation_ = draw_[2] % 3 == 0 ? any_group(0) : ConversationId::direct(user_, person(draw_[2] % 3));
  sim::Model::IndexEntry entry_ = shard_.model().index_entry(user_, conversation_);
};

}  // namespace

log::Command any_push_command(const RightShard& shard, const Numbers& draw) {
  return PushMaker(shard, draw).make();
}

}  // namespace chasqui::model
