// Decides which messages match a client.Search.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/ids.h"
#include "core/store.h"
#include "proto/client.pb.h"

namespace chasqui::shard {

// Returns INVALID_ARGUMENT if the request exceeds a limit. The error never repeats a term, because errors are logged.
[[nodiscard]] absl::Status check_search(const client::Search& search);

// It is immutable, so a worker thread can apply it as a filter while the node uses it.
class MessageQuery final : public RowFilter {
 public:
  MessageQuery(client::Search search, UserId reader);

  // Empties the rows of events, newest first, that cannot match for the reader. It keeps every edited message, whose
  // text is in another row, and the first event that ends the search.
  void apply(std::vector<Row>& rows) const override;

  // These take events as the reader sees them.
  // Whether the event is older than `since_ms`, so that the search need not go further back.
  [[nodiscard]] bool ends_at(const client::Event& event) const;
  // Whether the event is of the wanted kind, with the right sender and time.
  [[nodiscard]] bool admits(const client::Event& event) const;
  // Whether the content of an admitted message matches. `edit` is its last edit, or nullptr.
  [[nodiscard]] bool matches(const client::Event& message, const client::Event* edit) const;

 private:
  [[nodiscard]] bool has_wanted_kind(const client::Payload& current) const;
  [[nodiscard]] bool has_terms(const client::Payload& current) const;

  client::Search search_;  // with folded terms
  UserId reader_;
};

}  // namespace chasqui::shard
