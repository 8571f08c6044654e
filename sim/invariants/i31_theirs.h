// I31. Each part of each frame that leaves a node is for the user whose session it goes to, be they honest or not:
// whose device that is, its secret has shown; what they are told of a conversation, they see or have a part in; what a
// gate, a setting or a role keeps from them is not there. An event says what the log says, whole.
//
// A rule for each kind of frame (i31_theirs.cc) and for an event (told_event.h). A new kind does not compile without
// one.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash_index.h"
#include "sim/invariants/invariant.h"
#include "sim/invariants/lease_bound.h"
#include "sim/invariants/told_event.h"
#include "sim/model/model.h"

namespace chasqui::sim {

class Theirs : public Invariant {
 public:
  // `cluster`: what a setting changes is known to all nodes only once they hear of each other.
  Theirs(const Model& model, bool cluster, const Limits& limits = {})
      : Invariant(31, "only what is theirs"), model_(model), cluster_(cluster), lease_(lease_bound(limits)) {}
  void see(Time at, const Fact& fact) override;
  [[nodiscard]] bool tapped() const override { return true; }

 private:
  using Session = std::pair<std::uint32_t, SessionId>;  // at its node
  struct Asked {  // and how things stood then: an answer may be of any moment since
    client::ClientFrame::BodyCase kind{};
    ConversationId conversation;
    AskedAt at;
    bool was_admin = false;
    bool read_privately = false;
    std::string secret_hash;  // of a Hello
    Seq after;                // of a page of the history
    bool newest = false;      // likewise: what is below `after`
    bool sparse = false;      // likewise
    std::optional<Time> time;
  };
  struct Reader {  // who hears it, and in answer to what
    UserId user;
    DeviceId device;
    Asked asked;
  };

  void taken(const FrameTaken& fact);
  void left(Time at, const FrameLeft& fact);
  // Empty: each part of it is for them. Else what is wrong.
  [[nodiscard]] std::string fault(const Reader& reader, const client::ServerFrame& frame);
  [[nodiscard]] std::string fault(const Reader& reader, const client::Error& error);
  [[nodiscard]] std::string fault(const Reader& reader, const client::SyncPage& page) const;
  [[nodiscard]] std::string fault(const Reader& reader, const client::HistoryPage& page) const;
  [[nodiscard]] std::string fault(const Reader& reader, const client::SearchPage& page) const;
  [[nodiscard]] std::string fault(const Reader& reader, const client::MarksPage& page) const;
  [[nodiscard]] std::string fault(const Reader& reader, const client::GroupDescription& group) const;
  [[nodiscard]] std::string fault(const Reader& reader, const client::HiddenEvents& hidden) const;
  [[nodiscard]] std::string fault(const Reader& reader, const client::ReceiptsOf& receipts) const;
  [[nodiscard]] std::string fault(const Reader& reader, const client::GroupReceipts& receipts) const;
  [[nodiscard]] std::string fault(const Reader& reader, const client::Profile& profile) const;
  [[nodiscard]] std::string fault(const Reader& reader, const client::Presences& presences) const;
  [[nodiscard]] std::string fault(const Reader& reader, const client::Devices& devices) const;
  [[nodiscard]] std::string fault(const Reader& reader, const client::Typing& typing) const;
  [[nodiscard]] std::string fault_of_writing(const Session& session, const client::Typing& typing);

  [[nodiscard]] std::string left_out(const Reader& reader, const client::HistoryPage& page) const;
  [[nodiscard]] std::int64_t read_ms(const ConversationId& conversation, UserId user, Seq seq) const;
  void follow_log_time(const LoggedEntry& entry);
  [[nodiscard]] std::string fault_of_head(const Reader& reader, const std::string& conversation, Seq head) const;
  [[nodiscard]] std::string fault_of_marks(const Reader& reader, const ConversationId& conversation, UserId of,
                                           Seq delivered, Seq read) const;
  [[nodiscard]] std::string fault_of_counts(const Reader& reader, const std::string& conversation,
                                            const client::ReceiptCounts& counts) const;
  [[nodiscard]] bool is_there(const Reader& reader, const ConversationId& conversation, UserId user) const;
  [[nodiscard]] bool may_precede(const Reader& reader, const std::map<UserId, Time>& changes, UserId user) const;
  [[nodiscard]] bool may_see_presence(UserId reader, UserId of) const;
  [[nodiscard]] bool has_written_to(UserId user, UserId other) const;
  [[nodiscard]] bool reads_privately(const Reader& reader) const;

  const Model& model_;
  bool cluster_;
  std::multimap<std::pair<Session, std::uint64_t>, Asked> open_;  // hostile people give one id to several questions
  std::map<Session, bool> proven_;  // whose first Hello has shown the secret of the device that it names, or not
  std::map<client::ClientFrame::BodyCase, std::string> words_;  // that strangers heard first, by what they asked
  Time now_ = 0;
  Time lease_;
  Time lease_may_last_until_ = 0;  // of a deposed leader, after a pause that it cannot notice
  struct Read {
    Seq up_to;
    LogTime at;
    LoggedShard shard;
  };
  std::map<LoggedShard, LogTime> log_times_;
  std::map<std::pair<ConversationId, UserId>, std::vector<Read>> read_;  // in order
  // How often a user has said that they are writing there, and how often a session was told so.
  using Writer = std::pair<UserId, ConversationId>;
  std::map<Writer, std::vector<std::pair<Time, Seq>>> writing_said_;  // when, and the head then
  std::map<std::pair<Session, Writer>, std::uint64_t> writing_told_;
  std::map<UserId, Time> changed_at_;          // when a user changed last whom they let know that they are there
  std::map<UserId, Time> profile_changed_at_;  // likewise, what they show
  std::map<UserId, Time> deleted_at_;
};

}  // namespace chasqui::sim
