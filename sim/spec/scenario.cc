#include "sim/spec/scenario.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "sim/spec/accounts.h"
#include "sim/spec/cleanup.h"
#include "sim/spec/generator.h"
#include "sim/spec/membership.h"
#include "sim/spec/new_client.h"
#include "sim/spec/notifications.h"
#include "sim/spec/reading.h"
#include "sim/spec/row_damage.h"
#include "sim/spec/sending.h"
#include "sim/spec/stale_nodes.h"
#include "sim/spec/testbed.h"

namespace chasqui::sim::spec {
namespace {

// These settings stay for the whole scenario.
AccountPolicy first_policy(Dice& dice) {
  AccountPolicy policy;
  if (dice.chance(850'000)) policy.sso_issuer = "https://sso.example";
  policy.sso_name = "Example";
  policy.push = dice.chance(900'000);
  if (dice.chance(200'000)) policy.max_login_age_s = 1'401;
  if (dice.chance(300'000)) policy.trust = AccountPolicy::Trust::Organization;
  return policy;
}

void reconfigure(Dice& dice, AccountPolicy& policy) {
  policy.registration = static_cast<AccountPolicy::Registration>(dice.roll(0, 4) / 2);
  policy.require_totp = static_cast<AccountPolicy::RequireTotp>(dice.chance(750'000) ? 0 : policy.directory ? 1 : 2);
  policy.password_login = policy.sso_issuer.empty() || dice.chance(880'000);
  policy.directory = dice.chance(750'000);
  policy.confine_applications = dice.chance(400'000);
  policy.link_previews = dice.chance(600'000);
  policy.sso_creates_accounts = dice.chance(800'000);
  policy.sso_has_groups_claim = dice.chance(800'000);
  policy.sso_subject_claim = dice.chance(650'000) ? "sub" : "oid";
  policy.turn_urls.assign(dice.roll(0, 1), "turn:relay.example");
  policy.sso_return_urls.assign(policy.directory ? 1 : 0, "app:/in");
}

template <class Delivered>
void require_delivered(const char* what, std::map<std::string, Delivered>& due,
                       std::map<std::string, Delivered>& seen) {
  for (const auto& [recipient, delivered] : seen) due[recipient];
  for (const auto& [recipient, expected] : due) require_equal(what + recipient + ": ", expected, seen[recipient]);
}

// Typing, partial texts and call signals are not sent again.
bool has_lasting_effect(const Operation& operation) {
  return !operation.only_reads() && operation.name != "ws.watch" && operation.name != "ws.relay_signal" &&
         operation.name.find("partial") == std::string::npos && operation.name.find("typing") == std::string::npos;
}

// After a loss, a Head may replace a Push, and settings arrive as a whole.
void require_repaired(const std::string& session, const client::ServerMessage& due, const client::ServerMessage& seen) {
  for (const client::ServerFrame& frame : due.frames())
    require(
        frame.has_push() || std::ranges::count(seen.frames(), frame.body_case(), &client::ServerFrame::body_case) > 0,
        session, "the lost frame {", text_of(frame), "} is not repeated");
}

class Runner {
 public:
  Runner(const Scenario& scenario, Outcome& outcome) : scenario_(scenario), outcome_(outcome) {}

  void run() {
    commit(state_, LoggedLevel{levels::newest});
    commit(state_, LoggedCheck{});  // A level applies from the next entry on.
    state_.trace = scenario_.trace;
    state_.policy = first_policy(dice_);
    state_.limits_strangers = !scenario_.is_cluster && dice_.chance(500'000);
    Testbed testbed(state_, dice_, scenario_.is_cluster ? 3 : 1);
    if (dice_.chance(500'000)) testbed.add_cell();
    finish_step(testbed);
    while (outcome_.requests < scenario_.requests) {
      dice_.chance(outcome_.requests == 30 ? 550'000 : 12'000) ? disturb(testbed) : check_request(testbed);
      finish_step(testbed);
    }
    request_ = {};
    check_new_clients(testbed);
    testbed.check_altered_commands();
    if (dice_.chance(600'000)) check_cleanup(state_, testbed.cluster());
    check_row_damage(testbed.cluster(), dice_);
    if (scenario_.is_cluster) outcome_.node_steps += check_stale_nodes(scenario_, dice_);
  }

  [[nodiscard]] std::string describe_request() const {
    if (request_.operation == nullptr) return outcome_.requests == 0 ? "the start" : "the end";
    const Login* login = request_.login;
    const std::string caller = login != nullptr       ? state_.name_of({login->user, login->id})
                               : request_.is_operator ? "the operator"
                                                      : "nobody";
    return absl::StrCat("request ", outcome_.requests, request_.first_response ? ", a retry," : "", " by ", caller,
                        ": ", request_.operation->name, " {", text_of(*request_.body), "}");
  }

 private:
  void disturb(Testbed& testbed) {
    const auto change_settings = [&] {
      reconfigure(dice_, state_.policy);
      testbed.restart(true);
    };
    const std::pair<const char*, std::function<void()>> disturbances[] = {
        {"a cell is added", [&] { testbed.add_cell(); }}, {"the cluster is restored", [&] { testbed.restore(); }},
        {"a link breaks", [&] { testbed.break_link(); }}, {"a node restarts", [&] { testbed.restart(false); }},
        {"the settings change", change_settings},         {"the settings change", change_settings}};
    const auto& [description, apply] =
        outcome_.requests == 30 ? *std::rbegin(disturbances) : any_of(dice_, disturbances);
    if (scenario_.trace) scenario_.trace(description);
    apply();
    generator_.cancel_retry();
  }

  void check_new_clients(Testbed& testbed) {
    int left = 3;
    for (const auto& [id, account] : state_.accounts) {
      const auto login =
          std::ranges::find_if(account.logins, [this](const auto& one) { return can_connect(state_, one.second); });
      if (login != account.logins.end() && left-- > 0) check_new_client(state_, testbed.cluster(), login->second);
    }
  }

  void check_request(Testbed& testbed) {
    if (dice_.chance(250'000)) testbed.change_audience(request_.conversation);
    request_ = generator_.next();
    ++outcome_.requests;
    if (has_losses_ && outcome_.requests > 180 && has_lasting_effect(*request_.operation) && dice_.chance(600'000)) {
      if (scenario_.trace) scenario_.trace("updates are lost");
      testbed.lose_updates();
    }
    check_download(testbed);
    const Response response = testbed.send(request_);
    outcome_.hash =
        xxh3_64(absl::StrCat(outcome_.hash, response.error.message(), response.body->SerializePartialAsString()));
    if (scenario_.trace)
      scenario_.trace(describe_request() + " -> " +
                      (response.error.code() == client::OK ? text_of(*response.body) : text_of(response.error)));
    Step step(state_, request_.login, &response);
    if (const std::unique_ptr<Message> expected = apply_rule(step, request_)) {
      require_equal("response", *expected, *response.body);
      generator_.succeeded(request_, response);
      outcome_.succeeded.insert(request_.operation->name);
    }
    for (const UserId user : std::exchange(state_.reviews_due, {})) review_groups(state_, state_.accounts.at(user));
    call_webhooks(state_);
  }

  // The caller tries to download a file of the conversation that the request is about.
  void check_download(Testbed& testbed) {
    const ConversationId& id = request_.conversation;
    if (request_.login == nullptr || !state_.model.head(id)) return;
    const Login& login = *request_.login;
    const Seq seq(dice_.roll(1, state_.model.head(id).value()));
    const client::Files& files = state_.conversations.at(id).events[seq.value() - 1].payload.files();
    const bool may_moderate = state_.accounts.at(login.user).shown.is_admin() || login.scopes.contains("admin");
    if (files.attachments().empty() || (may_moderate && !state_.reports.empty())) return;
    const bool is_valid = is_usable(state_, login) && !login.is_link && !lacks_totp(state_, login, false) &&
                          (login.scopes.empty() || login.scopes.contains("files"));
    const FileAnswer answer = testbed.download(login, {id, seq, files.attachments(0).hash()});
    if (is_valid && is_visible(state_, id, seq, login.user) && !state_.model.event(id, seq)->erased) {
      require(answer.code == 0 && answer.size_bytes == upload_bytes && !answer.at.empty(),
              "the caller cannot download a visible file");
    } else {
      require(answer.code == client::NOT_FOUND || answer.code == client::PERMISSION_DENIED ||
                  (!is_valid && answer.code == client::UNAUTHENTICATED),
              "the caller's download of a forbidden file is not refused");
    }
  }

  void finish_step(Testbed& testbed) {
    const bool is_lossy = testbed.loses_updates();
    Deliveries seen = testbed.finish_step();
    Deliveries due = std::exchange(state_.due, {});
    outcome_.node_steps = testbed.node_steps();
    for (const auto& [id, frames] : seen.frames) {
      if (frames.frames_size() + due.frames[id].frames_size() == 0) continue;
      const std::string session = "the session of " + state_.name_of(id) + ": ";
      is_lossy ? require_repaired(session, due.frames[id], frames) : require_equal(session, due.frames[id], frames);
    }
    require_delivered("the webhook with the secret ", due.webhooks, seen.webhooks);
    require_delivered("the push to device ", due.pushes, seen.pushes);
    erase_old_events(state_);
    testbed.follow_floors();
  }

  const Scenario& scenario_;
  Outcome& outcome_;
  Dice dice_{scenario_.seed, Concern::Scenario, 0};
  State state_;
  Generator generator_{state_, dice_};
  Request request_;
  const bool has_losses_ = scenario_.is_cluster && dice_.chance(600'000);
};

}  // namespace

Outcome run(const Scenario& scenario) {
  Outcome outcome;
  Runner runner(scenario, outcome);
  try {
    runner.run();
  } catch (const Mismatch& mismatch) {
    outcome.failure = runner.describe_request() + ": " + mismatch.what;
  }
  return outcome;
}

}  // namespace chasqui::sim::spec
