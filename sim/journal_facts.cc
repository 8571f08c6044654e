#include "sim/journal_facts.h"

#include <algorithm>
#include <map>
#include <set>

#include "sim/payload_text.h"

namespace chasqui::sim {

JournalReplaced journal_facts(std::uint32_t device, const std::vector<std::string>& journal) {
  JournalReplaced fact{device, {}, {}};
  std::map<ConversationId, Seq> shown;
  std::map<ConversationId, Seq> taken;
  std::map<ConversationId, std::set<Seq>> kept;
  const auto known = [](const std::string& bytes) { return ConversationId::parse(bytes).value_or(ConversationId()); };
  for (const std::string& bytes : journal) {
    client::JournalRecord record;
    if (!record.ParseFromString(bytes)) continue;
    if (record.has_shown()) {
      Seq& seq = shown[known(record.shown().conversation())];
      seq = std::max(seq, Seq(record.shown().seq()));
    } else if (record.has_position()) {
      shown[known(record.position().conversation())] = Seq(record.position().shown());
      taken[known(record.position().conversation())] = Seq(record.position().taken());
    } else if (client::Event event; record.has_taken() && event.ParseFromString(record.taken().event())) {
      kept[known(record.taken().conversation())].emplace(event.seq());
    } else if (record.has_sent()) {
      const ConversationId conversation = known(record.sent().conversation());
      const OutboxSeq ticket(record.sent().ticket());
      client::Payload payload;
      (void)payload.ParseFromString(record.sent().payload().empty() ? record.sent().unfinished()
                                                                    : record.sent().payload());
      // A record that comes again says another number on the wire, not another message.
      const bool again = std::any_of(fact.waiting.begin(), fact.waiting.end(), [&](const MessageSent& sent) {
        return sent.conversation == conversation && sent.number == ticket;
      });
      if (!again) fact.waiting.push_back({device, conversation, ticket, text_of(payload)});
    } else if (record.has_answered()) {
      const ConversationId conversation = known(record.answered().conversation());
      std::erase_if(fact.waiting, [&](const MessageSent& sent) {
        return sent.conversation == conversation && sent.number.value() == record.answered().ticket();
      });
    }
  }
  // The position has passed all events up to the first that waits to be shown. I78 checks those that were skipped.
  for (const auto& [conversation, last] : taken) {
    Seq& seq = shown[conversation];
    const auto next = kept[conversation].upper_bound(seq);
    seq = std::max(seq, next == kept[conversation].end() ? last : std::min(last, Seq(next->value() - 1)));
  }
  for (const auto& [conversation, seq] : shown) {
    if (seq) fact.shown.emplace_back(conversation, seq);
  }
  return fact;
}

}  // namespace chasqui::sim
