#include "core/gateway/typed_content.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/bounds.h"
#include "core/base/ids.h"
#include "core/gateway/name_text.h"
#include "core/wire/calls.h"
#include "core/wire/message_kinds.h"
#include "google/protobuf/io/coded_stream.h"
#include "google/protobuf/wire_format_lite.h"

namespace chasqui::gateway {
namespace {

using client::About;
using client::Payload;

absl::Status refused(const std::string& message) {
  return absl::InvalidArgumentError(message);
}

bool is_empty(const Payload& payload) {
  return payload.content_case() == Payload::CONTENT_NOT_SET;
}

absl::Status check_about(const Payload& payload) {
  const About& about = payload.about();
  if (about.kind() <= About::NOTHING || about.seq() == 0) {
    return refused("the about field requires a kind and the seq of an earlier message");
  }
  if (about.kind() > About::CALL_END) return refused("this server does not support this value of about.kind");
  if (about.kind() == About::REPLY || about.kind() == About::EDIT) {
    return is_empty(payload) ? refused("a reply or an edit must have content") : absl::OkStatus();
  }
  if (about.kind() == About::REACTION) {
    if (has_control(payload.text()) || breaks_line(payload.text()))
      return refused("a reaction must be one line without control characters: send longer text as a reply");
    const bool fits = payload.text().size() <= bounds::reaction_bytes_max &&
                      payload.sealed().size() <= bounds::sealed_reaction_bytes_max;
    return fits ? absl::OkStatus()
                : refused(
                      absl::StrCat("a reaction can have at most ", bounds::reaction_bytes_max, " bytes: shorten it"));
  }
  if (about.kind() == About::CALL_END)
    return payload.has_call() ? absl::OkStatus() : refused("the end of a call must have the content `call`");
  return is_empty(payload) ? absl::OkStatus()
                           : refused("a deletion, a pin, a vote or the answer to a call must not have content");
}

absl::Status check_votes(const Payload& payload) {
  if (payload.about().kind() != About::VOTE) return refused("only a vote may set the votes field");
  std::uint32_t least = 0;
  for (const std::uint32_t vote : payload.votes()) {
    if (vote < least || vote >= bounds::poll_options_max) {
      return refused("a vote must list valid option indexes (from 0), each once, in ascending order");
    }
    least = vote + 1;
  }
  return absl::OkStatus();
}

absl::Status check_mentions(const Payload& payload) {
  if (static_cast<std::uint64_t>(payload.mentions_size()) > bounds::mentions_max) {
    return refused(absl::StrCat("a message can mention at most ", bounds::mentions_max,
                                " users, but this one mentions ", payload.mentions_size()));
  }
  std::vector<std::uint64_t> users(payload.mentions().begin(), payload.mentions().end());
  std::sort(users.begin(), users.end());
  const bool are_users = std::all_of(users.begin(), users.end(), [](std::uint64_t id) { return is_valid(UserId(id)); });
  const bool once = std::adjacent_find(users.begin(), users.end()) == users.end();
  return are_users && once ? absl::OkStatus() : refused("mentions must be valid user IDs without duplicates");
}

absl::Status check_location(const client::Location& place) {
  const bool on_earth = place.latitude_e7() >= -900'000'000 && place.latitude_e7() <= 900'000'000 &&
                        place.longitude_e7() >= -1'800'000'000 && place.longitude_e7() <= 1'800'000'000;
  if (!on_earth)
    return refused("a location must have a latitude from -90 to 90 and a longitude from -180 to 180 degrees");
  if (place.name().size() > bounds::place_name_bytes_max) {
    return refused(
        absl::StrCat("a location name can have at most ", bounds::place_name_bytes_max, " bytes: shorten it"));
  }
  return absl::OkStatus();
}

absl::Status check_contact(const client::Contact& card) {
  if (card.name().empty() && card.phone().empty() && card.user() == 0)
    return refused("the contact card is empty: specify a name, a phone number or a user");
  if (card.name().size() > bounds::contact_name_bytes_max || card.phone().size() > bounds::contact_phone_bytes_max) {
    return refused(absl::StrCat("a contact card can have a name of at most ", bounds::contact_name_bytes_max,
                                " bytes and a phone number of at most ", bounds::contact_phone_bytes_max));
  }
  if (card.user() != 0 && !is_valid(UserId(card.user()))) return refused("the contact card has an invalid user ID");
  return absl::OkStatus();
}

absl::Status check_poll(const client::Poll& poll) {
  if (poll.question().empty() || poll.question().size() > bounds::poll_question_bytes_max) {
    return refused(absl::StrCat("a poll question must have 1 to ", bounds::poll_question_bytes_max, " bytes"));
  }
  const auto options = static_cast<std::uint64_t>(poll.options_size());
  if (options < bounds::poll_options_min || options > bounds::poll_options_max) {
    return refused(absl::StrCat("a poll must have ", bounds::poll_options_min, " to ", bounds::poll_options_max,
                                " options, but this one has ", options));
  }
  for (const std::string& option : poll.options()) {
    if (option.empty() || option.size() > bounds::poll_option_bytes_max) {
      return refused(absl::StrCat("a poll option must have 1 to ", bounds::poll_option_bytes_max, " bytes"));
    }
  }
  if (poll.choices_max() > options) return refused("a poll cannot allow more choices than it has options");
  return absl::OkStatus();
}

absl::Status check_timer(const Payload& payload) {
  if (payload.has_about()) return refused("a disappearing-message timer must not refer to another message");
  if (payload.timer().seconds() > bounds::timer_s_max) {
    return refused(absl::StrCat("a disappearing-message timer can be at most ", bounds::timer_s_max, " s"));
  }
  return absl::OkStatus();
}

bool is_name(std::string_view name) {
  return name.size() <= bounds::file_name_bytes_max && name != "." && name != ".." &&
         std::ranges::none_of(name,
                              [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == '/' || c == 0x7f; });
}

absl::Status check_files(const Payload& payload) {
  const client::Files& files = payload.files();
  if (payload.about().kind() > About::EDIT)
    return refused("files can be attached only to a new message, a reply or an edit");
  const auto count = static_cast<std::uint64_t>(files.attachments_size());
  if (count == 0 || count > bounds::attachments_max) {
    return refused(
        absl::StrCat("a message must have 1 to ", bounds::attachments_max, " files, but this one has ", count));
  }
  std::uint64_t preview_bytes = 0;
  for (const client::Attachment& file : files.attachments()) {
    if (file.hash().size() != bounds::digest_bytes || file.size_bytes() == 0) {
      return refused("an attachment requires a 32-byte hash and a non-zero size");
    }
    if (!is_name(file.name()) || file.type().size() > bounds::file_type_bytes_max) {
      return refused(absl::StrCat("a file name must not contain a path and can have at most ",
                                  bounds::file_name_bytes_max, " bytes, and its media type at most ",
                                  bounds::file_type_bytes_max));
    }
    preview_bytes += file.preview().size();
  }
  if (preview_bytes > bounds::preview_bytes_max) {
    return refused(absl::StrCat("the previews of a message can have at most ", bounds::preview_bytes_max,
                                " bytes in total, but these have ", preview_bytes));
  }
  return absl::OkStatus();
}

absl::Status check_sealed_blobs(const Payload& payload) {
  const bool fits = payload.has_sealed() && payload.about().kind() <= About::EDIT &&
                    static_cast<std::uint64_t>(payload.sealed_blobs_size()) <= bounds::attachments_max;
  const bool are_hashes = std::ranges::all_of(
      payload.sealed_blobs(), [](const std::string& hash) { return hash.size() == bounds::digest_bytes; });
  return fits && are_hashes ? absl::OkStatus()
                            : refused("a sealed message can reference at most 10 files, each by its 32-byte hash");
}

absl::Status check_call(const Payload& payload, const log::Send& facts) {
  const auto conversation = ConversationId::parse(facts.conversation());
  if (conversation && (conversation->is_group() || conversation->is_with_oneself()))
    return refused("a call needs a direct conversation with another user");
  if (payload.has_about() && !wire::is_call_step(payload.about().kind()))
    return refused("an invitation to a call must not refer to another message");
  return payload.forwards() == 0 ? absl::OkStatus() : refused("a call cannot be forwarded");
}

absl::Status check_content(const Payload& payload) {
  if (payload.has_files()) return check_files(payload);
  if (payload.has_location()) return check_location(payload.location());
  if (payload.has_contact()) return check_contact(payload.contact());
  if (payload.has_timer()) return check_timer(payload);
  if (!payload.has_poll()) return absl::OkStatus();
  if (!wire::is_message(payload.about())) {
    return refused("a poll can be sent only as a new message or a reply");
  }
  return check_poll(payload.poll());
}

}  // namespace

absl::Status check_typed(const Payload& payload, log::Send& facts) {
  if (payload.has_about()) {
    if (absl::Status status = check_about(payload); !status.ok()) return status;
  }
  if (absl::Status status = check_content(payload); !status.ok()) return status;
  if (payload.has_call() || wire::is_call_step(payload.about().kind())) {
    if (absl::Status status = check_call(payload, facts); !status.ok()) return status;
  }
  if (payload.votes_size() > 0) {
    if (absl::Status status = check_votes(payload); !status.ok()) return status;
  }
  if (payload.mentions_size() > 0) {
    if (absl::Status status = check_mentions(payload); !status.ok()) return status;
  }
  if (payload.has_everyone_role() &&
      (!payload.change().has_set_permissions() || !client::GroupRole_IsValid(payload.everyone_role()))) {
    return refused("everyone_role must be MEMBER, ADMIN or OWNER, and requires a set_permissions change");
  }
  if (payload.sealed_blobs_size() > 0) {
    if (absl::Status status = check_sealed_blobs(payload); !status.ok()) return status;
  }
  if (payload.has_about()) {
    facts.set_about_kind(static_cast<std::uint32_t>(payload.about().kind()));
    facts.set_about_seq(payload.about().seq());
  }
  if (payload.has_poll()) {
    facts.set_poll_options(static_cast<std::uint32_t>(payload.poll().options_size()));
    facts.set_poll_choices_max(std::max<std::uint32_t>(1, payload.poll().choices_max()));
  }
  if (payload.votes_size() > 0) {
    facts.set_votes(static_cast<std::uint32_t>(payload.votes_size()));
    facts.set_vote_highest(*payload.votes().rbegin());
  }
  for (const std::uint64_t user : payload.mentions()) facts.add_mentions(user);
  // Released clients copy this field when they forward a message.
  facts.set_mentions_everyone(payload.mentions_everyone() && payload.forwards() == 0);
  if (payload.has_everyone_role()) facts.set_everyone_role(static_cast<std::uint32_t>(payload.everyone_role()));
  for (const client::Attachment& file : payload.files().attachments()) {
    facts.add_blobs(file.hash());
    if (file.rendition().hash().size() == bounds::digest_bytes) facts.add_optional_blobs(file.rendition().hash());
  }
  for (const std::string& hash : payload.sealed_blobs()) facts.add_blobs(hash);
  if (payload.has_timer()) facts.set_timer_s(payload.timer().seconds());
  if (payload.has_change()) facts.set_change_lasts_ms(payload.lasts_ms());
  return absl::OkStatus();
}

std::uint32_t forwards_in(std::string_view payload) {
  using google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(payload.data()),
                                            static_cast<int>(payload.size()));
  std::uint32_t forwards = 0;
  while (const std::uint32_t tag = in.ReadTag()) {
    if (WireFormatLite::GetTagFieldNumber(tag) == Payload::kForwardsFieldNumber &&
        WireFormatLite::GetTagWireType(tag) == WireFormatLite::WIRETYPE_VARINT) {
      if (!in.ReadVarint32(&forwards)) return 0;
    } else if (!WireFormatLite::SkipField(&in, tag)) {
      return 0;
    }
  }
  return forwards;
}

}  // namespace chasqui::gateway
