// What the user's index says of a conversation beside its head: the user's own gate towards the other (request,
// blocked), and whether it is an invitation. Kept, since the index is told by changes alone.
#pragma once

#include <map>
#include <vector>

#include "core/base/ids.h"
#include "core/client/journal.h"
#include "proto/client.pb.h"

namespace chasqui::client {

class Gates {
 public:
  struct Standing {
    Gate gate = OPEN;
    bool is_invitation = false;
    friend bool operator==(const Standing&, const Standing&) = default;
  };

  explicit Gates(Journal& journal) : journal_(journal) {}

  // True: that is news. A page that was read before a change may come behind what told of it: it has a lower version.
  bool note(const ConversationId& conversation, const Standing& standing, Version version);
  void on_connected() { heard_.clear(); }
  void forget_all() { standings_.clear(); }  // after a restore
  [[nodiscard]] Standing of(const ConversationId& conversation) const;
  [[nodiscard]] std::vector<ConversationId> conversations() const;  // with another standing than usual

  void replay(const ConversationId& conversation, const JournalGate& record);
  void compact(std::vector<JournalRecord>& out) const;
  void check_invariants() const;  // invariants.cc

 private:
  void keep(const ConversationId& conversation, const Standing& standing);

  Journal& journal_;
  std::map<ConversationId, Standing> standings_;  // none that is as usual
  std::map<ConversationId, Version> heard_;       // of the index, on the connection that stands
};

}  // namespace chasqui::client
