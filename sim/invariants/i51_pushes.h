// I51. Every due notification reaches the push service, and no forbidden one does.
//
// A message is due on each device that is subscribed when the message commits. It stays due until the service processes
// a push that covers it, or until something happens that permits the server to drop it. The checker never reads the
// server's queues for this. In a plan without faults it also enforces a deadline, although other endpoints are dead.
//
// A reaction is due for the author of its message. A push about a message or a join request of that chat also covers
// it.
//
// A phone app's endpoint belongs to the login that has registered it last. Nothing is due or allowed for the others.
//
// The server decides some time before it sends. A push is therefore forbidden only by a change that was committed
// before the decision can have begun: before the user's index listed the message, or before the node's previous push to
// that device.
#pragma once

#include <optional>

#include "core/base/bounds.h"
#include "sim/invariants/api_invariant.h"

namespace chasqui::sim {

class Pushes : public ApiInvariant {
 public:
  Pushes(const Model& model, const Limits& limits) : ApiInvariant(51, "pushes", model), limits_(limits) {}
  [[nodiscard]] std::string outstanding() const override;

 private:
  struct Moment {
    Time at = 0;
    std::uint64_t erased = 0;  // Model::erased()
  };
  struct Due {
    ConversationId conversation;
    Seq seq;
    Time since = 0;
  };
  struct Sender {  // one node's pushes to one device
    Moment last;
    Time bucket_full_at = 0;
  };
  struct Target {     // a device
    std::string url;  // empty: it is not subscribed
    std::uint64_t generation = 0;
    bool previews = false;
    bool is_prompt = false;          // see PushEndpoint::Kind
    std::optional<Time> changed_at;  // of the fields above; none if the device has never subscribed
    std::optional<Time> active_at;   // of its last report of activity
    bool is_active = false;
    std::tuple<std::uint32_t, SessionId, std::uint64_t> report;  // its node, session and request
    bool was_displaced = false;  // Another login has owned its endpoint since it subscribed.
    std::vector<Due> due;
    std::map<std::uint32_t, Sender> senders;  // by node
  };
  struct Chat {
    std::map<Seq, Moment> indexed;  // when the user's index reached each seq
    Seq read;
    Time read_at = 0;
    Time changed_at = 0;  // of its mute or its hidden events
  };
  struct Subscriber {  // a user who has ever subscribed
    LoggedShard shard;
    Time setting_changed_at = 0;  // of reaction alerts
    std::map<DeviceId, Target> targets;
    std::map<ConversationId, Chat> chats;
    std::map<UserId, Time> gate_changed_at;
    std::optional<Time> active_at;  // of the last report of activity from any device
  };

  // i51_pushes.cc: which notifications are due.
  void committed(const LoggedCommand& command, const EntryCommitted& entry) override;
  void observed(const Fact& fact) override;
  void follow_preferences(const LoggedCommand& command);
  void follow_subscriptions(UserId user);
  void follow_token_owners(const log::Transaction& transaction);
  // When another login took the target's endpoint, if that login or a third one still owns it.
  [[nodiscard]] std::optional<Time> displaced_at(UserId user, DeviceId device, const std::string& url) const;
  void follow_messages(const ConversationId& conversation);
  void follow_index(const LoggedNotice& notice);
  void follow_attention(const FrameTaken& taken);
  void add_due(UserId user, const ConversationId& conversation, Seq seq);
  template <class Predicate>
  void cancel(UserId user, Predicate is_cancelled);
  [[nodiscard]] bool is_still_due(UserId user, const Due& due) const;
  // Whether the user's mute covers the event, by a clock that is as early or as late as a node's can be.
  enum class Clock : std::uint8_t { Earliest, Latest };
  [[nodiscard]] bool is_muted(UserId user, const ConversationId& conversation, Seq seq, Clock clock) const;
  [[nodiscard]] static bool can_notify(const Model::Event& event);
  [[nodiscard]] static std::string target_name(UserId user, DeviceId device);

  // i51_push_checks.cc: what the server sends, responds and stores.
  void responded(const ApiExchange& exchange) override;
  void found_shard(const ShardRowsFound& rows) override;
  void check_push(std::uint32_t node, const PushAttempt& attempt);
  void check_key(UserId user, const std::string& key);
  void check_rate(Sender& sender, const std::string& subject);
  void check_chat(UserId user, const Target& target, const api::SetPushRequest& used,
                  const api::PushMessage::Chat& chat, Moment previous);
  [[nodiscard]] const char* why_forbidden(UserId user, const ConversationId& conversation, Seq seq, Moment decided);
  void cover(UserId user, DeviceId device, const api::PushMessage& message);

  // i51_reactions.cc: the further rules for reactions.
  [[nodiscard]] bool is_reaction(const ConversationId& conversation, Seq seq) const;
  [[nodiscard]] bool wants_reactions(UserId user) const;
  void follow_reaction(const ConversationId& conversation, Seq seq);
  [[nodiscard]] bool is_reaction_still_due(UserId user, const Due& due) const;
  [[nodiscard]] const char* why_reaction_forbidden(UserId user, const ConversationId& conversation, Seq seq,
                                                   Moment decided) const;

  Limits limits_;
  std::map<UserId, Subscriber> subscribers_;
  std::map<ConversationId, Seq> followed_;  // follow_messages() has seen the events up to here
  std::set<std::pair<UserId, ConversationId>> invited_;
  std::set<std::pair<UserId, std::string>> committed_urls_;
  struct TokenOwner {
    UserId user;
    DeviceId device;
    Time since = 0;
  };
  std::map<std::string, TokenOwner> token_owners_;  // by the hash of the token
  std::map<UserId, std::string> public_keys_;
  bool has_clock_frozen_ = false;
};

}  // namespace chasqui::sim
