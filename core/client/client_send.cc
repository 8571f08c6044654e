// What the application sends: texts, what is about earlier messages, changes of groups.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/client/client_impl.h"
#include "core/client/mentions.h"
#include "core/client/reactions.h"
#include "core/client/utf8.h"
#include "core/wire/calls.h"

namespace chasqui::client {
namespace {

constexpr std::uint64_t known_of_file_bytes = 256;  // once it is there: hash, size, type, measures

FileWanted wanted(FileToBring&& file) {
  return {file.conversation, file.ticket, file.place, std::move(file.reference), std::move(file.attachment)};
}

}  // namespace

absl::StatusOr<OutboxSeq> ClientImpl::send_about(Now now, const ConversationId& conversation, const About& about,
                                                 std::string text_utf8, Outputs& out) {
  if (text_utf8.size() > text_bytes_max) {
    return absl::InvalidArgumentError(absl::StrCat("the message is too long (", text_utf8.size(), " bytes, at most ",
                                                   text_bytes_max, " allowed): split it into shorter messages"));
  }
  if (!is_text(text_utf8)) {
    return absl::InvalidArgumentError("a message must be UTF-8 without NUL: convert it first");
  }
  Payload payload;
  const bool has_content =
      about.kind() == About::NOTHING || about.kind() == About::REPLY || about.kind() == About::EDIT;
  if (!text_utf8.empty() || has_content) payload.set_text(std::move(text_utf8));
  if (about.kind() != About::NOTHING) *payload.mutable_about() = about;
  return send_payload(now, conversation, std::move(payload), out);
}

absl::StatusOr<OutboxSeq> ClientImpl::send_files(Now now, const ConversationId& conversation, Payload payload,
                                                 std::vector<std::string> references, Outputs& out) {
  const auto files = static_cast<std::size_t>(payload.files().attachments_size());
  if (!references.empty() && (references.size() != files || files > bounds::attachments_max)) {
    return absl::InvalidArgumentError(absl::StrCat("a message must have 1 to ", bounds::attachments_max,
                                                   " files, but this one has ", references.size(),
                                                   ": send them in several messages"));
  }
  if (payload.about().kind() == About::REACTION && payload.has_text()) {
    absl::StatusOr<std::string> reaction = to_reaction(payload.text());
    if (!reaction.ok()) return reaction.status();
    payload.set_text(*std::move(reaction));
  }
  return queue(now, conversation, std::move(payload), {.references = std::move(references)}, out);
}

absl::StatusOr<OutboxSeq> ClientImpl::queue(Now now, const ConversationId& conversation, Payload payload, Queueing how,
                                            Outputs& out) {
  std::vector<std::string>& references = how.references;
  payload.set_nonce(random_.bytes(bounds::nonce_bytes));
  const std::vector<PossibleHandles> places = config_.asks_names ? named_in(payload) : std::vector<PossibleHandles>();
  // name() withdraws it if a member has that username.
  if (conversation.is_group() && std::ranges::any_of(places, may_mean_everyone)) payload.set_mentions_everyone(true);
  std::string bytes = payload.SerializeAsString();
  if (!std::ranges::all_of(references, is_text) || (!references.empty() && !Payload().ParseFromString(bytes))) {
    return absl::InvalidArgumentError("file metadata must be UTF-8 without NUL");
  }
  const std::size_t files =
      how.replaces ? static_cast<std::size_t>(payload.files().attachments_size()) : references.size();
  const std::uint64_t to_come = files * known_of_file_bytes;
  if (bytes.size() + to_come > text_bytes_max + bounds::payload_overhead_bytes_max) {
    return absl::InvalidArgumentError(absl::StrCat("the message is too long (", bytes.size(), " bytes, at most ",
                                                   text_bytes_max, " allowed): split it into shorter messages"));
  }
  const bool is_unnamed = !places.empty();
  absl::StatusOr<OutboxSeq> ticket = how.replaces;
  if (how.replaces) {
    outbox_.replace(conversation, how.replaces, std::move(bytes), is_unnamed);
  } else {
    const SendOptions options{.is_offline = !is_connected(),
                              .is_call_event = payload.has_call() || wire::is_call_step(payload.about().kind()),
                              .amends = how.amends,
                              .queued = clock_.at(now)};
    ticket = outbox_.send(conversation, std::move(bytes), inbox_.taken(conversation), is_unnamed, std::move(references),
                          options);
  }
  if (!ticket.ok()) return ticket;
  if (is_unnamed) ask_names(conversation, *ticket, payload, out);
  pump(now, out);
  return ticket;
}

void ClientImpl::ask_names(const ConversationId& conversation, OutboxSeq ticket, const Payload& payload, Outputs& out) {
  out.happenings.emplace_back(NamesAsked{conversation, ticket, named_in(payload)});
}

// What an earlier life has left.
void ClientImpl::ask_all_names(Outputs& out) {
  for (const Outbox::Unnamed& message : outbox_.unnamed()) {
    Payload payload;
    if (payload.ParseFromString(message.payload)) ask_names(message.conversation, message.ticket, payload, out);
  }
}

void ClientImpl::name(Now now, const ConversationId& conversation, OutboxSeq outbox_seq,
                      const std::vector<UserId>& users, Outputs& out, bool everyone_is_member) {
  CHASQUI_ASSERT(users.size() <= bounds::mentions_max, "no more are meant than a server takes");
  outbox_.name(conversation, outbox_seq, users, everyone_is_member);
  pump(now, out);
}

// ----------------------------------------------------------------------------------------------------------- files

void ClientImpl::want_files(MonoTime now, Outputs& out) {
  while (auto file = outbox_.next_file(now)) out.happenings.emplace_back(wanted(*std::move(file)));
}

void ClientImpl::file_brought(Now now, const FileWanted& file, const absl::StatusOr<Attachment>& brought,
                              Outputs& out) {
  if (brought.ok()) {
    outbox_.on_file_brought(file.conversation, file.outbox_seq, file.place, *brought, now.mono);
  } else if (is_retryable(static_cast<Code>(brought.status().code()))) {
    outbox_.on_file_delayed(file.conversation, file.outbox_seq, file.place, now.mono);
  } else if (!outbox_.doubt(file.conversation, {file.outbox_seq, brought.status()})) {
    give_up(file.conversation, file.outbox_seq, brought.status());
  }
  pump(now, out);
}

void ClientImpl::report_doubted_upload(const ConversationId& conversation) {
  if (identity_.is_searching()) return;
  if (auto refusal = outbox_.take_doubted(conversation)) give_up(conversation, refusal->ticket, refusal->why);
}

bool ClientImpl::give_up(Now now, const ConversationId& conversation, OutboxSeq outbox_seq, Outputs& out) {
  const bool was_waiting = give_up(conversation, outbox_seq, absl::CancelledError("sending was cancelled"));
  pump(now, out);
  return was_waiting;
}

bool ClientImpl::give_up(const ConversationId& conversation, OutboxSeq ticket, absl::Status why) {
  if (!outbox_.waits_for_file(conversation, ticket)) return false;
  withdraw(conversation, ticket, std::move(why));
  return true;
}

// Not before that is on disk: after a crash it would be sent all the same.
void ClientImpl::tell_given_up(Outputs& out) {
  while (!given_up_.empty() && journal_.is_safe(given_up_.front().first)) {
    out.happenings.emplace_back(std::move(given_up_.front().second));
    given_up_.pop_front();
  }
}

std::vector<FileWanted> ClientImpl::files_to_bring() const {
  std::vector<FileWanted> all;
  for (FileToBring& file : outbox_.files_to_bring()) all.push_back(wanted(std::move(file)));
  return all;
}

absl::StatusOr<OutboxSeq> ClientImpl::send_change(Now now, const ConversationId& conversation,
                                                  const GroupChange& change, Outputs& out) {
  if (!conversation.is_group())
    return absl::InvalidArgumentError("this conversation is not a group: only a group can be changed");
  Payload payload;
  payload.set_nonce(random_.bytes(bounds::nonce_bytes));
  *payload.mutable_change() = change;
  if (payload.ByteSizeLong() > text_bytes_max) {
    return absl::InvalidArgumentError(absl::StrCat("the group change exceeds the limit of ", text_bytes_max,
                                                   " bytes: split it into smaller changes"));
  }
  absl::StatusOr<OutboxSeq> ticket =
      outbox_.send(conversation, payload.SerializeAsString(), inbox_.taken(conversation));
  if (ticket.ok()) pump(now, out);
  return ticket;
}

ConversationId ClientImpl::draw_group() {
  return ConversationId::group(identity_.credentials().user, random_.next_64());
}

}  // namespace chasqui::client
