#include "core/shard/keyed_send.h"

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/shard/access.h"
#include "core/shard/records.h"

namespace chasqui::shard {
namespace {

constexpr std::int64_t request_kept_ms = std::int64_t{25} * 3'600'000;  // a day, and an hour for wrong clocks

std::string explain_rejection(client::Code code, const log::Send& command) {
  const std::string target = absl::StrCat("message ", command.about_seq());
  if (code == client::NOT_FOUND) return target + " was not found in this conversation";
  if (code == client::PERMISSION_DENIED) return target + " is not yours, so you cannot change it";
  const bool is_vote = command.about_kind() == client::About::VOTE;
  if (is_vote && code == client::INVALID_ARGUMENT)
    return "the vote names an option that the poll does not have, or more options than its choices_max";
  if (code != client::FAILED_PRECONDITION) return "this content or change is not valid in this conversation";
  if (command.about_kind() == client::About::EDIT)
    return target + " is erased, older than 15 minutes or has 64 edits: send a new message";
  if (is_vote) return target + " is erased or is not a poll";
  if (command.about_kind() == client::About::UNPIN) return target + " is not pinned";
  if (command.about_kind() == client::About::PIN)
    return absl::StrCat(target, " is erased or already pinned, or the limit of ", bounds::pins_max, " pins is reached");
  if (command.blobs().empty()) return target + " is already erased";
  return "an attachment was not found: upload it to this conversation first";
}

}  // namespace

Effects send_with_key(const ShardView& view, const ConversationId& conversation, const log::Send& command,
                      AppendEvent append) {
  if (view.level() < levels::administration) return Effects::refused(client::UNAVAILABLE, no_administration_yet);
  const bool is_deletion = command.about_kind() == client::About::DELETION && command.change().empty();
  if (command.key().by_moderator() && !is_deletion)
    return Effects::refused(client::INVALID_ARGUMENT, "a moderator can only delete messages");
  std::string key = record_key(view.shard(), Table::Requests, command.key().id());
  if (const auto earlier = find_record(view, key)) {
    const records::Request& result = earlier->request();
    if (result.fingerprint() == command.key().fingerprint())
      return Effects::only(
          Accepted{Seq(result.seq()), LogTime{result.time_ms()}, true, {}, result.recipient_is_suspended()});
    return Effects::only(
        refused_for(client::ErrorDetails::IDEMPOTENCY_KEY_REUSED, client::ALREADY_EXISTS,
                    "this Idempotency-Key was already used for a different request: choose a new key"));
  }
  Effects effects = append(view, conversation, command);
  if (auto* refused = std::get_if<Refused>(&effects.reply)) {
    const bool is_for_devices = !refused->details.empty();  // SEND_REJECTED, whose text is about outbox numbers
    if (is_for_devices) *refused = {refused->code, explain_rejection(refused->code, command), {}};
    refused->next = OutboxSeq();
    return effects;
  }
  records::Record record;
  record.set_expires_ms(view.time().ms + request_kept_ms);
  record.mutable_request()->set_fingerprint(command.key().fingerprint());
  record.mutable_request()->set_seq(std::get<Accepted>(effects.reply).seq.value());
  record.mutable_request()->set_time_ms(view.time().ms);
  if (view.level() >= levels::organizations)
    record.mutable_request()->set_recipient_is_suspended(std::get<Accepted>(effects.reply).recipient_is_suspended);
  effects.put(std::move(key), serialize(record));
  return effects;
}

}  // namespace chasqui::shard
