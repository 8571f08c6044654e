// What users, bots and administrators do over the HTTP API.
//
// The workload creates accounts of its own, which it suspends, resets and deletes. They share conversations with the
// simulated devices, whose users also send over HTTP. Nothing is ever forgotten here, so revoked tokens, old passwords
// and used links are tried again and again. Whatever a client chooses is unique only as far as the API requires, so
// different users have the same keys, passwords, secrets and names. The workload expects no particular response; that
// is left to the checkers.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "sim/api/http_clients.h"

namespace chasqui::sim {

class ApiWorkload : public Part {
 public:
  ApiWorkload(Course& course, Parts& world, HttpClients& clients) : Part(course, world), clients_(clients) {}

  void start(const Item& item);

 private:
  using Operation = api::Operation;
  struct Account {
    UserId id;
    std::string handle;
    bool is_bot = false;
    std::vector<DeviceProof> tokens = {};
    std::vector<std::string> passwords = {};
    std::vector<std::string> codes = {};  // TOTP and recovery codes
    std::string totp_secret = {};
  };

  // workload.cc
  template <class List>
  auto& any_of(List& list) {
    return list[dice_.roll(0, list.size() - 1)];
  }
  template <class List>
  auto& usually_last(List& list) {
    return dice_.chance(700'000) ? list.back() : any_of(list);
  }
  std::string unique(const char* prefix);
  // The n-th call with one `scope` returns the same string as the n-th call with any other.
  std::string unique_in(const std::string& scope, const char* prefix);
  void set_new_key(ApiExchange& exchange);     // unique for its caller and conversation
  std::string new_handle(const char* prefix);  // sometimes the previous one again
  std::string any_name();
  Account& any_account(bool prefers_bot);
  UserId any_user();
  // These start a request. It has no token if the user has none.
  ApiExchange as_user(UserId user);
  ApiExchange as_administrator(const std::string& target);
  template <class Request>
  Request& about_user(ApiExchange& exchange, Operation operation) {
    auto& request = exchange.prepare<Request>(operation);
    request.set_user(exchange.target);
    return request;
  }
  void call_later(const ApiExchange& exchange);

  // workload_accounts.cc
  Account& remember(std::uint64_t id, const std::string& handle, bool is_bot);
  std::string new_secret_hash(const std::string& owner, const char* prefix = "secret");
  void call_login(const ApiExchange& exchange, const std::string& secret_hash);
  void create_user();
  void invite();
  void register_with(const std::string& invitation);
  void sign_on();
  void log_in(Account& account);
  void reset_password();
  void redeem(Account& account, const std::string& link);
  void set_up_totp();
  [[nodiscard]] std::string current_code(const Account& account) const;

  // workload_admin.cc
  void create_bot();
  void create_token(Account& bot);
  void create_hook();
  void set_webhook(const Account& bot, bool is_on);
  void suspend();
  void suspend_account(Account& account);
  void suspend_connected_user();
  void revoke();
  void set_role();
  void delete_user();
  void try_old_access(Account& account);
  void list();

  // workload_polls.cc
  void chat_with_polling_bot();
  void poll_and_write(Account& bot, UserId writer, const std::string& cursor, int rounds);
  // workload_groups.cc
  void manage_group();
  void toggle_default_group(const ConversationId& group);
  void remove_owner(const ConversationId& group);

  // workload_messages.cc
  ConversationId any_conversation(UserId user);
  Seq any_event(const ConversationId& conversation);
  void send();
  void write_to_leaver(const Account& leaver, const ApiExchange& departure, const HttpClients::OnSuccess& then);
  void change_message();
  void create_group();
  void change_members();
  void read_history();
  void rename();
  void report();

  // workload_streams.cc
  void stream(const ApiExchange& message);  // by the sender of `message`, to its conversation

  HttpClients& clients_;
  Dice dice_{plan_.seed, Concern::ApiActions, 0};
  std::deque<Account> accounts_;  // callbacks refer to them
  std::uint64_t last_unique_ = 0;
  std::map<std::pair<std::string, std::string>, std::uint64_t> last_in_scope_;  // by scope and prefix
  std::string last_handle_;
};

}  // namespace chasqui::sim
