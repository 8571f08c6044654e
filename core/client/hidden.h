// "Delete for me": what this user has hidden from themselves, in each conversation, on any device.
//
// What is hidden here is hidden at once, kept in the journal, and said to the server until it has confirmed it. What
// was hidden on another device is learnt by a count in the index that only grows: whoever knows a lower one asks. Both
// are merged as sets, so they may be said, lost and repeated in any order.
//
// The same count covers the chat's settings. A change to them names the count that it expects, and is sent again
// after a conflict.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/base/seq_ranges.h"
#include "core/client/chat_state.h"
#include "core/client/client.h"
#include "core/client/journal.h"
#include "core/client/requests.h"
#include "proto/client.pb.h"

namespace chasqui::client {

class Hidden {
 public:
  explicit Hidden(Journal& journal) : journal_(journal) {}

  // ResourceExhausted: hidden_ranges_max stretches are hidden there.
  absl::Status hide(const ConversationId& conversation, std::uint64_t first, std::uint64_t last);
  [[nodiscard]] bool is_hidden(const ConversationId& conversation, Seq seq) const;
  [[nodiscard]] bool is_confirmed(const ConversationId& conversation, Seq seq) const;
  [[nodiscard]] SeqRanges all(const ConversationId& conversation) const;

  absl::Status change(const ConversationId& conversation, const ChangeChat& change);
  [[nodiscard]] ChatSettings settings(const ConversationId& conversation) const;
  // Moves the reports of changed settings to `out`. Call it after every function that can change them.
  void take_changes(std::vector<ChatChanged>& out);

  // The index says how often something was hidden there.
  void note(const ConversationId& conversation, std::uint64_t hides);
  void on_history_restored();                                 // a restored server may have lost some: all is said again
  void rewind(const ConversationId& conversation, Seq last);  // a restored server lacks the events above `last`

  // One request at a time; then on_answer(), on_error() or on_connection_lost() follows.
  struct Request {
    ConversationId conversation;
    std::optional<HideEvents> hide;
    std::optional<ChangeChat> change = {};  // with neither, the request is AskHidden
  };
  [[nodiscard]] std::optional<Request> next_request(MonoTime now);
  // False: malformed. `is_news`: something more is hidden now.
  [[nodiscard]] bool on_answer(const ConversationId& conversation, const HiddenEvents& events, bool& is_news);
  void on_error(const ConversationId& conversation, bool is_final, MonoTime retry_at, absl::Status status = {});
  void on_connection_lost() { is_asking_ = false; }
  // Something was hidden elsewhere that is not known here yet: until then the index is not taken whole.
  [[nodiscard]] bool is_lacking() const { return lacking_ > 0; }
  [[nodiscard]] MonoTime next_deadline() const;

  absl::Status replay(const ConversationId& conversation, const JournalHidden& record);
  void compact(std::vector<JournalRecord>& out) const;
  void check_invariants(const Requests& requests) const;  // invariants.cc

 private:
  struct Lane {
    std::uint64_t hides = 0;  // at which `known` is all that the server knew
    SeqRanges known;
    SeqRanges wanted;         // not confirmed yet
    bool lacks = false;       // the index counts more hides than `hides`
    std::uint64_t noted = 0;  // the highest count that the index told since the last request
    ChatState chat;
    bool has_hide_failed = false;  // other work goes first, because a hide may keep failing

    [[nodiscard]] bool has_work() const { return lacks || !wanted.empty() || chat.has_unconfirmed(); }
  };
  [[nodiscard]] JournalRecord record(const ConversationId& conversation, const Lane& lane) const;

  Journal& journal_;
  std::map<ConversationId, Lane> lanes_;
  void know(Lane& lane, bool lacks);
  void report(const ConversationId& conversation, absl::Status status = {}, bool is_of_hide = false);
  void report_if_changed(const ConversationId& conversation, const ChatSettings& before);
  struct Change {
    absl::Status status;      // the first refusal
    bool is_of_hide = false;  // a hide was refused, and not a change of settings
  };
  std::map<ConversationId, Change> changes_;  // not yet reported
  ConversationId failed_;     // of the last error; the conversations after it go first, so that it cannot block them
  bool is_changing_ = false;  // the last request was a ChangeChat
  bool is_asking_ = false;    // a request is unanswered
  std::size_t lacking_ = 0;   // lanes with `lacks`
  bool may_want_ = true;      // some lane may have something to say or to ask
  MonoTime retry_at_{};       // no request before this, after an error
};

}  // namespace chasqui::client
