// The limits of core/base/bounds.h that limits_test.ts does not try on several routes, and why. A new limit belongs
// either here or in one of the tables of that test.
export const untestedLimits = [
  // Only the WebSocket can exceed these. The descriptions of the rate limits name what bounds HTTP instead.
  `websocket_message_bytes_max frames_per_message_max session_unanswered_max push_budget_bytes_max
  session_behind_ms_max hello_timeout_ms hello_per_second hello_burst ack_device_burst ack_device_refill_ms
  signal_device_burst signal_device_refill_ms call_ring_ms call_silence_ms call_signal_bytes_max relay_credential_s
  page_device_burst page_device_refill_ms ephemeral_device_burst ephemeral_device_refill_ms watchers_user_max
  watchers_shard_max ping_interval_ms idle_timeout_ms message_complete_ms control_frame_burst
  control_frame_refill_ms outbox_window sealed_reaction_bytes_max mentions_max forwards_viral
  everyone_members_burst everyone_members_per_s
  place_name_bytes_max
  contact_name_bytes_max contact_phone_bytes_max preview_bytes_max watched_max watch_ms typing_ms
  marks_asked_max former_listed_max group_picture_bytes group_link_secret_bytes`,
  // Only one HTTP route, or only the file routes, can reach these.
  `blob_bytes_max upload_user_burst_mib upload_user_refill_ms blobs_gathered_max exchange_idle_ms
  exchange_read_bytes_per_s report_user_burst report_user_refill_ms link_preview_user_burst
  link_preview_user_refill_ms push_device_burst push_device_refill_ms polls_max polls_bot_max poll_wait_s_max
  poll_conversations_max tally_pages_max`,
  // net/ enforces these on a connection or an HTTP request, whatever its route.
  `sockets_before_hello_max connection_address_burst connection_address_refill_ms tls_handshakes_per_s
  socket_read_burst_bytes socket_read_bytes_per_s http_header_bytes_max http_fields_max http_target_bytes_max
  http_body_bytes_max api_body_bytes_max http_bodies_bytes_max http_rejection_burst http_rejections_per_s
  http_rejections_delayed_max http_header_ms http_body_bytes_per_s_min http_body_ms_max http_answer_ms close_ms_max`,
  // The shard's leader or its replicated state enforces these, whatever the route of the request.
  `page_bytes_max send_conversation_deliveries_per_s edit_window_ms hidden_ranges_max gates_max group_requests_max
  group_banned_max group_invited_max member_intervals_max payload_overhead_bytes_max`,
  // Only the routes of administrators can reach these. managed_groups_test.ts tries them.
  `automatic_groups_max invitation_groups_max`,
  // Only a search can reach these, and search_test.ts tries them.
  `search_events_user_burst search_events_user_per_s search_scan_events_max search_terms_max search_bytes_max
  search_users_max`,
  // passwords_test.ts tries these on every route that takes a password.
  `login_failure_burst login_failure_refill_ms`,
  // trust_test.ts tries these on every route. They cannot be lower than the limits that they replace.
  `trusted_lookup_user_burst trusted_lookup_user_refill_ms trusted_add_user_burst trusted_add_user_refill_ms`,
  // These are the timers of a streamed answer, which no request can exceed.
  `partial_text_ms partial_text_repeat_ms`,
  // Only the SCIM routes can reach these, and scim_test.ts tries them.
  `scim_token_burst scim_token_refill_ms`,
  // Only confined applications can reach these, and guests_test.ts tries them.
  `upload_guest_burst_mib upload_guest_refill_ms upload_application_burst_mib upload_application_refill_ms
  signup_application_burst signup_application_refill_ms`,
  // The general limit can override these, so limits_test.ts tries them outside its table.
  `sso_address_burst sso_address_refill_ms`,
  // Clients apply these to themselves.
  `client_unanswered_max outbox_messages_max watch_again_ms typing_again_ms`,
  // These are internal: capacities, timers and formats that are the same for all requests.
  `deadline_ms_max command_wait_ms_max shard_waiting_commands_max shard_waiting_bytes_max raft_entry_bytes_max
  raft_entry_commands_max uncommitted_group_bytes_max uncommitted_node_bytes_max entries_in_flight_max
  log_trailing_entries election_timeout_ms heartbeat_ms quiesce_after_ms index_linger_ms write_linger_ms
  index_interval_ms mark_linger_ms mark_linger_away_ms feed_batch_items_max feed_outstanding_items_max
  feed_kept_event_bytes_max parked_rows_per_s cursor_linger_ms cursor_rows_max calls_max passwords_running_max
  passwords_waiting_max reads_outstanding_max failed_login_entries_max rate_entries_max recount_linger_ms
  receipt_pause_ms drain_ms log_in_flight_bytes_max streams_out_max streams_in_max stream_bytes_per_s
  stream_part_bytes stream_idle_ms stream_answer_ms moves_node_max gone_after_ms log_tails_bytes_max
  log_retention_ms log_retention_disk_percent
  scrub_interval_ms scrub_bytes_per_s purge_interval_ms file_sweep_ms clock_jump_ms_max clock_confirm_ms
  overlay_write_ms overlay_unwritten_bytes_max overlay_bytes_max scrub_deleted_groups_max expiries_per_command_max
  chain_checkpoint_events secret_bytes digest_bytes nonce_bytes own_unread_kept mentions_unread_kept
  small_page_events_max floor_links_kept receipt_steps_kept receipt_names_max receipt_events_max
  receipt_counted_max receipt_groups_max
  peer_frame_bytes_max peer_queue_bytes_max peer_queue_raft_bytes_max shards_max`,
].flatMap((names) => names.split(/\s+/));
