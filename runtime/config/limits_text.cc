#include "runtime/config/limits_text.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text.h"
#include "core/gateway/link_preview.h"
#include "core/wire/chat_settings.h"
#include "runtime/config/limit_help.h"

namespace chasqui {

namespace {

#define CHASQUI_LIMIT_ROW(name, normal, bench) \
  LimitRow{#name, &Limits::name, normal, bench, limit_help::name.unit, limit_help::name.description},
constexpr std::array all_limits{CHASQUI_LIMITS(CHASQUI_LIMIT_ROW)};
#undef CHASQUI_LIMIT_ROW

// These limits decide whether a request is valid, or are timeouts by which nodes judge each other. The other limits
// protect one node's resources, so they may differ between machines.
constexpr std::array shared_limits{
    &Limits::message_bytes_max,     &Limits::websocket_message_bytes_max,
    &Limits::blob_bytes_max,        &Limits::devices_max,
    &Limits::handle_bytes_min,      &Limits::handle_bytes_max,
    &Limits::password_bytes_min,    &Limits::password_bytes_max,
    &Limits::device_name_bytes_max, &Limits::election_timeout_ms,
    &Limits::heartbeat_ms,          &Limits::gone_after_ms,
    &Limits::clock_jump_ms_max,     &Limits::clock_confirm_ms,
};

// The limits that an operator may need to change, by topic. All others are listed as internal.
struct LimitTopic {
  const char* title;
  const char* prefixes;  // of the keys, separated by spaces
};

constexpr auto limit_topics = std::to_array<LimitTopic>({
    {"Messages and files",
     "message_bytes_ websocket_ send_ forward_ blob_ upload_ partial_ push_device_ link_preview_"},
    {"Accounts and logins", "devices_ device_name_ handle_ password_ registration_ login_ sso_ signup_"},
    {"Spam and abuse", "lookup_ trusted_ group_create_ first_message_ add_user_ report_"},
    {"Connections and the API", "connection_ hello_per_ hello_burst tls_ ping_ idle_ drain_ api_ scim_ polls_"},
    {"Cluster and storage",
     "election_ heartbeat_ gone_ moves_ stream_bytes_ scrub_ purge_ overlay_bytes_ log_retention_"},
});

const LimitTopic* topic_of(const LimitRow& row) {
  for (const LimitTopic& topic : limit_topics) {
    for (const auto prefix : absl::StrSplit(topic.prefixes, ' ')) {
      if (row.name.starts_with(std::string(prefix))) return &topic;
    }
  }
  return nullptr;
}

// Without a topic, it lists the internal limits.
std::string limit_table(const LimitTopic* topic) {
  std::string out = "| Key | Default | Bench | Unit | Description |\n|---|---:|---:|---|---|\n";
  for (const LimitRow& row : all_limits) {
    if (topic_of(row) != topic) continue;
    absl::StrAppend(&out, "| `", text(row.name), "` | ", row.normal, " | ", row.bench, " | ", text(row.unit), " | ",
                    text(row.reason), is_shared_limit(row) ? " **Use the same value on all nodes.**" : "", " |\n");
  }
  return out;
}

// A compile-time bound that users or client authors can run into.
struct FixedLimit {
  std::string_view description;
  std::uint64_t value;
  std::string_view unit;
};

constexpr auto fixed_limits = std::to_array<FixedLimit>({
    {"Group size", bounds::group_members_max, "members"},
    {"Group title", bounds::group_title_points_max, "code points"},
    {"Group description", bounds::group_description_bytes_max, "bytes"},
    {"Banned users per group", bounds::group_banned_max, "users"},
    {"Invite links per group", bounds::group_links_max, "links"},
    {"Pending join requests per group (the oldest is dropped)", bounds::group_requests_max, "requests"},
    {"Pending invitations per group (the oldest is dropped)", bounds::group_invited_max, "invitations"},
    {"Groups that are default groups or follow a claim", bounds::automatic_groups_max, "groups"},
    {"Groups of one sign-up invitation", bounds::invitation_groups_max, "groups"},
    {"Membership periods per group member (the oldest is dropped)", bounds::member_intervals_max, "periods"},
    {"Former members listed to a group admin", bounds::former_listed_max, "users"},
    {"Group size up to which receipts name members instead of counting them", bounds::receipt_names_max, "members"},
    {"Edit window after a message is accepted", bounds::edit_window_ms, "ms"},
    {"Edits per message", bounds::edits_per_message_max, "edits"},
    {"Pinned messages per conversation", bounds::pins_max, "messages"},
    {"Mentions per message", bounds::mentions_max, "users"},
    {"Members of one group mentioned by @everyone in a burst", bounds::everyone_members_burst, "members"},
    {"Members of one group mentioned by @everyone per second", bounds::everyone_members_per_s, "members"},
    {"Unread mentions counted per member", bounds::mentions_unread_kept, "mentions"},
    {"Reaction", bounds::reaction_bytes_max, "bytes"},
    {"Sealed reaction", bounds::sealed_reaction_bytes_max, "bytes"},
    {"Pages of history that one HTTP request for reactions or votes counts", bounds::tally_pages_max, "pages"},
    {"Poll question", bounds::poll_question_bytes_max, "bytes"},
    {"Poll options (minimum)", bounds::poll_options_min, "options"},
    {"Poll options", bounds::poll_options_max, "options"},
    {"Text of a poll option", bounds::poll_option_bytes_max, "bytes"},
    {"Name of a location", bounds::place_name_bytes_max, "bytes"},
    {"Name in a contact card", bounds::contact_name_bytes_max, "bytes"},
    {"Phone number in a contact card", bounds::contact_phone_bytes_max, "bytes"},
    {"Attachments per message", bounds::attachments_max, "files"},
    {"File name", bounds::file_name_bytes_max, "bytes"},
    {"Media type of a file", bounds::file_type_bytes_max, "bytes"},
    {"All thumbnails of one message", bounds::preview_bytes_max, "bytes"},
    {"Display name", bounds::name_points_max, "code points"},
    {"Profile picture", bounds::picture_bytes_max, "bytes"},
    {"Timer for disappearing messages", bounds::timer_s_max, "s"},
    {"Message ranges hidden by \"delete for me\", per user and conversation", bounds::hidden_ranges_max, "ranges"},
    {"Starred messages per user and conversation", wire::stars_max, "messages"},
    {"URL of a link preview", gateway::link_url_bytes_max, "bytes"},
    {"Title of a link preview", gateway::link_title_bytes_max, "bytes"},
    {"Description of a link preview", gateway::link_description_bytes_max, "bytes"},
    {"Image of a link preview", gateway::link_image_bytes_max, "bytes"},
    {"Users that one user has accepted or blocked", bounds::gates_max, "users"},
    {"Users whose presence one session watches", bounds::watched_max, "users"},
    {"Lifetime of a Watch request", bounds::watch_ms, "ms"},
    {"Lifetime of a typing indicator", bounds::typing_ms, "ms"},
    {"Lifetime of a streamed answer's partial text after its last update", bounds::partial_text_ms, "ms"},
    {"Conversations per Marks request", bounds::marks_asked_max, "conversations"},
    {"In-flight sends per device and conversation", bounds::client_unanswered_max, "sends"},
    {"Deduplication window per device and conversation", bounds::outbox_window, "sends"},
    {"Unsent messages in a client's outbox", bounds::outbox_messages_max, "messages"},
    {"Shards per cluster", bounds::shards_max, "shards"},
});

}  // namespace

std::span<const LimitRow> limit_rows() {
  return all_limits;
}

bool is_shared_limit(const LimitRow& row) {
  return std::ranges::count(shared_limits, row.member) > 0;
}

absl::Status check_limits(const Limits& limits) {
  if (limits.websocket_message_bytes_max < limits.message_bytes_max + 1'024) {
    return absl::InvalidArgumentError(absl::StrCat(
        "limits.websocket_message_bytes_max is ", limits.websocket_message_bytes_max,
        ": it must be at least limits.message_bytes_max (", limits.message_bytes_max, ") plus 1024 bytes of overhead"));
  }
  if (limits.election_timeout_ms < 3 * limits.heartbeat_ms) {
    return absl::InvalidArgumentError(absl::StrCat("limits.election_timeout_ms is ", limits.election_timeout_ms,
                                                   ": it must be at least three times limits.heartbeat_ms (",
                                                   limits.heartbeat_ms, ")"));
  }
  if (limits.idle_timeout_ms <= limits.ping_interval_ms) {
    return absl::InvalidArgumentError(absl::StrCat("limits.idle_timeout_ms is ", limits.idle_timeout_ms,
                                                   ": it must be greater than limits.ping_interval_ms (",
                                                   limits.ping_interval_ms, ")"));
  }
  if (limits.password_bytes_min < 8) {
    return absl::InvalidArgumentError(
        absl::StrCat("limits.password_bytes_min is ", limits.password_bytes_min, ": it must be at least 8"));
  }
  return absl::OkStatus();
}

std::string limits_markdown() {
  std::string out =
      "# Limits\n\n"
      "This page is generated by `chasquid --print-limits` from core/base/bounds.h. Do not edit it.\n\n"
      "## Configurable limits\n\n"
      "Each row is a key in the `[limits]` section of [chasquid.toml](configuration.md). The `bench` profile\n"
      "(`--limits bench`) lifts the rate limits for benchmarks and load tests.\n\n"
      "Rate limits are token buckets: a `burst` key sets the size of the bucket, and the matching `refill_ms` key\n"
      "sets the time to regain one token. If a process runs several core nodes (`cluster.nodes_per_process`),\n"
      "per-node limits apply to each core node, with [these exceptions](../operating/threads.md#limits).\n"
      "A request that needs more than a whole burst fails with INVALID_ARGUMENT, or an upload with HTTP 413.\n"
      "[Trust](../operating/accounts.md#choose-who-is-a-stranger) defines who is a stranger.\n"
      "The [glossary](glossary.md) defines the terms.\n";
  for (const LimitTopic& topic : limit_topics)
    absl::StrAppend(&out, "\n### ", topic.title, "\n\n", limit_table(&topic));
  out +=
      "\n## Fixed limits\n\n"
      "These limits are part of the protocol or the storage format and cannot be configured. Each is a maximum\n"
      "unless noted.\n\n"
      "| Limit | Value | Unit |\n"
      "|---|---:|---|\n";
  for (const FixedLimit& limit : fixed_limits) {
    absl::StrAppend(&out, "| ", text(limit.description), " | ", limit.value, " | ", text(limit.unit), " |\n");
  }
  out +=
      "\n## Internal limits\n\n"
      "These keys of `[limits]` size the server's queues, batches and timeouts. Keep their defaults unless an error\n"
      "message or a page of this manual names one.\n\n";
  return out + limit_table(nullptr);
}

}  // namespace chasqui
