// Who this device is, and how it becomes another: a restored backup, or two programs on one journal, have numbers that
// are not theirs (R9). Then the device asks for a new id and starts its numbers anew.
//
//   1. A new secret is drawn and journaled; nothing is sent any more under the old numbers.
//   2. RenewDevice names the secret's hash; a retry gets the same answer. The session ends with it.
//   3. The new id is journaled; the application hears DeviceChanged; the next Hello is under the new id.
//   4. Of each conversation with something unanswered, the history is searched by digest for what the old numbers did
//      store; that is answered. A message that may have expired since is reported as refused. What is left gets the
//      numbers 1, 2, 3, ..., journaled before it is sent.
//
// The answer of step 2 may be lost, and the old id is out at once: then the next device id is tried with the new secret
// (they are counted per user). Refusing it, a server names the right one; an older server does not, and those that can
// follow are tried in turn. Step 4 waits until nothing that was sent
// under the old numbers can still be under way: one request timeout after the last session that left something open.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/base/now.h"
#include "core/base/random.h"
#include "core/client/client.h"
#include "core/client/inbox.h"
#include "core/client/journal.h"
#include "core/client/outbox.h"
#include "core/client/requests.h"
#include "proto/client.pb.h"

namespace chasqui::client {

class Identity {
 public:
  static constexpr std::uint64_t guesses_max = 16;  // device ids tried after a lost answer

  Identity(Journal& journal, Random& random, Outbox& outbox, const Config& config)
      : journal_(journal), random_(random), outbox_(outbox), config_(config) {}

  // After replay: whether these credentials are the journal's device, the one before, or a new login.
  absl::Status adopt(const Credentials& credentials);
  // What the next Hello names.
  [[nodiscard]] DeviceId hello_device() const;
  [[nodiscard]] const std::string& hello_secret() const { return guess_ == 0 ? credentials_.secret : next_secret_; }
  [[nodiscard]] const Credentials& credentials() const { return credentials_; }

  void on_started(MonoTime now);
  void on_sends_lost(MonoTime now);  // they may still be stored: their session ended, or the server does not know
  void begin_renewal(MonoTime now);
  [[nodiscard]] std::optional<RenewDevice> next_request(MonoTime now);
  // The session is over and nothing is in flight. False: no such device id can be.
  [[nodiscard]] bool on_renewed(DeviceId device);
  void on_renew_error(MonoTime retry_at);
  void on_connection_lost();
  // Hello was answered: if it was a guess, that was it.
  void on_greeted();
  // Hello was refused. True: there is another guess to try at the next connection. `named`: whose our secret is.
  [[nodiscard]] bool on_unauthenticated(DeviceId named);
  // Credentials that the owner is to keep from now on, once.
  [[nodiscard]] std::optional<Credentials> on_persisted();
  [[nodiscard]] bool is_unsafe() const { return device_record_ != 0; }
  void on_send_accepted() { renewals_ = 0; }

  // Step 4. What to ask next; the answer's findings are (ticket, place, time).
  struct Found {
    OutboxSeq ticket;
    Seq seq;  // 0: it was refused (Outbox::drop_overtaken), or is untraceable
    LogTime time;
    bool is_untraceable = false;  // See Outbox::drop_untraceable.
  };
  [[nodiscard]] std::optional<Fetch> next_search(MonoTime now);
  [[nodiscard]] absl::StatusOr<std::vector<Found>> on_search_page(const ConversationId& conversation,
                                                                  const HistoryPage& page);
  void on_search_error(const ConversationId& conversation, const Error& error, MonoTime retry_at);
  [[nodiscard]] bool is_searching() const { return searching_.has_value(); }
  [[nodiscard]] MonoTime next_deadline(MonoTime now) const;

  void replay(const JournalDevice& record);
  void replay(const JournalRenewal& record);
  void compact(std::vector<JournalRecord>& out) const;
  void check_invariants(const Requests& requests) const;  // invariants.cc

 private:
  void become(DeviceId device, const std::string& secret);
  std::uint64_t record_device(bool with_secret);
  [[nodiscard]] std::optional<ConversationId> next_to_search() const;
  [[nodiscard]] MonoTime search_due() const;

  Journal& journal_;
  Random& random_;
  Outbox& outbox_;
  const Config& config_;
  Credentials credentials_;
  // What the journal says.
  UserId user_;
  DeviceId device_;
  std::string secret_;                   // empty: the owner's
  std::vector<std::uint32_t> replaced_;  // this journal's earlier device ids, oldest first; at most 64
  std::string next_secret_;              // of the renewal under way; empty: none
  // The renewal under way.
  std::uint64_t intent_record_ = 0;  // must be safe before RenewDevice leaves
  std::uint64_t device_record_ = 0;  // must be safe before the owner hears of it; 0: it has
  bool tell_owner_ = false;          // the journal knew better than the owner
  std::uint64_t guess_ = 0;          // added to the device's id; 0: the old credentials
  bool asked_ = false;               // RenewDevice is unanswered
  MonoTime ask_at_{};                // it is not sent before
  std::uint32_t renewals_ = 0;       // in a row, without anything accepted
  // The search under way.
  std::optional<ConversationId> searching_;
  Seq searched_;                          // up to where
  Seq missed_to_;                         // Retention has deleted events up to here before the search reached them.
  std::optional<WallTime> missed_until_;  // the time of the next event
  bool search_outstanding_ = false;       // a page of searching_ is unanswered
  MonoTime search_at_{};                  // no page is asked for before; only grows
  MonoTime search_retry_at_{};            // after an error
};

}  // namespace chasqui::client
