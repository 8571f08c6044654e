// Edits and withdraws messages that no server has accepted yet.
#include <utility>

#include "core/client/client_impl.h"
#include "core/client/mentions.h"
#include "core/client/utf8.h"
#include "core/wire/message_kinds.h"

namespace chasqui::client {
namespace {

absl::Status check_amendment(const Payload& target, const Payload& change) {
  const bool is_edit = change.about().kind() == About::EDIT;
  if (is_edit ? !is_text(change.text()) : change.about().kind() != About::DELETION)
    return absl::InvalidArgumentError("pass a deletion, or an edit with UTF-8 text");
  if (!wire::is_composed_message(target))
    return absl::FailedPreconditionError("only a message can be edited or withdrawn");
  if (is_edit && !target.has_files() && (!target.has_text() || change.text().empty()))
    return absl::FailedPreconditionError("only a text or a caption can be edited, and a text cannot be empty");
  return absl::OkStatus();
}

void apply_local_edit(const Payload& edit, Payload& target) {
  // Mentions that came from the old text go with it. Those that the application has set stay.
  Payload without_mentions = target;
  without_mentions.clear_mentions();
  without_mentions.clear_mentions_everyone();
  if (!named_in(without_mentions).empty()) target = std::move(without_mentions);
  target.has_files() ? target.mutable_files()->set_caption(edit.text()) : target.set_text(edit.text());
  target.clear_link_preview();
  if (edit.has_link_preview()) *target.mutable_link_preview() = edit.link_preview();
}

}  // namespace

Payload ClientImpl::unsent_payload(const ConversationId& conversation, OutboxSeq ticket) const {
  Payload payload;
  (void)payload.ParseFromString(outbox_.payload(conversation, ticket));
  return payload;
}

bool Client::is_current(const NamesAsked& request) const {
  return named_in(unsent_payload(request.conversation, request.outbox_seq)) == request.handles;
}

absl::StatusOr<OutboxSeq> ClientImpl::amend(Now now, const ConversationId& conversation, OutboxSeq outbox_seq,
                                            const Payload& change, Outputs& out) {
  Payload target = unsent_payload(conversation, outbox_seq);
  if (target.ByteSizeLong() == 0) return absl::NotFoundError("this message is no longer in the outbox");
  if (absl::Status status = check_amendment(target, change); !status.ok()) return status;
  const bool is_edit = change.about().kind() == About::EDIT;
  const bool is_local = outbox_.is_local(conversation, outbox_seq);
  if (is_local && !is_edit) {
    withdraw(conversation, outbox_seq, absl::CancelledError("sending was cancelled"));
    pump(now, out);
    return outbox_seq;
  }
  const OutboxSeq earlier = outbox_.last_amendment(conversation, outbox_seq);
  if (unsent_payload(conversation, earlier).about().kind() == About::DELETION)
    return absl::FailedPreconditionError("this message is already being deleted");
  if (is_local && !earlier) {
    apply_local_edit(change, target);
    return queue(now, conversation, std::move(target), {.replaces = outbox_seq}, out);
  }
  Payload amendment = change;
  if (is_edit && target.has_files()) {  // An edit repeats the attachments.
    target.mutable_files()->set_caption(change.text());
    *amendment.mutable_files() = target.files();
  }
  return queue(now, conversation, std::move(amendment), {.amends = outbox_seq}, out);
}

void ClientImpl::withdraw(const ConversationId& conversation, OutboxSeq ticket, absl::Status why) {
  outbox_.withdraw(conversation, ticket);
  given_up_.emplace_back(journal_.last(), SendRefused{conversation, ticket, std::move(why)});
}

// The refusal of a message also ends its amendments. A deletion has then reached its goal.
void ClientImpl::withdraw_orphans() {
  for (const auto& [conversation, ticket] : outbox_.take_orphans()) {
    if (!outbox_.is_local(conversation, ticket)) continue;  // An earlier run has withdrawn it.
    const bool is_edit = unsent_payload(conversation, ticket).about().kind() == About::EDIT;
    withdraw(conversation, ticket,
             {is_edit ? absl::StatusCode::kFailedPrecondition : absl::StatusCode::kCancelled,
              "the original message was not sent"});
  }
}

}  // namespace chasqui::client
