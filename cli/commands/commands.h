// The commands. Each returns the exit code (outcome.h), having said on stderr what went wrong.
#pragma once

#include "cli/args/options.h"

namespace chasqui::cli {

int run_account(const Options& options);  // register, login
int run_logout(const Options& options);
int run_server(const Options& options);
int run_password(const Options& options);
int run_unregister(const Options& options);
int run_devices(const Options& options);
int run_access(const Options& options);
int run_export(const Options& options);
int run_api(const Options& options);
int run_send(const Options& options);
int run_save(const Options& options);
int run_hide(const Options& options);  // delete --for-me
int run_presence(const Options& options);
int run_privacy(const Options& options);
int run_profile(const Options& options);
int run_receipts(const Options& options);
int run_conversations(const Options& options);
int run_log(const Options& options);
int run_gate(const Options& options);  // block, unblock, accept
int run_requests(const Options& options);
int run_history(const Options& options);
int run_inbox(const Options& options);
int run_group(const Options& options);
int run_chat(const Options& options);
int run_cluster(const Options& options);
int run_admin(const Options& options);
int run_reset_password(const Options& options);
int run_sso(const Options& options);
int run_totp(const Options& options);
int run_token(const Options& options);
int run_report(const Options& options);
int run_directory(const Options& options);
int run_chats(const Options& options);
int run_organize_chat(const Options& options);  // mute, archive, star and the other ChatActions
int run_quiet(const Options& options);          // dnd, quiet-hours
int run_nickname(const Options& options);
int run_starred(const Options& options);
int run_search(const Options& options);
int run_doctor(const Options& options);

}  // namespace chasqui::cli
