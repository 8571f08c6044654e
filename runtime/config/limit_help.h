// The unit of each limit in core/base/bounds.h, and what happens when it is reached. `chasquid --print-limits` prints
// these texts as docs/reference/limits.md, and a limit without one does not compile.
//
// Only limits_text.cc includes this file, so that editing a text does not recompile the core.
#pragma once

#include <string_view>

namespace chasqui::limit_help {

struct Help {
  std::string_view unit;
  std::string_view description;
};

constexpr Help message_bytes_max{
    "bytes",
    "Size of a message's text or sealed content. A larger message fails with INVALID_ARGUMENT and still consumes its "
    "send number. An incoming webhook truncates its text instead."};
constexpr Help websocket_message_bytes_max{
    "bytes", "Size of one WebSocket message. A larger one closes the session with code 1009."};
constexpr Help frames_per_message_max{"frames",
                                      "Protocol frames in one WebSocket message. Exceeding it closes the session."};
constexpr Help session_unanswered_max{
    "requests", "In-flight requests per session. At the limit, the server stops reading the socket (backpressure)."};
constexpr Help push_budget_bytes_max{
    "bytes", "Unsent data queued per session. Above it, the session is behind and receives only conversation heads."};
constexpr Help session_behind_ms_max{
    "ms", "Time that a session may be behind without reading any data before it is closed with TOO_SLOW."};
constexpr Help hello_timeout_ms{"ms", "Time that a new connection has to send Hello before it is closed."};
constexpr Help sockets_before_hello_max{
    "sockets",
    "Connections that have not logged in yet. Above it, a new connection replaces one that has been open for 3 s, or "
    "is told when to retry. As many HTTP connections again are exempt after a request with a valid token."};
constexpr Help hello_per_second{
    "per s", "Sustained rate of Hello requests. Excess requests fail with UNAVAILABLE and retry_after_ms."};
constexpr Help hello_burst{"Hellos", "Burst of Hello requests admitted after an idle period."};
constexpr Help deadline_ms_max{
    "ms", "Request timeout. The request then fails with UNAVAILABLE if it was not proposed, or ABORTED if it was."};
constexpr Help command_wait_ms_max{"ms",
                                   "Time that a command may wait to be proposed before it fails with UNAVAILABLE. It "
                                   "may wait three times as long if all waiting commands fit into one entry."};
constexpr Help shard_waiting_commands_max{
    "commands", "Commands queued for proposal per shard. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help shard_waiting_bytes_max{
    "bytes", "Size of the commands queued for proposal per shard. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help raft_entry_bytes_max{"bytes", "Size of one Raft entry. Larger batches are split."};
constexpr Help raft_entry_commands_max{"commands", "Commands per Raft entry. This bounds the time to apply an entry."};
constexpr Help uncommitted_group_bytes_max{
    "bytes", "Proposed but uncommitted data per shard. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help uncommitted_node_bytes_max{
    "bytes", "Proposed but uncommitted data in all shards of a node. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help entries_in_flight_max{
    "entries",
    "Raft entries per shard that are proposed but not yet applied. The default is half of libraft's window."};
constexpr Help log_trailing_entries{
    "entries", "Raft entries kept from before the snapshot, so that a follower can catch up after a short outage."};
constexpr Help election_timeout_ms{"ms", "Raft election timeout."};
constexpr Help heartbeat_ms{"ms", "Raft heartbeat interval."};
constexpr Help quiesce_after_ms{"ms", "Idle time after which a shard stops sending Raft heartbeats."};
constexpr Help index_linger_ms{
    "ms", "Period at which a shard proposes index updates. Those that a user is waiting for take at most 50 ms."};
constexpr Help write_linger_ms{"ms", "Batching delay for repeated pushes to a session while its thread is saturated."};
constexpr Help index_interval_ms{"ms",
                                 "Interval between the index writes of a busy shard. Delivery does not wait for them."};
constexpr Help mark_linger_ms{
    "ms", "Period at which a shard proposes the watermarks of direct conversations whose sender is connected."};
constexpr Help mark_linger_away_ms{"ms", "Period at which a shard proposes all other delivered and read watermarks."};
constexpr Help feed_batch_items_max{"items", "Feed items in one NotifyBatch."};
constexpr Help feed_outstanding_items_max{
    "items", "Unacknowledged feed items per shard. At the limit, further items wait in the store."};
constexpr Help feed_kept_event_bytes_max{
    "bytes",
    "Events that a shard buffers for leaderless shards. Above it, their users receive only the conversation head."};
constexpr Help parked_rows_per_s{
    "rows per s",
    "Rate at which a shard sends its backlog to shards that are reachable again. The rest waits in the store."};
constexpr Help cursor_linger_ms{"ms", "Period at which the feed cursor advances."};
constexpr Help cursor_rows_max{
    "rows", "Acknowledged feed rows that are not yet deleted. At the limit, the feed cursor advances immediately."};
constexpr Help page_events_max{"events", "Events in one HistoryPage or SyncPage."};
constexpr Help page_bytes_max{"bytes", "Size of one HistoryPage or SyncPage."};
constexpr Help devices_max{
    "devices",
    "Devices per user, or tokens and incoming webhooks per bot. At the limit, a login fails with RESOURCE_EXHAUSTED "
    "until a device is logged out, and creating a token fails with FAILED_PRECONDITION. The replicated state always "
    "allows 10, whatever value you set. An embedded login replaces an older one instead."};
constexpr Help handle_bytes_min{
    "bytes",
    "Minimum length of a username (handle). A shorter one fails with INVALID_ARGUMENT. A value below 3 acts as 3."};
constexpr Help handle_bytes_max{
    "bytes",
    "Maximum length of a username (handle). A longer one fails with INVALID_ARGUMENT. A value above 32 acts as 32."};
constexpr Help password_bytes_min{"characters",
                                  "Minimum password length, following NIST SP 800-63B-4 for single-factor login. A "
                                  "shorter password fails with INVALID_ARGUMENT."};
constexpr Help password_bytes_max{"bytes", "Maximum password length. A longer password fails with INVALID_ARGUMENT."};
constexpr Help device_name_bytes_max{"bytes",
                                     "Length of the name of a device, a bot token or an incoming webhook. A longer "
                                     "name fails with INVALID_ARGUMENT. A value above 64 acts as 64."};
constexpr Help calls_max{"calls",
                         "In-flight HTTP calls per node, for each of: account routes, files, tokens that were valid at "
                         "their last use, and all other requests. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help polls_max{"polls",
                         "Long polls of `GET /v1/events` that wait at one node. They count neither against `calls_max` "
                         "nor against `sockets_before_hello_max`. Excess requests get 429."};
constexpr Help polls_bot_max{
    "polls",
    "Long polls that wait for the events of one bot, at all nodes together. A further poll ends the oldest with 429."};
constexpr Help passwords_running_max{"hashes", "Password hashes computed concurrently on worker threads."};
constexpr Help passwords_waiting_max{
    "hashes", "Password hashes queued for a worker thread. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help reads_outstanding_max{"reads", "In-flight store reads. Excess requests fail with UNAVAILABLE."};
constexpr Help send_device_burst{"sends",
                                 "Burst of sends per device or bot token and node, over WebSocket and HTTP together. "
                                 "Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help send_device_refill_ms{"ms per send", "Refill interval of `send_device_burst`."};
constexpr Help send_bytes_user_burst{
    "bytes",
    "Burst of bytes sent per device or bot token (not per user, despite the name) and node, over WebSocket and HTTP "
    "together. Profile pictures count too. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help send_bytes_user_per_ms{"bytes per ms", "Refill rate of `send_bytes_user_burst`."};
constexpr Help send_conversation_burst{
    "sends",
    "Burst of sends per conversation, except deletions by a moderator. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help send_conversation_refill_ms{"ms per send", "Refill interval of `send_conversation_burst`."};
constexpr Help send_conversation_deliveries_per_s{"per s",
                                                  "Sustained deliveries to the members of one conversation. This slows "
                                                  "the refill of `send_conversation_burst` in large groups."};
constexpr Help ack_device_burst{
    "acks",
    "Burst of acknowledgements per session (not per device, despite the name). Excess ones are dropped, and the device "
    "repeats them. Over HTTP, `api_token_burst` applies instead."};
constexpr Help ack_device_refill_ms{"ms per ack", "Refill interval of `ack_device_burst`."};
constexpr Help page_device_burst{
    "requests",
    "Burst of Sync, History, Marks, Lookup-by-ID and other read requests per session (not per device, despite the "
    "name). A Search, or a History request for up to 16 events, counts as a tenth. Excess requests fail with "
    "RESOURCE_EXHAUSTED. Over HTTP, `api_token_burst` applies instead."};
constexpr Help page_device_refill_ms{"ms per request", "Refill interval of `page_device_burst`."};
constexpr Help search_events_user_burst{"events",
                                        "Burst of events that message searches scan, per user and node. "
                                        "Excess requests fail with RESOURCE_EXHAUSTED or 429."};
constexpr Help search_events_user_per_s{"events per second", "Refill rate of `search_events_user_burst`."};
constexpr Help lookup_user_burst{"lookups",
                                 "Burst of username lookups per stranger and node, over WebSocket and HTTP together. "
                                 "HTTP counts only unknown usernames. On a server with a directory, it applies only to "
                                 "embedded accounts. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help lookup_user_refill_ms{"ms per lookup", "Refill interval of `lookup_user_burst`."};
constexpr Help trusted_lookup_user_burst{"lookups",
                                         "Replaces `lookup_user_burst` for all other users, if it is larger."};
constexpr Help trusted_lookup_user_refill_ms{
    "ms per lookup", "Refill interval of `trusted_lookup_user_burst`, at most `lookup_user_refill_ms`."};
constexpr Help group_create_user_burst{
    "groups",
    "Burst of groups created per stranger and node, over WebSocket and HTTP together. Only `send_device_burst` limits "
    "other users. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help group_create_user_refill_ms{"ms per group", "Refill interval of `group_create_user_burst`."};
constexpr Help first_message_user_burst{
    "messages",
    "Burst of messages from one stranger to people who have neither written to nor accepted that stranger. Only "
    "`send_device_burst` limits other users. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help first_message_user_refill_ms{"ms per message", "Refill interval of `first_message_user_burst`."};
constexpr Help add_user_burst{
    "people",
    "Burst of people that one stranger adds or invites to groups. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help add_user_refill_ms{"ms per person", "Refill interval of `add_user_burst`."};
constexpr Help trusted_add_user_burst{"people",
                                      "Replaces `add_user_burst` for users who are not strangers, if it is larger."};
constexpr Help trusted_add_user_refill_ms{"ms per person",
                                          "Refill interval of `trusted_add_user_burst`, at most `add_user_refill_ms`."};
constexpr Help registration_address_burst{
    "accounts",
    "Burst of sign-ups with a password per IP address, except loopback. Accounts that single sign-on, an administrator "
    "or the admin socket creates do not count. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help registration_address_refill_ms{"ms per account", "Refill interval of `registration_address_burst`."};
constexpr Help login_address_burst{
    "logins",
    "Burst of password logins, password changes and account deletions per IP address, except loopback. Excess requests "
    "fail with RESOURCE_EXHAUSTED. Reset links count against `api_token_burst` instead."};
constexpr Help login_address_refill_ms{"ms per login", "Refill interval of `login_address_burst`."};
constexpr Help sso_address_burst{
    "requests",
    "Burst of single sign-on requests per IP address and node, except loopback. A login takes up to three. Excess "
    "requests get 429. If `api_token_burst` and its refill are higher, they apply instead."};
constexpr Help sso_address_refill_ms{"ms per request", "Refill interval of `sso_address_burst`."};
constexpr Help login_failure_burst{
    "failures",
    "Burst of wrong passwords per account and IP address on all routes, and per account for all requests with its "
    "tokens. Each node counts separately, and so does each thread of a cluster with a static configuration. Further "
    "attempts fail with RESOURCE_EXHAUSTED."};
constexpr Help login_failure_refill_ms{"ms per failure", "Refill interval of `login_failure_burst`."};
constexpr Help failed_login_entries_max{
    "entries per hour",
    "Audit log entries that one node creates for failed logins. Further failures are counted in a single entry."};
constexpr Help blob_bytes_max{"bytes", "Size of one file. A larger upload fails with HTTP 413."};
constexpr Help upload_user_burst_mib{
    "MiB", "Burst of data that one user uploads through one node. Excess uploads fail with HTTP 429."};
constexpr Help upload_user_refill_ms{
    "ms per MiB",
    "Refill interval of `upload_user_burst_mib`. The default allows 17280 MiB a day in addition to the burst."};
constexpr Help upload_conversation_burst_mib{
    "MiB", "Burst of data uploaded to one conversation. Excess uploads fail with HTTP 429."};
constexpr Help upload_conversation_refill_ms{
    "ms per MiB",
    "Refill interval of `upload_conversation_burst_mib`. The default allows 86400 MiB a day in addition to the burst."};
constexpr Help upload_guest_burst_mib{
    "MiB",
    "Burst of data that one guest of a confined application uploads. A file counts as at least 1 MiB. Excess uploads "
    "fail with HTTP 429, and a larger file with 413."};
constexpr Help upload_guest_refill_ms{
    "ms per MiB",
    "Refill interval of `upload_guest_burst_mib`. The default allows 288 MiB a day in addition to the burst."};
constexpr Help upload_application_burst_mib{
    "MiB", "Burst of data that all guests of one confined application upload. Excess uploads fail with HTTP 429."};
constexpr Help upload_application_refill_ms{
    "ms per MiB",
    "Refill interval of `upload_application_burst_mib`. The default allows 8640 MiB a day in addition to the burst."};
constexpr Help signup_application_burst{
    "accounts", "Burst of new guests of one confined application. Further first logins fail with HTTP 429."};
constexpr Help signup_application_refill_ms{"ms",
                                            "Refill interval of `signup_application_burst`. The default allows 17280 "
                                            "new guests a day in addition to the burst."};
constexpr Help blobs_gathered_max{
    "files",
    "Files being replicated to a majority, in all shards that a node leads. Excess uploads fail with HTTP 503."};
constexpr Help connection_address_burst{
    "sockets", "Burst of new connections per IP address, except loopback. Excess connections are closed."};
constexpr Help connection_address_refill_ms{"ms per socket", "Refill interval of `connection_address_burst`."};
constexpr Help rate_entries_max{
    "entries", "Rate-limit buckets in each table. A bucket can be reset once half as many others were used after it."};
constexpr Help forward_device_burst{
    "forwards",
    "Burst of forwards per device and node. Messages to the same conversation within a minute count as one, but each "
    "message that was already forwarded 5 times counts as 5. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help forward_device_refill_ms{"ms per forward", "Refill interval of `forward_device_burst`."};
constexpr Help setting_device_burst{"requests",
                                    "Burst of HideEvents, ChangeChat, SetGate, SetPrivacy, SetProfile, SetSetting and "
                                    "device management requests per device and node, together with the HTTP requests "
                                    "that make such changes. Excess requests fail with RESOURCE_EXHAUSTED."};
constexpr Help setting_device_refill_ms{"ms per request", "Refill interval of `setting_device_burst`."};
constexpr Help ephemeral_device_burst{"requests",
                                      "Burst of Typing and Watch requests per session (not per device, despite the "
                                      "name). Above it, Typing is dropped and Watch fails with RESOURCE_EXHAUSTED."};
constexpr Help ephemeral_device_refill_ms{"ms per request", "Refill interval of `ephemeral_device_burst`."};
constexpr Help signal_device_burst{"KiB",
                                   "Burst of call signals per session. A signal counts once, and once more for each "
                                   "KiB. Excess requests fail with RESOURCE_EXHAUSTED, and the client repeats them."};
constexpr Help signal_device_refill_ms{"ms per KiB", "Refill interval of `signal_device_burst`."};
constexpr Help partial_token_burst{"updates",
                                   "Burst of updates of a streamed answer per bot token and node. They do not count "
                                   "against `api_token_burst`. Excess requests get 429."};
constexpr Help partial_token_refill_ms{"ms per update", "Refill interval of `partial_token_burst`."};
constexpr Help partial_conversation_burst{"updates",
                                          "Burst of updates of streamed answers per conversation. An update counts "
                                          "once more for each KiB of new text. Excess requests get 429."};
constexpr Help partial_conversation_refill_ms{"ms per update",
                                              "Refill interval of `partial_conversation_burst`. In large groups, "
                                              "`send_conversation_deliveries_per_s` lengthens it."};
constexpr Help recount_linger_ms{"ms",
                                 "Delay before a session receives new unread counts, if there is no other update."};
constexpr Help receipt_pause_ms{"ms", "Minimum interval between two receipt frames for one group."};
constexpr Help watchers_user_max{
    "sessions", "Sessions that watch one user's presence. Beyond that, a Watch skips the user or fails."};
constexpr Help watchers_shard_max{
    "pairs",
    "Presence subscriptions (session and watched user) per shard. Beyond that, a Watch skips the user or fails."};
constexpr Help ping_interval_ms{
    "ms", "Idle time after which a session is pinged. Clients learn it when they connect, and ping first."};
constexpr Help idle_timeout_ms{"ms", "Idle time after which the server closes a session."};
constexpr Help message_complete_ms{
    "ms", "Time allowed from the first to the last byte of a WebSocket message before the session is closed."};
constexpr Help drain_ms{"ms", "Period over which a node disconnects its sessions during a graceful shutdown."};
constexpr Help tls_handshakes_per_s{"per s", "Rate at which a server starts TLS handshakes. Excess handshakes wait."};
constexpr Help socket_read_burst_bytes{
    "bytes", "Burst of data read from one socket. After it, reads are throttled to `socket_read_bytes_per_s`."};
constexpr Help socket_read_bytes_per_s{"bytes per s", "Sustained read rate per socket. A faster sender is throttled."};
constexpr Help control_frame_burst{
    "frames", "Burst of WebSocket pings and pongs per session. Exceeding it closes the session with code 1008."};
constexpr Help control_frame_refill_ms{"ms per frame", "Refill interval of `control_frame_burst`."};
constexpr Help http_header_bytes_max{
    "bytes", "Size of an HTTP request line and headers. Above it, the server returns 431 and closes the connection."};
constexpr Help http_fields_max{
    "fields", "Header fields per HTTP request. Above it, the server returns 431 and closes the connection."};
constexpr Help http_target_bytes_max{
    "bytes", "Length of an HTTP request's path and query. Above it, the server returns 414 and closes the connection."};
constexpr Help http_body_bytes_max{"bytes",
                                   "Size of a request body that the server reads before it has checked the token. On a "
                                   "route that takes no token, a larger body gets 413 and its connection is closed."};
constexpr Help api_body_bytes_max{"bytes",
                                  "Size of an HTTP API request's body. Above it, the server returns 413 and closes the "
                                  "connection. The admin socket has a fixed limit of 16384 bytes per line instead."};
constexpr Help http_bodies_bytes_max{"bytes",
                                     "Total size of the API request bodies above `http_body_bytes_max` that a node "
                                     "holds. One user can have a quarter of it. Excess requests get 429."};
constexpr Help api_token_burst{
    "requests",
    "Burst of HTTP API requests per token and node, or per IP address, except loopback, for API and file requests "
    "without a valid token. Excess requests get 429. File requests with a valid token, well-formed requests to the "
    "account routes or for single sign-on, and the admin socket do not count."};
constexpr Help api_token_refill_ms{"ms per request", "Refill interval of `api_token_burst`."};
constexpr Help scim_token_burst{"requests",
                                "Burst of SCIM requests and account creations per token and node. They do not count "
                                "against `api_token_burst`. Excess requests get 429."};
constexpr Help scim_token_refill_ms{"ms per request", "Refill interval of `scim_token_burst`."};
constexpr Help http_rejection_burst{
    "responses",
    "Burst of responses to malformed or unauthenticated requests, from all addresses including loopback. Further ones "
    "are delayed by at most this number divided by `http_rejections_per_s` seconds, and close their connections."};
constexpr Help http_rejections_per_s{"per s", "Refill rate of `http_rejection_burst`."};
constexpr Help http_rejections_delayed_max{
    "sockets",
    "Connections that wait for a delayed response. Further ones get their response immediately and are closed."};
constexpr Help report_user_burst{"reports", "Burst of abuse reports per user and node. Excess requests get 429."};
constexpr Help report_user_refill_ms{"ms per report", "Refill interval of `report_user_burst`."};
constexpr Help push_device_burst{
    "pushes",
    "Burst of push notifications per device. Further messages are combined into the next push. Test notifications have "
    "a separate burst of this size per user, above which they get 429."};
constexpr Help push_device_refill_ms{"ms per push", "Refill interval of `push_device_burst`."};
constexpr Help link_preview_user_burst{"previews",
                                       "Burst of link previews per user and node. Excess requests get 429."};
constexpr Help link_preview_user_refill_ms{"ms per preview", "Refill interval of `link_preview_user_burst`."};
constexpr Help http_header_ms{"ms",
                              "Time to receive a request's headers, from the start of the connection or the previous "
                              "response. The connection is then closed."};
constexpr Help http_body_bytes_per_s_min{
    "bytes per s",
    "Minimum rate of a request body, after a grace period of `http_header_ms`. A slower connection is closed."};
constexpr Help http_body_ms_max{"ms",
                                "Time to receive a request body other than a file, at any rate. The server then "
                                "returns 408 and closes the connection."};
constexpr Help http_answer_ms{"ms",
                              "Time that an HTTP request waits for its response. The server then returns 504 and "
                              "abandons the call. A long poll gets 60 s more."};
constexpr Help exchange_idle_ms{
    "ms", "Time that a file transfer may wait for one chunk or for the response before the connection is closed."};
constexpr Help exchange_read_bytes_per_s{"bytes per s", "Upload rate per connection."};
constexpr Help close_ms_max{
    "ms", "Time allowed for a graceful close. The socket is then closed even if the other side has not responded."};
constexpr Help log_in_flight_bytes_max{
    "bytes", "Data queued for the write-ahead log and not yet synced. At the limit, the node stops reading sockets."};
constexpr Help streams_out_max{"streams",
                               "Concurrent outgoing shard snapshot transfers per node. Further receivers must retry."};
constexpr Help streams_in_max{"streams",
                              "Concurrent incoming shard snapshot transfers per node. Further transfers wait."};
constexpr Help stream_bytes_per_s{"bytes per s",
                                  "Bandwidth to which a node throttles all its outgoing snapshot transfers."};
constexpr Help stream_part_bytes{
    "bytes", "Target size of a snapshot chunk. The row that reaches this size is the last in the chunk."};
constexpr Help stream_idle_ms{"ms", "Time after which a stalled snapshot transfer is closed and restarted."};
constexpr Help stream_answer_ms{"ms", "Time to wait for a snapshot chunk before requesting it again."};
constexpr Help moves_node_max{
    "shards", "Concurrent replica moves to one node, and concurrent moves away from it. Further moves wait."};
constexpr Help gone_after_ms{
    "ms", "Failure timeout: time that a node may be unreachable before its shards are re-replicated to other nodes."};
constexpr Help log_tails_bytes_max{
    "bytes", "Raft log that a node keeps in memory for followers. Above it, each shard keeps only its share."};
constexpr Help log_retention_ms{"ms",
                                "Longest absence after which a replica still catches up from the log on disk, instead "
                                "of copying its shard. Values above three days count as three days."};
constexpr Help log_retention_disk_percent{
    "%", "Share of the disk that a process may use for the log that absent replicas and running copies need."};
constexpr Help scrub_interval_ms{
    "ms", "Time from the end of one background scrub of a shard or disk to the start of the next."};
constexpr Help scrub_bytes_per_s{"bytes per s",
                                 "Read rate of a node's shard scrubs and, separately, of its disk check and purge."};
constexpr Help purge_interval_ms{
    "ms", "Time between two purges, which remove deleted content from a node's logs and tables."};
constexpr Help file_sweep_ms{
    "ms",
    "Time between two garbage collection sweeps of a process's files, at most an hour. A file "
    "is deleted after two consecutive sweeps find it unreferenced. After a replica has left, three "
    "sweeps follow at a twentieth of this time."};
constexpr Help clock_jump_ms_max{
    "ms", "Largest clock jump or downtime that is trusted immediately. A larger one delays erasure."};
constexpr Help clock_confirm_ms{
    "ms",
    "Uptime after which a jump above `clock_jump_ms_max` is trusted without confirmation by a peer or an operator."};
constexpr Help overlay_write_ms{"ms", "Time that changed rows stay in memory before they are written to the store."};
constexpr Help overlay_unwritten_bytes_max{
    "bytes", "Changed rows that a node buffers in memory. Above it, they are written to the store immediately."};
constexpr Help overlay_bytes_max{
    "bytes", "Approximate size of a node's row cache. Above it, each shard evicts its least recently used rows."};

}  // namespace chasqui::limit_help
