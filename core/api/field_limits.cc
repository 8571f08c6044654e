#include "core/api/field_limits.h"

#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/gateway/link_preview.h"
#include "core/gateway/name_text.h"
#include "core/shard/embedded.h"
#include "core/wire/quiet.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/message.h"
#include "google/protobuf/text_format.h"

namespace chasqui::api {
namespace fields {
namespace {

using enum FieldLimit::Measure;
using google::protobuf::FieldDescriptor;

constexpr FieldLimit::Check shared = FieldLimit::Check::Shared;
constexpr std::uint64_t none = 0;  // a literal 0 would also convert to a pointer to a member
constexpr std::uint64_t unbounded = FieldLimit::unbounded;
constexpr std::uint64_t url_bytes_max = 2'048;
constexpr std::uint64_t reason_bytes_max = 2'000;
constexpr std::uint64_t code_bytes_max = 4'096;
constexpr std::uint64_t verifier_bytes_max = 128;
constexpr std::uint64_t challenge_characters = 43;
constexpr std::uint64_t group_data_bytes_max = 1'024;
constexpr std::uint64_t port_max = 65'535;

constexpr FieldLimit table[] = {
    {"", "limit", Value, 1, 200},

    {"SendRequest", "text", Bytes, none, &Limits::message_bytes_max, shared},
    {"SendRequest", "attachments", Items, none, bounds::attachments_max},
    {"Attachment", "name", Bytes, none, bounds::file_name_bytes_max, shared},
    {"Attachment", "type", Bytes, none, bounds::file_type_bytes_max, shared},
    {"LinkPreview", "url", Bytes, none, gateway::link_url_bytes_max, shared},
    {"LinkPreview", "title", Bytes, none, gateway::link_title_bytes_max, shared},
    {"LinkPreview", "description", Bytes, none, gateway::link_description_bytes_max, shared},
    {"LinkPreviewRequest", "url", Bytes, none, gateway::link_url_bytes_max},
    {"TextRequest", "text", Bytes, none, &Limits::message_bytes_max, shared},
    {"ReactionRequest", "text", Bytes, 1, bounds::reaction_bytes_max, shared},
    {"PollRequest", "question", Bytes, 1, bounds::poll_question_bytes_max, shared},
    {"PollRequest", "options", Items, bounds::poll_options_min, bounds::poll_options_max, shared},
    {"PollRequest", "options", Bytes, 1, bounds::poll_option_bytes_max, shared},
    {"PollRequest", "choices_max", Value, 1, bounds::poll_options_max},
    {"VoteRequest", "votes", Items, 1, bounds::poll_options_max},
    {"VoteRequest", "votes", Value, none, bounds::poll_options_max - 1, shared},
    {"TimerRequest", "timer_s", Value, none, bounds::timer_s_max, shared},
    {"HistoryRequest", "before", Value, 1, unbounded},
    {"MessageSearchRequest", "q", Bytes, none, bounds::search_bytes_max},
    {"EditChatRequest", "mute_for_s", Value, 1, unbounded},
    {"DoNotDisturbRequest", "for_s", Value, 1, unbounded},
    {"QuietHoursRequest", "periods", Items, 1, wire::quiet_periods_max},

    {"CreateGroupRequest", "title", Characters, 1, bounds::group_title_points_max, shared},
    {"CreateGroupRequest", "description", Bytes, none, bounds::group_description_bytes_max, shared},
    {"CreateGroupRequest", "members", Items, none, bounds::group_members_max - 1},
    {"CreateGroupRequest", "external_id", Bytes, 1, 256},
    {"CreateGroupRequest", "data", Bytes, none, group_data_bytes_max},
    {"FindGroupRequest", "external_id", Bytes, 1, 256},
    {"EditGroupRequest", "data", Bytes, none, group_data_bytes_max},
    {"EditGroupRequest", "title", Characters, 1, bounds::group_title_points_max, shared},
    {"EditGroupRequest", "description", Bytes, none, bounds::group_description_bytes_max, shared},
    {"AddMembersRequest", "users", Items, 1, bounds::group_members_max - 1},
    {"CreateGroupLinkRequest", "expires_in_s", Value, 1, unbounded},
    {"CreateGroupLinkRequest", "max_uses", Value, 1, unbounded},

    {"RegisterRequest", "handle", Characters, &Limits::handle_bytes_min, &Limits::handle_bytes_max, shared},
    {"RegisterRequest", "password", Bytes, &Limits::password_bytes_min, &Limits::password_bytes_max, shared},
    {"RegisterRequest", "device_name", Bytes, none, &Limits::device_name_bytes_max, shared},
    {"LoginRequest", "device_name", Bytes, none, &Limits::device_name_bytes_max, shared},
    {"ChangePasswordRequest", "new_password", Bytes, &Limits::password_bytes_min, &Limits::password_bytes_max, shared},
    {"ResetPasswordRequest", "password", Bytes, &Limits::password_bytes_min, &Limits::password_bytes_max, shared},
    {"EditProfileRequest", "name", Characters, none, bounds::name_points_max, shared},
    {"SsoStartRequest", "code_challenge", Characters, challenge_characters, challenge_characters},
    {"SsoStartRequest", "state", Characters, sso_state_characters_min, sso_state_characters_max},
    {"SsoStartRequest", "port", Value, none, port_max},
    {"SsoLoginRequest", "code", Bytes, none, code_bytes_max},
    {"SsoLoginRequest", "code_verifier", Bytes, none, verifier_bytes_max},
    {"SsoLoginRequest", "device_name", Bytes, none, &Limits::device_name_bytes_max},
    {"BeginIdentityLinkRequest", "code_challenge", Characters, challenge_characters, challenge_characters},
    {"BeginIdentityLinkRequest", "state", Characters, sso_state_characters_min, sso_state_characters_max},
    {"BeginIdentityLinkRequest", "port", Value, none, port_max},
    {"ConfirmIdentityLinkRequest", "code", Bytes, none, code_bytes_max},
    {"ConfirmIdentityLinkRequest", "code_verifier", Bytes, none, verifier_bytes_max},
    {"SetPushRequest", "endpoint", Bytes, none, url_bytes_max},
    {"SetPushRequest", "generic_text", Bytes, none, 100},
    {"SetPushRequest", "origin", Bytes, none, push_origin_bytes_max},
    {"Keys", "p256dh", Bytes, none, 128},
    {"Keys", "auth", Bytes, none, 128},
    {"CreateReportRequest", "reason", Bytes, none, reason_bytes_max},

    {"CreateUserRequest", "handle", Characters, &Limits::handle_bytes_min, &Limits::handle_bytes_max, shared},
    {"CreateUserRequest", "name", Characters, none, bounds::name_points_max, shared},
    {"CreateBotRequest", "handle", Characters, &Limits::handle_bytes_min, &Limits::handle_bytes_max, shared},
    {"CreateBotRequest", "name", Characters, none, bounds::name_points_max, shared},
    {"SetUserNameRequest", "name", Characters, none, bounds::name_points_max, shared},
    {"SuspendRequest", "reason", Bytes, none, reason_bytes_max},
    {"LinkIdentityRequest", "subject", Bytes, 1, 255},
    {"CreateInvitationRequest", "max_uses", Value, 1, 1'000},
    {"CreateInvitationRequest", "expires_in_s", Value, 1, std::uint64_t{366} * 86'400},
    {"CreateInvitationRequest", "note", Bytes, none, 256},
    {"CreateTokenRequest", "name", Bytes, none, &Limits::device_name_bytes_max, shared},
    {"CreateTokenRequest", "scopes", Items, 1, unbounded, shared},
    {"CreateHookRequest", "name", Bytes, none, &Limits::device_name_bytes_max, shared},
    {"EmbeddedLoginRequest", "external_id", Bytes, 1, 256},
    {"EmbeddedLoginRequest", "expires_in_s", Value, 1, shard::embedded_login_s_max},
    {"EmbeddedLoginRequest", "push_after_expiry_s", Value, none, shard::push_after_expiry_s_max},
    {"SaveGuestRequest", "external_id", Bytes, 1, 256},
    {"FindGuestRequest", "external_id", Bytes, 1, 256},
    {"PollEventsRequest", "wait_s", Value, none, bounds::poll_wait_s_max},
    {"SetWebhookRequest", "url", Bytes, none, url_bytes_max},
};

std::uint64_t measured(const google::protobuf::Message& message, const FieldDescriptor& field, FieldLimit::Measure by) {
  const auto& reflection = *message.GetReflection();
  if (by == Items) return static_cast<std::uint64_t>(reflection.FieldSize(message, &field));
  if (by == Value) {
    // The text form covers 32-bit and 64-bit fields. FieldDescriptor::type() would tell them apart, but it inlines
    // pthread_once, which the core must not call (ci/checks/symbols).
    std::string digits;
    google::protobuf::TextFormat::PrintFieldValueToString(message, &field, -1, &digits);
    std::uint64_t number = 0;
    const bool is_unsigned = absl::SimpleAtoi(digits, &number);
    CHASQUI_ASSERT(is_unsigned, "value limits apply only to unsigned integer fields");
    return number;
  }
  const std::string value = reflection.GetString(message, &field);
  return by == Bytes ? value.size() : gateway::points_in(value);
}

absl::Status check_field(const google::protobuf::Message& message, const FieldLimit& limit, const Limits& limits) {
  const FieldDescriptor* field = message.GetDescriptor()->FindFieldByName(std::string(limit.field));
  if (field == nullptr) return absl::OkStatus();
  CHASQUI_ASSERT(field->is_repeated() == (limit.measure == Items), "only shared checks measure the items of a list");
  if (!field->is_repeated() && !message.GetReflection()->HasField(message, field)) return absl::OkStatus();
  const std::uint64_t size = measured(message, *field, limit.measure);
  const std::uint64_t least = limit.min.in(limits);
  const std::uint64_t most = limit.max.in(limits);
  if (size >= least && size <= most) return absl::OkStatus();
  const std::string range = least == most       ? absl::StrCat(most)
                            : most == unbounded ? absl::StrCat("at least ", least)
                            : least == 0        ? absl::StrCat("at most ", most)
                                                : absl::StrCat("from ", least, " to ", most);
  if (limit.measure == Value)
    return absl::InvalidArgumentError(absl::StrCat(field->name(), " is ", size, ", but it must be ", range));
  const char* unit = limit.measure == Items ? " items" : limit.measure == Bytes ? " bytes" : " characters";
  return absl::InvalidArgumentError(absl::StrCat(field->name(), " has ", size, unit, ", but it must have ", range));
}

}  // namespace
}  // namespace fields

bool FieldLimit::applies_to(const google::protobuf::Descriptor& type) const {
  return message.empty() || message == type.name();
}

std::span<const FieldLimit> field_limits() {
  return fields::table;
}

absl::Status check_fields(const google::protobuf::Message& request, const Limits& limits) {
  for (std::vector<const google::protobuf::Message*> open{&request}; !open.empty();) {
    const google::protobuf::Message& message = *open.back();
    open.pop_back();
    const google::protobuf::Descriptor& type = *message.GetDescriptor();
    for (const FieldLimit& limit : field_limits()) {
      if (limit.check != FieldLimit::Check::Here || !limit.applies_to(type)) continue;
      if (absl::Status status = fields::check_field(message, limit, limits); !status.ok()) return status;
    }
    const auto& reflection = *message.GetReflection();
    for (int i = 0; i < type.field_count(); ++i) {
      const auto* field = type.field(i);
      if (field->message_type() == nullptr) continue;
      if (!field->is_repeated() && reflection.HasField(message, field))
        open.push_back(&reflection.GetMessage(message, field));
      for (int item = 0; field->is_repeated() && item < reflection.FieldSize(message, field); ++item)
        open.push_back(&reflection.GetRepeatedMessage(message, field, item));
    }
  }
  return absl::OkStatus();
}

}  // namespace chasqui::api
