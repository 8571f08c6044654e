#include "sim/invariants/i06_refused.h"

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"

namespace chasqui::sim {

void Refused::forget_strangers(std::uint32_t device) {
  for (const std::uint64_t text : in_groups_[device]) refused_.erase(text);
  in_groups_.erase(device);
}

void Refused::keep(const MessageSent& message) {
  sent_[message.device][{message.conversation, message.number}] = message.text;
  waits_at_[xxh3_64(message.text)].insert(message.device);
  had_[message.device].push_back(xxh3_64(message.text));
}

bool Refused::let_go(std::uint32_t device, std::uint64_t text) {
  std::set<std::uint32_t>* devices = waits_at_.find(text);
  if (devices == nullptr) return true;
  devices->erase(device);
  if (!devices->empty()) return false;
  waits_at_.erase(text);
  return true;
}

bool Refused::is_unrecognizable(const RefusalHeard& refusal, const std::string& text) const {
  const Seq* seq = seen_.find(xxh3_64(text));
  if (model_ == nullptr || seq == nullptr || !restored_.contains({refusal.device, xxh3_64(text)})) return false;
  const Model::Event* original = model_->event(refusal.conversation, *seq);
  if (original == nullptr || !model_->may_be_unreadable(*original)) return false;
  return !original->blobs.empty() || text.find('@') != std::string::npos;
}

void Refused::see(Time at, const Fact& fact) {
  if (const auto* sent = fact.get_if<MessageSent>()) {
    keep(*sent);
  } else if (const auto* replaced = fact.get_if<JournalReplaced>()) {
    for (const std::uint64_t text : had_[replaced->device]) (void)let_go(replaced->device, text);
    had_.erase(replaced->device);
    sent_.erase(replaced->device);
    forget_strangers(replaced->device);
    for (const MessageSent& message : replaced->waiting) {
      refused_.erase(xxh3_64(message.text));
      keep(message);
      restored_.emplace(message.device, xxh3_64(message.text));
    }
  } else if (const auto* crashed = fact.get_if<PhoneCrashed>()) {
    forget_strangers(crashed->device);
  } else if (const auto* accepted = fact.get_if<AcceptedHeard>()) {
    const std::string* text = sent_[accepted->device].find({accepted->conversation, accepted->number});
    if (text == nullptr) return;
    (void)let_go(accepted->device, xxh3_64(*text));
    check(!refused_.contains(xxh3_64(*text)), at, [&] {
      return absl::StrCat("device ", accepted->device, ": '", text->substr(0, 40),
                          "' was accepted after it had been refused");
    });
  } else if (const auto* refusal = fact.get_if<RefusalHeard>()) {
    const std::string* text = sent_[refusal->device].find({refusal->conversation, refusal->number});
    if (text == nullptr) return;
    if (refusal->reason.find("may have been sent already") != std::string::npos) {
      (void)let_go(refusal->device, xxh3_64(*text));
      check(model_ == nullptr || model_->floor(refusal->conversation) != Seq(), at, [&] {
        return absl::StrCat("device ", refusal->device, " gave up '", text->substr(0, 40),
                            "' as possibly expired, but its conversation has lost no row");
      });
      return;
    }
    if (!let_go(refusal->device, xxh3_64(*text)) || is_unrecognizable(*refusal, *text)) return;
    refused_.insert(xxh3_64(*text), {});
    const bool by_role = refusal->reason.find("PERMISSION_DENIED") != std::string::npos;
    if (by_role && refusal->conversation.is_group()) in_groups_[refusal->device].push_back(xxh3_64(*text));
    check(!seen_.contains(xxh3_64(*text)), at, [&] {
      return absl::StrCat("'", text->substr(0, 40), "' had been seen when device ", refusal->device,
                          " was told that it is refused: ", refusal->reason);
    });
  } else if (const auto* event = fact.get_if<EventSeen>()) {
    if (event->erased) return;
    const std::uint64_t text = xxh3_64(event->text);
    seen_.insert(text, event->seq);
    check(!refused_.contains(text), at, [&] {
      return absl::StrCat("device ", event->device, " was shown '", event->text.substr(0, 40), "', which was refused");
    });
  }
}

}  // namespace chasqui::sim
