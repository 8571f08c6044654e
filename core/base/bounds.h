// Every limit of the server, with its default and its value in the profile `bench`. Limits are run-time values, since
// tests, benchmarks and the simulator set their own. Those that cannot change without a new format are constants at the
// end. runtime/config/limit_help.h gives each limit's unit and effect.
#pragma once

#include <cstdint>

// X(name, default, bench)
#define CHASQUI_LIMITS(X)                                 \
  X(message_bytes_max, 65536, 65536)                      \
  X(websocket_message_bytes_max, 262144, 262144)          \
  X(frames_per_message_max, 1024, 1024)                   \
  X(session_unanswered_max, 64, 1024)                     \
  X(push_budget_bytes_max, 1048576, 4194304)              \
  X(session_behind_ms_max, 60000, 60000)                  \
  X(hello_timeout_ms, 10000, 10000)                       \
  X(sockets_before_hello_max, 1024, 20000)                \
  X(hello_per_second, 500, 20000)                         \
  X(hello_burst, 1000, 20000)                             \
  X(deadline_ms_max, 5000, 5000)                          \
  X(command_wait_ms_max, 1000, 1000)                      \
  X(shard_waiting_commands_max, 4096, 4096)               \
  X(shard_waiting_bytes_max, 8388608, 8388608)            \
  X(raft_entry_bytes_max, 1048576, 1048576)               \
  X(raft_entry_commands_max, 128, 128)                    \
  X(uncommitted_group_bytes_max, 16777216, 16777216)      \
  X(uncommitted_node_bytes_max, 268435456, 268435456)     \
  X(entries_in_flight_max, 32, 32)                        \
  X(log_trailing_entries, 1024, 1024)                     \
  X(election_timeout_ms, 500, 500)                        \
  X(heartbeat_ms, 100, 100)                               \
  X(quiesce_after_ms, 100, 100)                           \
  X(index_linger_ms, 250, 250)                            \
  X(write_linger_ms, 25, 25)                              \
  X(index_interval_ms, 200, 200)                          \
  X(mark_linger_ms, 50, 50)                               \
  X(mark_linger_away_ms, 1000, 1000)                      \
  X(feed_batch_items_max, 256, 256)                       \
  X(feed_outstanding_items_max, 65536, 65536)             \
  X(feed_kept_event_bytes_max, 1048576, 1048576)          \
  X(parked_rows_per_s, 4096, 65536)                       \
  X(cursor_linger_ms, 1000, 1000)                         \
  X(cursor_rows_max, 4096, 4096)                          \
  X(page_events_max, 200, 200)                            \
  X(page_bytes_max, 131072, 131072)                       \
  X(devices_max, 10, 10)                                  \
  X(handle_bytes_min, 3, 3)                               \
  X(handle_bytes_max, 32, 32)                             \
  X(password_bytes_min, 15, 8)                            \
  X(password_bytes_max, 256, 256)                         \
  X(device_name_bytes_max, 64, 64)                        \
  X(calls_max, 1024, 4096)                                \
  X(polls_max, 4096, 16384)                               \
  X(polls_bot_max, 16, 4096)                              \
  X(passwords_running_max, 2, 2)                          \
  X(passwords_waiting_max, 64, 4096)                      \
  X(reads_outstanding_max, 4096, 65536)                   \
  X(send_device_burst, 60, 1000000)                       \
  X(send_device_refill_ms, 200, 1)                        \
  X(send_bytes_user_burst, 16777216, 1073741824)          \
  X(send_bytes_user_per_ms, 262, 1000000)                 \
  X(send_conversation_burst, 200, 1000000)                \
  X(send_conversation_refill_ms, 20, 1)                   \
  X(send_conversation_deliveries_per_s, 5000, 1000000000) \
  X(ack_device_burst, 200, 1000000)                       \
  X(ack_device_refill_ms, 20, 1)                          \
  X(page_device_burst, 100, 1000000)                      \
  X(page_device_refill_ms, 50, 1)                         \
  X(search_events_user_burst, 2000000, 1000000000)        \
  X(search_events_user_per_s, 20000, 1000000000)          \
  X(lookup_user_burst, 50, 1000000)                       \
  X(lookup_user_refill_ms, 300000, 1)                     \
  X(trusted_lookup_user_burst, 2048, 1000000)             \
  X(trusted_lookup_user_refill_ms, 20, 1)                 \
  X(group_create_user_burst, 10, 1000000)                 \
  X(group_create_user_refill_ms, 360000, 1)               \
  X(first_message_user_burst, 20, 1000000)                \
  X(first_message_user_refill_ms, 180000, 1)              \
  X(add_user_burst, 100, 1000000)                         \
  X(add_user_refill_ms, 10000, 1)                         \
  X(trusted_add_user_burst, 4096, 1000000)                \
  X(trusted_add_user_refill_ms, 50, 1)                    \
  X(registration_address_burst, 600, 1000000)             \
  X(registration_address_refill_ms, 120000, 1)            \
  X(login_address_burst, 1200, 1000000)                   \
  X(login_address_refill_ms, 5000, 1)                     \
  X(sso_address_burst, 3600, 1000000)                     \
  X(sso_address_refill_ms, 50, 1)                         \
  X(login_failure_burst, 5, 1000000)                      \
  X(login_failure_refill_ms, 60000, 1)                    \
  X(failed_login_entries_max, 300, 300)                   \
  X(blob_bytes_max, 4294967296, 4294967296)               \
  X(upload_user_burst_mib, 8192, 1073741824)              \
  X(upload_user_refill_ms, 5000, 1)                       \
  X(upload_conversation_burst_mib, 32768, 1073741824)     \
  X(upload_conversation_refill_ms, 1000, 1)               \
  X(upload_guest_burst_mib, 256, 1073741824)              \
  X(upload_guest_refill_ms, 300000, 1)                    \
  X(upload_application_burst_mib, 8192, 1073741824)       \
  X(upload_application_refill_ms, 10000, 1)               \
  X(signup_application_burst, 1000, 1000000)              \
  X(signup_application_refill_ms, 5000, 1)                \
  X(blobs_gathered_max, 1024, 65536)                      \
  X(connection_address_burst, 4000, 1000000)              \
  X(connection_address_refill_ms, 10, 1)                  \
  X(rate_entries_max, 100000, 100000)                     \
  X(forward_device_burst, 5, 1000000)                     \
  X(forward_device_refill_ms, 12000, 1)                   \
  X(setting_device_burst, 60, 1000000)                    \
  X(setting_device_refill_ms, 1000, 1)                    \
  X(ephemeral_device_burst, 10, 1000000)                  \
  X(ephemeral_device_refill_ms, 1000, 1)                  \
  X(signal_device_burst, 256, 1000000)                    \
  X(signal_device_refill_ms, 20, 1)                       \
  X(partial_token_burst, 400, 1000000)                    \
  X(partial_token_refill_ms, 5, 1)                        \
  X(partial_conversation_burst, 80, 1000000)              \
  X(partial_conversation_refill_ms, 25, 1)                \
  X(recount_linger_ms, 1000, 1000)                        \
  X(receipt_pause_ms, 1000, 1000)                         \
  X(watchers_user_max, 1024, 65536)                       \
  X(watchers_shard_max, 65536, 1048576)                   \
  X(ping_interval_ms, 30000, 30000)                       \
  X(idle_timeout_ms, 75000, 75000)                        \
  X(message_complete_ms, 30000, 30000)                    \
  X(drain_ms, 2000, 2000)                                 \
  X(tls_handshakes_per_s, 200, 20000)                     \
  X(socket_read_burst_bytes, 4194304, 1073741824)         \
  X(socket_read_bytes_per_s, 1048576, 1073741824)         \
  X(control_frame_burst, 30, 1000)                        \
  X(control_frame_refill_ms, 100, 1)                      \
  X(http_header_bytes_max, 8192, 8192)                    \
  X(http_fields_max, 64, 64)                              \
  X(http_target_bytes_max, 4096, 4096)                    \
  X(http_body_bytes_max, 16384, 16384)                    \
  X(api_body_bytes_max, 524288, 524288)                   \
  X(http_bodies_bytes_max, 67108864, 67108864)            \
  X(api_token_burst, 200, 1000000)                        \
  X(api_token_refill_ms, 50, 1)                           \
  X(scim_token_burst, 5000, 1000000)                      \
  X(scim_token_refill_ms, 10, 1)                          \
  X(http_rejection_burst, 1000, 1000)                     \
  X(http_rejections_per_s, 100, 100)                      \
  X(http_rejections_delayed_max, 2048, 2048)              \
  X(report_user_burst, 20, 1000000)                       \
  X(report_user_refill_ms, 600000, 1)                     \
  X(push_device_burst, 10, 1000000)                       \
  X(push_device_refill_ms, 3000, 1)                       \
  X(link_preview_user_burst, 20, 1000000)                 \
  X(link_preview_user_refill_ms, 3000, 1)                 \
  X(http_header_ms, 10000, 10000)                         \
  X(http_body_bytes_per_s_min, 1024, 1024)                \
  X(http_body_ms_max, 120000, 120000)                     \
  X(http_answer_ms, 15000, 15000)                         \
  X(exchange_idle_ms, 60000, 60000)                       \
  X(exchange_read_bytes_per_s, 209715200, 1073741824)     \
  X(close_ms_max, 5000, 5000)                             \
  X(log_in_flight_bytes_max, 33554432, 33554432)          \
  X(streams_out_max, 2, 2)                                \
  X(streams_in_max, 2, 2)                                 \
  X(stream_bytes_per_s, 52428800, 52428800)               \
  X(stream_part_bytes, 262144, 262144)                    \
  X(stream_idle_ms, 30000, 30000)                         \
  X(stream_answer_ms, 2000, 2000)                         \
  X(moves_node_max, 2, 2)                                 \
  X(gone_after_ms, 300000, 300000)                        \
  X(log_tails_bytes_max, 268435456, 268435456)            \
  X(log_retention_ms, 86400000, 86400000)                 \
  X(log_retention_disk_percent, 10, 10)                   \
  X(scrub_interval_ms, 172800000, 172800000)              \
  X(scrub_bytes_per_s, 8388608, 8388608)                  \
  X(purge_interval_ms, 172800000, 172800000)              \
  X(file_sweep_ms, 3600000, 3600000)                      \
  X(clock_jump_ms_max, 300000, 300000)                    \
  X(clock_confirm_ms, 86400000, 86400000)                 \
  X(overlay_write_ms, 5000, 5000)                         \
  X(overlay_unwritten_bytes_max, 4194304, 4194304)        \
  X(overlay_bytes_max, 67108864, 67108864)

namespace chasqui {

struct Limits {
#define CHASQUI_LIMIT_MEMBER(name, normal, bench) std::uint64_t name = normal;
  CHASQUI_LIMITS(CHASQUI_LIMIT_MEMBER)
#undef CHASQUI_LIMIT_MEMBER

  // For benches and load: rates that never bite. Printed beside each figure.
  static Limits bench() {
    Limits limits;
#define CHASQUI_LIMIT_BENCH(name, normal, bench_value) limits.name = bench_value;
    CHASQUI_LIMITS(CHASQUI_LIMIT_BENCH)
#undef CHASQUI_LIMIT_BENCH
    return limits;
  }
};

// Identifies a limit in a Note. The numbers are never stored or sent.
enum class LimitId : std::uint8_t {
#define CHASQUI_LIMIT_ID(name, normal, bench) name,
  CHASQUI_LIMITS(CHASQUI_LIMIT_ID)
#undef CHASQUI_LIMIT_ID
};

namespace bounds {

// Part of the protocol or of the format on disk.
constexpr std::uint64_t outbox_window = 64;          // numbers that a conversation remembers of each sending device
constexpr std::uint64_t client_unanswered_max = 64;  // sends of a device into one conversation, not yet answered
constexpr std::uint64_t edits_per_message_max = 64;  // so that a deletion, which erases them all, stays short
constexpr std::int64_t edit_window_ms = 15 * 60 * 1'000;  // of log time, after the message
constexpr std::uint64_t scrub_deleted_groups_max = 256;   // scheduled for erasure by one scrub
constexpr std::uint64_t reaction_bytes_max = 64;          // the longest emoji of keyboards has 35
constexpr std::uint64_t sealed_reaction_bytes_max = 256;
constexpr std::uint64_t mentions_max = 50;  // in one message
// Members that @everyone mentions in one group. Beyond that, a message is delivered without the mention.
constexpr std::uint64_t everyone_members_burst = 10'240;
constexpr std::uint64_t everyone_members_per_s = 1'024;
constexpr std::uint64_t forwards_viral = 5;              // from here on a message goes on to one conversation at a time
constexpr std::uint64_t pins_max = 3;                    // of a conversation
constexpr std::uint64_t tally_pages_max = 25;            // of history, in one HTTP request for reactions or votes
constexpr std::uint64_t small_page_events_max = 16;      // A History request for no more costs a tenth of a page.
constexpr std::uint64_t search_scan_events_max = 4'096;  // in one Search request
constexpr std::uint64_t search_terms_max = 64;
constexpr std::uint64_t search_bytes_max = 1'024;  // of all terms together
constexpr std::uint64_t search_users_max = 256;    // likewise
constexpr std::uint64_t poll_question_bytes_max = 256;
constexpr std::uint64_t poll_options_min = 2;
constexpr std::uint64_t poll_options_max = 12;
constexpr std::uint64_t poll_option_bytes_max = 100;
constexpr std::uint64_t place_name_bytes_max = 256;
constexpr std::uint64_t contact_name_bytes_max = 256;
constexpr std::uint64_t contact_phone_bytes_max = 64;
constexpr std::uint64_t attachments_max = 10;  // files of a message
constexpr std::uint64_t file_name_bytes_max = 255;
constexpr std::uint64_t file_type_bytes_max = 127;
constexpr std::uint64_t preview_bytes_max = 32 * 1'024;  // of all files of a message
constexpr std::uint64_t name_points_max = 64;            // code points of the name that a user shows
constexpr std::uint64_t picture_bytes_max = 32 * 1'024;  // of the picture that a user shows
constexpr std::uint64_t timer_s_max = 366 * 86'400;      // of a conversation whose messages disappear
constexpr std::uint64_t floor_links_kept = 9;            // one more than a device remembers (core/client/chain_trail.h)
constexpr std::uint64_t expiries_per_command_max = 64;   // each with the edits of its message: an apply stays short
constexpr std::uint64_t hidden_ranges_max = 256;         // of a user, in one conversation: "delete for me"
constexpr std::uint64_t watched_max = 64;                // users that one session watches
constexpr std::uint64_t watch_ms = 60'000;               // that a Watch holds
constexpr std::uint64_t watch_again_ms = 30'000;         // that a client says it again after
constexpr std::uint64_t typing_ms = 6'000;               // that a Typing holds
constexpr std::uint64_t typing_again_ms = 3'000;         // that a client says it again after
constexpr std::uint64_t poll_wait_s_max = 60;         // of GET /v1/events; with http_answer_ms, below the proxies' 90 s
constexpr std::uint64_t poll_conversations_max = 16;  // in one response of that route, and so in its cursor
constexpr std::uint64_t partial_text_ms = 10'000;     // after the last update
constexpr std::uint64_t partial_text_repeat_ms = 3'000;  // between two whole texts
constexpr std::int64_t call_ring_ms = 45'000;
constexpr std::int64_t call_silence_ms = 30'000;  // without media, after which a call has failed
constexpr std::uint64_t call_signal_bytes_max = 16'384;
constexpr std::int64_t relay_credential_s = 3'600;
constexpr std::uint64_t chain_checkpoint_events = 64;  // each such event carries the chain
constexpr std::uint64_t secret_bytes = 32;
constexpr std::uint64_t digest_bytes = 32;
constexpr std::uint64_t nonce_bytes = 16;
constexpr std::uint64_t payload_overhead_bytes_max = 1'024;  // of a Payload over its content: nonce, mentions, votes
constexpr std::uint64_t marks_asked_max = 64;                // conversations in one Marks request
constexpr std::uint64_t own_unread_kept = 64;  // own messages of a member above the read mark: core/shard/counts.h
constexpr std::uint64_t mentions_unread_kept = 256;  // of a member; more are not counted
constexpr std::uint64_t receipt_steps_kept = 16;     // of each mark of a member: when it passed what
constexpr std::uint64_t receipt_names_max = 32;      // members of a group whose receipts name them; above: counts
constexpr std::uint64_t receipt_events_max = 256;    // that marks have passed and whose senders are looked for
constexpr std::uint64_t receipt_counted_max = 64;    // messages of a large group that are counted at a time
constexpr std::uint64_t receipt_groups_max = 4'096;  // of a shard, with receipts that wait; above: sent unbatched
constexpr std::uint64_t former_listed_max = 1'024;   // former members that an admin is told of
constexpr std::uint64_t peer_frame_bytes_max = 4 * 1024 * 1024;
constexpr std::uint64_t peer_queue_bytes_max = 64 * 1024 * 1024;  // frames that wait for one peer
constexpr std::uint64_t peer_queue_raft_bytes_max = 48 * 1024 * 1024;
constexpr std::uint64_t outbox_messages_max = 10'000;  // that a client keeps unsent
constexpr std::uint64_t shards_max = 65'536;
constexpr std::uint64_t group_members_max = 1'024;     // above: FAILED_PRECONDITION
constexpr std::uint64_t group_title_points_max = 128;  // code points; above: INVALID_ARGUMENT
constexpr std::uint64_t group_description_bytes_max = 1'024;
constexpr std::uint64_t group_picture_bytes = 16;    // of an id that a program from before there were blobs has set
constexpr std::uint64_t group_banned_max = 1'024;    // at it: FAILED_PRECONDITION, lift a ban first
constexpr std::uint64_t group_links_max = 10;        // at it: FAILED_PRECONDITION, revoke one first
constexpr std::uint64_t group_requests_max = 100;    // at it: the oldest one is forgotten
constexpr std::uint64_t group_invited_max = 100;     // at it: the oldest one is forgotten
constexpr std::uint64_t automatic_groups_max = 200;  // default groups and claim groups; at it: FAILED_PRECONDITION
constexpr std::uint64_t invitation_groups_max = 20;  // of one sign-up invitation; above: INVALID_ARGUMENT
constexpr std::uint64_t gates_max = 10'000;  // users that one has accepted or blocked; at it: FAILED_PRECONDITION
constexpr std::uint64_t group_link_secret_bytes = 16;
constexpr std::uint64_t member_intervals_max = 8;  // of one member; above: the oldest is forgotten

static_assert(watch_again_ms < watch_ms && typing_again_ms < typing_ms, "what is said again has not ended");
static_assert(client_unanswered_max <= outbox_window, "a retry of every unanswered send must still find its answer");

}  // namespace bounds
}  // namespace chasqui
