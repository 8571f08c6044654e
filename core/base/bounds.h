// Every limit of the server: default, value in the profile `bench`, unit, and effect. Over 400 lines because it is one
// table, from which `chasquid --print-limits` prints docs/reference/limits.md. Limits are run-time values, since tests,
// benchmarks and the simulator set their own. Those that cannot change without a new format are constants at the end.
#pragma once

#include <cstdint>

// X(name, default, bench, unit, reason and what happens at the limit)
#define CHASQUI_LIMITS(X)                                                                                              \
  X(message_bytes_max, 65536, 65536, "bytes",                                                                          \
    "Size of a message's text or sealed content. A larger message fails with INVALID_ARGUMENT and still consumes its " \
    "send number. An incoming webhook truncates its text instead.")                                                    \
  X(websocket_message_bytes_max, 262144, 262144, "bytes",                                                              \
    "Size of one WebSocket message. A larger one closes the session with code 1009.")                                  \
  X(frames_per_message_max, 1024, 1024, "frames",                                                                      \
    "Protocol frames in one WebSocket message. Exceeding it closes the session.")                                      \
  X(session_unanswered_max, 64, 1024, "requests",                                                                      \
    "In-flight requests per session. At the limit, the server stops reading the socket (backpressure).")               \
  X(push_budget_bytes_max, 1048576, 4194304, "bytes",                                                                  \
    "Unsent data queued per session. Above it, the session is behind and receives only conversation heads.")           \
  X(session_behind_ms_max, 60000, 60000, "ms",                                                                         \
    "Time that a session may be behind without reading any data before it is closed with TOO_SLOW.")                   \
  X(hello_timeout_ms, 10000, 10000, "ms", "Time that a new connection has to send Hello before it is closed.")         \
  X(sockets_before_hello_max, 1024, 20000, "sockets",                                                                  \
    "Connections that have not logged in yet. Above it, a new connection replaces one that has been open for 3 s, or " \
    "is told when to retry. As many HTTP connections again are exempt after a request with a valid token.")            \
  X(hello_per_second, 500, 20000, "per s",                                                                             \
    "Sustained rate of Hello requests. Excess requests fail with UNAVAILABLE and retry_after_ms.")                     \
  X(hello_burst, 1000, 20000, "Hellos", "Burst of Hello requests admitted after an idle period.")                      \
  X(deadline_ms_max, 5000, 5000, "ms",                                                                                 \
    "Request timeout. The request then fails with UNAVAILABLE if it was not proposed, or ABORTED if it was.")          \
  X(command_wait_ms_max, 1000, 1000, "ms",                                                                             \
    "Time that a command may wait to be proposed before it fails with UNAVAILABLE.")                                   \
  X(shard_waiting_commands_max, 4096, 4096, "commands",                                                                \
    "Commands queued for proposal per shard. Excess requests fail with RESOURCE_EXHAUSTED.")                           \
  X(shard_waiting_bytes_max, 8388608, 8388608, "bytes",                                                                \
    "Size of the commands queued for proposal per shard. Excess requests fail with RESOURCE_EXHAUSTED.")               \
  X(raft_entry_bytes_max, 1048576, 1048576, "bytes", "Size of one Raft entry. Larger batches are split.")              \
  X(raft_entry_commands_max, 128, 128, "commands", "Commands per Raft entry. This bounds the time to apply an entry.") \
  X(uncommitted_group_bytes_max, 16777216, 16777216, "bytes",                                                          \
    "Proposed but uncommitted data per shard. Excess requests fail with RESOURCE_EXHAUSTED.")                          \
  X(uncommitted_node_bytes_max, 268435456, 268435456, "bytes",                                                         \
    "Proposed but uncommitted data in all shards of a node. Excess requests fail with RESOURCE_EXHAUSTED.")            \
  X(entries_in_flight_max, 32, 32, "entries",                                                                          \
    "Raft entries per shard that are proposed but not yet applied. The default is half of libraft's window.")          \
  X(log_trailing_entries, 1024, 1024, "entries",                                                                       \
    "Raft entries kept from before the snapshot, so that a follower can catch up after a short outage.")               \
  X(election_timeout_ms, 500, 500, "ms", "Raft election timeout.")                                                     \
  X(heartbeat_ms, 100, 100, "ms", "Raft heartbeat interval.")                                                          \
  X(quiesce_after_ms, 100, 100, "ms", "Idle time after which a shard stops sending Raft heartbeats.")                  \
  X(index_linger_ms, 250, 250, "ms",                                                                                   \
    "Period at which a shard proposes index updates. Those that a user is waiting for take at most 50 ms.")            \
  X(write_linger_ms, 25, 25, "ms", "Batching delay for repeated pushes to a session while its thread is saturated.")   \
  X(index_interval_ms, 200, 200, "ms",                                                                                 \
    "Interval between the index writes of a busy shard. Delivery does not wait for them.")                             \
  X(mark_linger_ms, 50, 50, "ms",                                                                                      \
    "Period at which a shard proposes the watermarks of direct conversations whose sender is connected.")              \
  X(mark_linger_away_ms, 1000, 1000, "ms",                                                                             \
    "Period at which a shard proposes all other delivered and read watermarks.")                                       \
  X(feed_batch_items_max, 256, 256, "items", "Feed items in one NotifyBatch.")                                         \
  X(feed_outstanding_items_max, 65536, 65536, "items",                                                                 \
    "Unacknowledged feed items per shard. At the limit, further items wait in the store.")                             \
  X(feed_kept_event_bytes_max, 1048576, 1048576, "bytes",                                                              \
    "Events that a shard buffers for leaderless shards. Above it, their users receive only the conversation head.")    \
  X(parked_rows_per_s, 4096, 65536, "rows per s",                                                                      \
    "Rate at which a shard sends its backlog to shards that are reachable again. The rest waits in the store.")        \
  X(cursor_linger_ms, 1000, 1000, "ms", "Period at which the feed cursor advances.")                                   \
  X(cursor_rows_max, 4096, 4096, "rows",                                                                               \
    "Acknowledged feed rows that are not yet deleted. At the limit, the feed cursor advances immediately.")            \
  X(page_events_max, 200, 200, "events", "Events in one HistoryPage or SyncPage.")                                     \
  X(page_bytes_max, 131072, 131072, "bytes", "Size of one HistoryPage or SyncPage.")                                   \
  X(devices_max, 10, 10, "devices",                                                                                    \
    "Devices per user, or tokens and incoming webhooks per bot. At the limit, a login fails with RESOURCE_EXHAUSTED "  \
    "until a device is logged out, and creating a token fails with FAILED_PRECONDITION. The replicated state always "  \
    "allows 10, whatever value you set. An embedded login replaces an older one instead.")                             \
  X(handle_bytes_min, 3, 3, "bytes",                                                                                   \
    "Minimum length of a username (handle). A shorter one fails with INVALID_ARGUMENT. A value below 3 acts as 3.")    \
  X(handle_bytes_max, 32, 32, "bytes",                                                                                 \
    "Maximum length of a username (handle). A longer one fails with INVALID_ARGUMENT. A value above 32 acts as 32.")   \
  X(password_bytes_min, 15, 8, "characters",                                                                           \
    "Minimum password length, following NIST SP 800-63B-4 for single-factor login. A shorter password fails with "     \
    "INVALID_ARGUMENT.")                                                                                               \
  X(password_bytes_max, 256, 256, "bytes", "Maximum password length. A longer password fails with INVALID_ARGUMENT.")  \
  X(device_name_bytes_max, 64, 64, "bytes",                                                                            \
    "Length of the name of a device, a bot token or an incoming webhook. A longer name fails with INVALID_ARGUMENT. "  \
    "A value above 64 acts as 64.")                                                                                    \
  X(calls_max, 1024, 4096, "calls",                                                                                    \
    "In-flight HTTP calls per node, for each of: account routes, files, tokens that were valid at their last use, "    \
    "and all other requests. Excess requests fail with RESOURCE_EXHAUSTED.")                                           \
  X(polls_max, 4096, 16384, "polls",                                                                                   \
    "Long polls of `GET /v1/events` that wait at one node. They count neither against `calls_max` nor against "        \
    "`sockets_before_hello_max`. Excess requests get 429.")                                                            \
  X(polls_bot_max, 16, 4096, "polls",                                                                                  \
    "Long polls that wait for the events of one bot, at all nodes together. A further poll ends the oldest with 429.") \
  X(passwords_running_max, 2, 2, "hashes", "Password hashes computed concurrently on worker threads.")                 \
  X(passwords_waiting_max, 64, 4096, "hashes",                                                                         \
    "Password hashes queued for a worker thread. Excess requests fail with RESOURCE_EXHAUSTED.")                       \
  X(reads_outstanding_max, 4096, 65536, "reads", "In-flight store reads. Excess requests fail with UNAVAILABLE.")      \
  X(send_device_burst, 60, 1000000, "sends",                                                                           \
    "Burst of sends per device or bot token and node, over WebSocket and HTTP together. Excess requests fail with "    \
    "RESOURCE_EXHAUSTED.")                                                                                             \
  X(send_device_refill_ms, 200, 1, "ms per send", "Refill interval of `send_device_burst`.")                           \
  X(send_bytes_user_burst, 16777216, 1073741824, "bytes",                                                              \
    "Burst of bytes sent per device or bot token (not per user, despite the name) and node, over WebSocket and HTTP "  \
    "together. Profile pictures count too. Excess requests fail with RESOURCE_EXHAUSTED.")                             \
  X(send_bytes_user_per_ms, 262, 1000000, "bytes per ms", "Refill rate of `send_bytes_user_burst`.")                   \
  X(send_conversation_burst, 200, 1000000, "sends",                                                                    \
    "Burst of sends per conversation, except deletions by a moderator. Excess requests fail with RESOURCE_EXHAUSTED.") \
  X(send_conversation_refill_ms, 20, 1, "ms per send", "Refill interval of `send_conversation_burst`.")                \
  X(send_conversation_deliveries_per_s, 5000, 1000000000, "per s",                                                     \
    "Sustained deliveries to the members of one conversation. This slows the refill of `send_conversation_burst` in "  \
    "large groups.")                                                                                                   \
  X(ack_device_burst, 200, 1000000, "acks",                                                                            \
    "Burst of acknowledgements per session (not per device, despite the name). Excess ones are dropped, and the "      \
    "device repeats them. Over HTTP, `api_token_burst` applies instead.")                                              \
  X(ack_device_refill_ms, 20, 1, "ms per ack", "Refill interval of `ack_device_burst`.")                               \
  X(page_device_burst, 100, 1000000, "requests",                                                                       \
    "Burst of Sync, History, Marks, Lookup-by-ID and other read requests per session (not per device, despite the "    \
    "name). Excess requests fail with RESOURCE_EXHAUSTED. Over HTTP, `api_token_burst` applies instead.")              \
  X(page_device_refill_ms, 50, 1, "ms per request", "Refill interval of `page_device_burst`.")                         \
  X(lookup_user_burst, 50, 1000000, "lookups",                                                                         \
    "Burst of username lookups per stranger and node, over WebSocket and HTTP together. HTTP counts only unknown "     \
    "usernames. On a server with a directory, it applies only to embedded accounts. Excess requests fail with "        \
    "RESOURCE_EXHAUSTED.")                                                                                             \
  X(lookup_user_refill_ms, 300000, 1, "ms per lookup", "Refill interval of `lookup_user_burst`.")                      \
  X(trusted_lookup_user_burst, 2048, 1000000, "lookups",                                                               \
    "Replaces `lookup_user_burst` for all other users, if it is larger.")                                              \
  X(trusted_lookup_user_refill_ms, 20, 1, "ms per lookup",                                                             \
    "Refill interval of `trusted_lookup_user_burst`, at most `lookup_user_refill_ms`.")                                \
  X(group_create_user_burst, 10, 1000000, "groups",                                                                    \
    "Burst of groups created per stranger and node, over WebSocket and HTTP together. Only `send_device_burst` "       \
    "limits other users. Excess requests fail with RESOURCE_EXHAUSTED.")                                               \
  X(group_create_user_refill_ms, 360000, 1, "ms per group", "Refill interval of `group_create_user_burst`.")           \
  X(first_message_user_burst, 20, 1000000, "messages",                                                                 \
    "Burst of messages from one stranger to people who have neither written to nor accepted that stranger. Only "      \
    "`send_device_burst` limits other users. Excess requests fail with RESOURCE_EXHAUSTED.")                           \
  X(first_message_user_refill_ms, 180000, 1, "ms per message", "Refill interval of `first_message_user_burst`.")       \
  X(add_user_burst, 100, 1000000, "people",                                                                            \
    "Burst of people that one stranger adds or invites to groups. Excess requests fail with RESOURCE_EXHAUSTED.")      \
  X(add_user_refill_ms, 10000, 1, "ms per person", "Refill interval of `add_user_burst`.")                             \
  X(trusted_add_user_burst, 4096, 1000000, "people",                                                                   \
    "Replaces `add_user_burst` for users who are not strangers, if it is larger.")                                     \
  X(trusted_add_user_refill_ms, 50, 1, "ms per person",                                                                \
    "Refill interval of `trusted_add_user_burst`, at most `add_user_refill_ms`.")                                      \
  X(registration_address_burst, 600, 1000000, "accounts",                                                              \
    "Burst of sign-ups with a password per IP address, except loopback. Accounts that single sign-on, an "             \
    "administrator or the admin socket creates do not count. Excess requests fail with RESOURCE_EXHAUSTED.")           \
  X(registration_address_refill_ms, 120000, 1, "ms per account", "Refill interval of `registration_address_burst`.")   \
  X(login_address_burst, 1200, 1000000, "logins",                                                                      \
    "Burst of password logins, password changes and account deletions per IP address, except loopback. Excess "        \
    "requests fail with RESOURCE_EXHAUSTED. Reset links count against `api_token_burst` instead.")                     \
  X(login_address_refill_ms, 5000, 1, "ms per login", "Refill interval of `login_address_burst`.")                     \
  X(sso_address_burst, 3600, 1000000, "requests",                                                                      \
    "Burst of single sign-on requests per IP address and node, except loopback. A login takes up to three. Excess "    \
    "requests get 429. If `api_token_burst` and its refill are higher, they apply instead.")                           \
  X(sso_address_refill_ms, 50, 1, "ms per request", "Refill interval of `sso_address_burst`.")                         \
  X(login_failure_burst, 5, 1000000, "failures",                                                                       \
    "Burst of wrong passwords per account and IP address on all routes, and per account for all requests with its "    \
    "tokens. Each node counts separately, and so does each thread of a cluster with a static configuration. Further "  \
    "attempts fail with RESOURCE_EXHAUSTED.")                                                                          \
  X(login_failure_refill_ms, 60000, 1, "ms per failure", "Refill interval of `login_failure_burst`.")                  \
  X(failed_login_entries_max, 300, 300, "entries per hour",                                                            \
    "Audit log entries that one node creates for failed logins. Further failures are counted in a single entry.")      \
  X(blob_bytes_max, 4294967296, 4294967296, "bytes", "Size of one file. A larger upload fails with HTTP 413.")         \
  X(upload_user_burst_mib, 8192, 1073741824, "MiB",                                                                    \
    "Burst of data that one user uploads through one node. Excess uploads fail with HTTP 429.")                        \
  X(upload_user_refill_ms, 5000, 1, "ms per MiB",                                                                      \
    "Refill interval of `upload_user_burst_mib`. The default allows 17280 MiB a day in addition to the burst.")        \
  X(upload_conversation_burst_mib, 32768, 1073741824, "MiB",                                                           \
    "Burst of data uploaded to one conversation. Excess uploads fail with HTTP 429.")                                  \
  X(upload_conversation_refill_ms, 1000, 1, "ms per MiB",                                                              \
    "Refill interval of `upload_conversation_burst_mib`. The default allows 86400 MiB a day in addition to the "       \
    "burst.")                                                                                                          \
  X(upload_guest_burst_mib, 256, 1073741824, "MiB",                                                                    \
    "Burst of data that one guest of a confined application uploads. A file counts as at least 1 MiB. Excess uploads " \
    "fail with HTTP 429, and a larger file with 413.")                                                                 \
  X(upload_guest_refill_ms, 300000, 1, "ms per MiB",                                                                   \
    "Refill interval of `upload_guest_burst_mib`. The default allows 288 MiB a day in addition to the burst.")         \
  X(upload_application_burst_mib, 8192, 1073741824, "MiB",                                                             \
    "Burst of data that all guests of one confined application upload. Excess uploads fail with HTTP 429.")            \
  X(upload_application_refill_ms, 10000, 1, "ms per MiB",                                                              \
    "Refill interval of `upload_application_burst_mib`. The default allows 8640 MiB a day in addition to the burst.")  \
  X(signup_application_burst, 1000, 1000000, "accounts",                                                               \
    "Burst of new guests of one confined application. Further first logins fail with HTTP 429.")                       \
  X(signup_application_refill_ms, 5000, 1, "ms",                                                                       \
    "Refill interval of `signup_application_burst`. The default allows 17280 new guests a day in addition to the "     \
    "burst.")                                                                                                          \
  X(blobs_gathered_max, 1024, 65536, "files",                                                                          \
    "Files being replicated to a majority, in all shards that a node leads. Excess uploads fail with HTTP 503.")       \
  X(connection_address_burst, 4000, 1000000, "sockets",                                                                \
    "Burst of new connections per IP address, except loopback. Excess connections are closed.")                        \
  X(connection_address_refill_ms, 10, 1, "ms per socket", "Refill interval of `connection_address_burst`.")            \
  X(rate_entries_max, 100000, 100000, "entries",                                                                       \
    "Rate-limit buckets in each table. A bucket can be reset once half as many others were used after it.")            \
  X(forward_device_burst, 5, 1000000, "forwards",                                                                      \
    "Burst of forwards per device and node. Messages to the same conversation within a minute count as one, but each " \
    "message that was already forwarded 5 times counts as 5. Excess requests fail with RESOURCE_EXHAUSTED.")           \
  X(forward_device_refill_ms, 12000, 1, "ms per forward", "Refill interval of `forward_device_burst`.")                \
  X(setting_device_burst, 60, 1000000, "requests",                                                                     \
    "Burst of HideEvents, ChangeChat, SetGate, SetPrivacy, SetProfile, SetSetting and device management requests per " \
    "device and "                                                                                                      \
    "node, together with the HTTP requests that make such changes. Excess requests fail with RESOURCE_EXHAUSTED.")     \
  X(setting_device_refill_ms, 1000, 1, "ms per request", "Refill interval of `setting_device_burst`.")                 \
  X(ephemeral_device_burst, 10, 1000000, "requests",                                                                   \
    "Burst of Typing and Watch requests per session (not per device, despite the name). Above it, Typing is dropped "  \
    "and Watch fails with RESOURCE_EXHAUSTED.")                                                                        \
  X(ephemeral_device_refill_ms, 1000, 1, "ms per request", "Refill interval of `ephemeral_device_burst`.")             \
  X(signal_device_burst, 256, 1000000, "KiB",                                                                          \
    "Burst of call signals per session. A signal counts once, and once more for each KiB. Excess requests fail with "  \
    "RESOURCE_EXHAUSTED, and the client repeats them.")                                                                \
  X(signal_device_refill_ms, 20, 1, "ms per KiB", "Refill interval of `signal_device_burst`.")                         \
  X(partial_token_burst, 400, 1000000, "updates",                                                                      \
    "Burst of updates of a streamed answer per bot token and node. They do not count against `api_token_burst`. "      \
    "Excess requests get 429.")                                                                                        \
  X(partial_token_refill_ms, 5, 1, "ms per update", "Refill interval of `partial_token_burst`.")                       \
  X(partial_conversation_burst, 80, 1000000, "updates",                                                                \
    "Burst of updates of streamed answers per conversation. An update counts once more for each KiB of new text. "     \
    "Excess requests get 429.")                                                                                        \
  X(partial_conversation_refill_ms, 25, 1, "ms per update",                                                            \
    "Refill interval of `partial_conversation_burst`. In large groups, `send_conversation_deliveries_per_s` "          \
    "lengthens it.")                                                                                                   \
  X(recount_linger_ms, 1000, 1000, "ms",                                                                               \
    "Delay before a session receives new unread counts, if there is no other update.")                                 \
  X(receipt_pause_ms, 1000, 1000, "ms", "Minimum interval between two receipt frames for one group.")                  \
  X(watchers_user_max, 1024, 65536, "sessions",                                                                        \
    "Sessions that watch one user's presence. Beyond that, a Watch skips the user or fails.")                          \
  X(watchers_shard_max, 65536, 1048576, "pairs",                                                                       \
    "Presence subscriptions (session and watched user) per shard. Beyond that, a Watch skips the user or fails.")      \
  X(ping_interval_ms, 30000, 30000, "ms",                                                                              \
    "Idle time after which a session is pinged. Clients learn it when they connect, and ping first.")                  \
  X(idle_timeout_ms, 75000, 75000, "ms", "Idle time after which the server closes a session.")                         \
  X(message_complete_ms, 30000, 30000, "ms",                                                                           \
    "Time allowed from the first to the last byte of a WebSocket message before the session is closed.")               \
  X(drain_ms, 2000, 2000, "ms", "Period over which a node disconnects its sessions during a graceful shutdown.")       \
  X(tls_handshakes_per_s, 200, 20000, "per s",                                                                         \
    "Rate at which a server starts TLS handshakes. Excess handshakes wait.")                                           \
  X(socket_read_burst_bytes, 4194304, 1073741824, "bytes",                                                             \
    "Burst of data read from one socket. After it, reads are throttled to `socket_read_bytes_per_s`.")                 \
  X(socket_read_bytes_per_s, 1048576, 1073741824, "bytes per s",                                                       \
    "Sustained read rate per socket. A faster sender is throttled.")                                                   \
  X(control_frame_burst, 30, 1000, "frames",                                                                           \
    "Burst of WebSocket pings and pongs per session. Exceeding it closes the session with code 1008.")                 \
  X(control_frame_refill_ms, 100, 1, "ms per frame", "Refill interval of `control_frame_burst`.")                      \
  X(http_header_bytes_max, 8192, 8192, "bytes",                                                                        \
    "Size of an HTTP request line and headers. Above it, the server returns 431 and closes the connection.")           \
  X(http_fields_max, 64, 64, "fields",                                                                                 \
    "Header fields per HTTP request. Above it, the server returns 431 and closes the connection.")                     \
  X(http_target_bytes_max, 4096, 4096, "bytes",                                                                        \
    "Length of an HTTP request's path and query. Above it, the server returns 414 and closes the connection.")         \
  X(http_body_bytes_max, 16384, 16384, "bytes",                                                                        \
    "Size of a request body that the server reads before it has checked the token. On a route that takes no token, a " \
    "larger body gets 413 and its connection is closed.")                                                              \
  X(api_body_bytes_max, 524288, 524288, "bytes",                                                                       \
    "Size of an HTTP API request's body. Above it, the server returns 413 and closes the connection. The admin "       \
    "socket has a fixed limit of 16384 bytes per line instead.")                                                       \
  X(http_bodies_bytes_max, 67108864, 67108864, "bytes",                                                                \
    "Total size of the API request bodies above `http_body_bytes_max` that a node holds. One user can have a quarter " \
    "of it. Excess requests get 429.")                                                                                 \
  X(api_token_burst, 200, 1000000, "requests",                                                                         \
    "Burst of HTTP API requests per token and node, or per IP address, except loopback, for API and file requests "    \
    "without a valid token. Excess requests get 429. File requests with a valid token, well-formed requests to the "   \
    "account routes or for single sign-on, and the admin socket do not count.")                                        \
  X(api_token_refill_ms, 50, 1, "ms per request", "Refill interval of `api_token_burst`.")                             \
  X(scim_token_burst, 5000, 1000000, "requests",                                                                       \
    "Burst of SCIM requests and account creations per token and node. They do not count against `api_token_burst`. "   \
    "Excess requests get 429.")                                                                                        \
  X(scim_token_refill_ms, 10, 1, "ms per request", "Refill interval of `scim_token_burst`.")                           \
  X(http_rejection_burst, 1000, 1000, "responses",                                                                     \
    "Burst of responses to malformed or unauthenticated requests, from all addresses including loopback. Further "     \
    "ones are delayed by at most this number divided by `http_rejections_per_s` seconds, and close their "             \
    "connections.")                                                                                                    \
  X(http_rejections_per_s, 100, 100, "per s", "Refill rate of `http_rejection_burst`.")                                \
  X(http_rejections_delayed_max, 2048, 2048, "sockets",                                                                \
    "Connections that wait for a delayed response. Further ones get their response immediately and are closed.")       \
  X(report_user_burst, 20, 1000000, "reports", "Burst of abuse reports per user and node. Excess requests get 429.")   \
  X(report_user_refill_ms, 600000, 1, "ms per report", "Refill interval of `report_user_burst`.")                      \
  X(push_device_burst, 10, 1000000, "pushes",                                                                          \
    "Burst of push notifications per device. Further messages are combined into the next push. Test notifications "    \
    "have a separate burst of this size per user, above which they get 429.")                                          \
  X(push_device_refill_ms, 3000, 1, "ms per push", "Refill interval of `push_device_burst`.")                          \
  X(link_preview_user_burst, 20, 1000000, "previews",                                                                  \
    "Burst of link previews per user and node. Excess requests get 429.")                                              \
  X(link_preview_user_refill_ms, 3000, 1, "ms per preview", "Refill interval of `link_preview_user_burst`.")           \
  X(http_header_ms, 10000, 10000, "ms",                                                                                \
    "Time to receive a request's headers, from the start of the connection or the previous response. The connection "  \
    "is then closed.")                                                                                                 \
  X(http_body_bytes_per_s_min, 1024, 1024, "bytes per s",                                                              \
    "Minimum rate of a request body, after a grace period of `http_header_ms`. A slower connection is closed.")        \
  X(http_body_ms_max, 120000, 120000, "ms",                                                                            \
    "Time to receive a request body other than a file, at any rate. The server then returns 408 and closes the "       \
    "connection.")                                                                                                     \
  X(http_answer_ms, 15000, 15000, "ms",                                                                                \
    "Time that an HTTP request waits for its response. The server then returns 504 and abandons the call. "            \
    "A long poll gets 60 s more.")                                                                                     \
  X(exchange_idle_ms, 60000, 60000, "ms",                                                                              \
    "Time that a file transfer may wait for one chunk or for the response before the connection is closed.")           \
  X(exchange_read_bytes_per_s, 209715200, 1073741824, "bytes per s", "Upload rate per connection.")                    \
  X(close_ms_max, 5000, 5000, "ms",                                                                                    \
    "Time allowed for a graceful close. The socket is then closed even if the other side has not responded.")          \
  X(log_in_flight_bytes_max, 33554432, 33554432, "bytes",                                                              \
    "Data queued for the write-ahead log and not yet synced. At the limit, the node stops reading sockets.")           \
  X(streams_out_max, 2, 2, "streams",                                                                                  \
    "Concurrent outgoing shard snapshot transfers per node. Further receivers must retry.")                            \
  X(streams_in_max, 2, 2, "streams", "Concurrent incoming shard snapshot transfers per node. Further transfers wait.") \
  X(stream_bytes_per_s, 52428800, 52428800, "bytes per s",                                                             \
    "Bandwidth to which a node throttles all its outgoing snapshot transfers.")                                        \
  X(stream_part_bytes, 262144, 262144, "bytes",                                                                        \
    "Target size of a snapshot chunk. The row that reaches this size is the last in the chunk.")                       \
  X(stream_idle_ms, 30000, 30000, "ms", "Time after which a stalled snapshot transfer is closed and restarted.")       \
  X(stream_answer_ms, 2000, 2000, "ms", "Time to wait for a snapshot chunk before requesting it again.")               \
  X(moves_node_max, 2, 2, "shards",                                                                                    \
    "Concurrent replica moves to one node, and concurrent moves away from it. Further moves wait.")                    \
  X(gone_after_ms, 300000, 300000, "ms",                                                                               \
    "Failure timeout: time that a node may be unreachable before its shards are re-replicated to other nodes.")        \
  X(log_tails_bytes_max, 268435456, 268435456, "bytes",                                                                \
    "Raft log that a node keeps in memory for followers. Above it, each shard keeps only its share, and snapshot "     \
    "transfers that hold back the log are aborted.")                                                                   \
  X(scrub_interval_ms, 172800000, 172800000, "ms",                                                                     \
    "Time from the end of one background scrub of a shard or disk to the start of the next.")                          \
  X(scrub_bytes_per_s, 8388608, 8388608, "bytes per s",                                                                \
    "Read rate of a node's shard scrubs and, separately, of its disk check and purge.")                                \
  X(purge_interval_ms, 172800000, 172800000, "ms",                                                                     \
    "Time between two purges, which remove deleted content from a node's logs and tables.")                            \
  X(file_sweep_ms, 3600000, 3600000, "ms",                                                                             \
    "Time between two garbage collection sweeps of a process's files, at most an hour. A file is deleted after two "   \
    "consecutive sweeps find it unreferenced.")                                                                        \
  X(clock_jump_ms_max, 300000, 300000, "ms",                                                                           \
    "Largest clock jump or downtime that is trusted immediately. A larger one delays erasure.")                        \
  X(clock_confirm_ms, 86400000, 86400000, "ms",                                                                        \
    "Uptime after which a jump above `clock_jump_ms_max` is trusted without confirmation by a peer or an operator.")   \
  X(overlay_write_ms, 5000, 5000, "ms", "Time that changed rows stay in memory before they are written to the store.") \
  X(overlay_unwritten_bytes_max, 4194304, 4194304, "bytes",                                                            \
    "Changed rows that a node buffers in memory. Above it, they are written to the store immediately.")                \
  X(overlay_bytes_max, 67108864, 67108864, "bytes",                                                                    \
    "Approximate size of a node's row cache. Above it, each shard evicts its least recently used rows.")

namespace chasqui {

struct Limits {
#define CHASQUI_LIMIT_MEMBER(name, normal, bench, unit, reason) std::uint64_t name = normal;
  CHASQUI_LIMITS(CHASQUI_LIMIT_MEMBER)
#undef CHASQUI_LIMIT_MEMBER

  // For benches and load: rates that never bite. Printed beside each figure.
  static Limits bench() {
    Limits limits;
#define CHASQUI_LIMIT_BENCH(name, normal, bench_value, unit, reason) limits.name = bench_value;
    CHASQUI_LIMITS(CHASQUI_LIMIT_BENCH)
#undef CHASQUI_LIMIT_BENCH
    return limits;
  }
};

// Identifies a limit in a Note. The numbers are never stored or sent.
enum class LimitId : std::uint8_t {
#define CHASQUI_LIMIT_ID(name, normal, bench, unit, reason) name,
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
constexpr std::uint64_t forwards_viral = 5;    // from here on a message goes on to one conversation at a time
constexpr std::uint64_t pins_max = 3;          // of a conversation
constexpr std::uint64_t tally_pages_max = 25;  // of history, in one HTTP request for reactions or votes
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
