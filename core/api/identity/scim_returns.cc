#include "core/api/identity/scim_returns.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/api/groups/scim_group_records.h"
#include "core/api/handlers.h"
#include "core/api/routes.h"
#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/levels.h"
#include "core/gateway/name_text.h"

namespace chasqui::api {
namespace {

// A provider may reactivate an account with one request, and send the person's attributes with the next.
constexpr std::int64_t return_window_ms = 600'000;

std::uint64_t name_digest(const std::string& name) {
  const std::string folded = absl::AsciiStrToLower(absl::StripAsciiWhitespace(name));
  return folded.empty() ? 0 : first_8(secret_hash(folded));
}

state::Scim::Person person_in(const state::Scim& scim) {
  state::Scim::Person person;
  person.set_name(name_digest(scim_person_name(scim)));
  person.set_given_name(name_digest(scim.given_name()));
  person.set_family_name(name_digest(scim.family_name()));
  person.set_external_id(first_8(secret_hash(scim.external_id())));
  return person;
}

// An older version has stored no leaver.
state::Scim::Person leaver_in(const state::Scim& stored) {
  return stored.has_leaver() ? stored.leaver() : person_in(stored);
}

bool is_another_person(const state::Scim::Person& one, const state::Scim::Person& other) {
  const auto differs = [](std::uint64_t a, std::uint64_t b) { return a != 0 && b != 0 && a != b; };
  return differs(one.name(), other.name()) || differs(one.given_name(), other.given_name()) ||
         differs(one.family_name(), other.family_name()) || one.external_id() != other.external_id();
}

std::string request_id(const state::Scim& request) {
  return describe_scim_return(request).id();
}

// The latest request comes last.
std::vector<state::Scim> waiting_requests(const state::Scim& stored) {
  std::vector<state::Scim> requests(stored.waiting().earlier().begin(), stored.waiting().earlier().end());
  if (stored.has_waiting()) requests.emplace_back(stored.waiting()).clear_earlier();
  return requests;
}

void add_waiting_request(const state::Scim& wanted, state::Scim& held) {
  constexpr std::size_t earlier_max = 3;
  const std::string id = request_id(wanted);
  std::vector<state::Scim> earlier = waiting_requests(held);
  std::erase_if(earlier, [&id](const state::Scim& request) { return request_id(request) == id; });
  if (earlier.size() > earlier_max) earlier.erase(earlier.begin());
  const bool is_only_one = earlier.empty() && (held.first_request().empty() || held.first_request() == id);
  held.set_first_request(is_only_one ? id : "*");
  *held.mutable_waiting() = scim_attributes_in(wanted);
  held.mutable_waiting()->set_is_creation(wanted.is_creation());
  held.mutable_waiting()->mutable_earlier()->Assign(earlier.begin(), earlier.end());
}

// Without an ID, the administrator may have seen any request since the person left, even a withdrawn one.
Task<state::Scim> choose_waiting_request(Call& call, const StoredAccount& account,
                                         const ApproveReturnRequest& approval) {
  const state::Scim& stored = account.row.security().scim();
  if (!stored.has_waiting())
    co_await call.fail(client::FAILED_PRECONDITION,
                       "no reactivation of this account is waiting: reactivate the person at the provider first");
  if (!approval.has_request() &&
      (stored.first_request().empty() || stored.first_request() == request_id(stored.waiting())))
    co_return stored.waiting();
  const std::string id(gateway::without_blanks_around(approval.request()));
  for (const state::Scim& request : waiting_requests(stored)) {
    if (absl::EqualsIgnoreCase(request_id(request), id)) co_return request;
  }
  const std::string message =
      absl::StrCat(approval.has_request() ? "that request is not waiting"
                                          : "the provider has sent different requests for this account",
                   ", so nothing was approved: check them with `chasqui admin user show ", account.row.handle(),
                   "`, and choose one with --request ID");
  co_await call.fail(client::FAILED_PRECONDITION, message);
  co_return state::Scim();
}

Task<SignOn> read_scim_leaver(Call& call, const std::string& name) {
  co_await require_scim_level(call, levels::scim_lifecycle);
  const StoredAccount account = co_await resolve_user(call, name);
  SignOn own = co_await read_sign_on(call, account.id);
  if (!own.account.row.security().scim().is_inactive())
    co_await call.fail(
        client::FAILED_PRECONDITION,
        account.row.handle() + " is not deactivated through SCIM: name the account of someone who has left");
  co_return own;
}

// An administrator's decision is about the state that they have seen, so it is not repeated after a conflict.
Task<> commit_scim_decision(Call& call, const SignOn& own, const state::Scim& wanted, const char* action) {
  const bool is_stored = co_await try_change_scim(call, own, wanted, action, "");
  if (!is_stored) co_await give_up_scim_change(call);
}

}  // namespace

bool needs_return_approval(const Call& call, const state::Scim& stored, const state::Scim& wanted) {
  const bool removes_id = wanted.external_id().empty() && !stored.external_id().empty();  // which nobody can approve
  if (wanted.is_inactive() || stored.was_never_active() || removes_id) return false;
  if (stored.is_inactive()) return stored.has_waiting() || is_another_person(leaver_in(stored), person_in(wanted));
  if (call.now().wall.ms - stored.returned_ms() >= return_window_ms) return false;
  // A provider that patches attributes sends them together with `active`, so its later rename is just that.
  if (routes()[call.input.operation].operation == Operation::replace_scim_user)
    return is_another_person(person_in(stored), person_in(wanted));
  return !stored.external_id().empty() && wanted.external_id() != stored.external_id();
}

state::Scim with_employment(const Call& call, const state::Scim& stored, state::Scim wanted) {
  if (call.context.level < levels::scim_lifecycle) return wanted;
  const bool keeps_waiting = wanted.has_waiting();
  wanted = scim_attributes_in(std::move(wanted));
  wanted.set_modified_ms(stored.modified_ms());
  wanted.set_owns_suspension(stored.owns_suspension());
  if (!wanted.is_inactive()) {
    wanted.set_returned_ms(stored.is_inactive() && !stored.was_never_active() ? call.now().wall.ms
                                                                              : stored.returned_ms());
    return wanted;
  }
  wanted.set_was_never_active(stored.was_never_active());
  wanted.set_first_request(stored.first_request());
  if (keeps_waiting) *wanted.mutable_waiting() = stored.waiting();
  *wanted.mutable_leaver() = leaver_in(stored);
  if (!stored.is_inactive()) wanted.mutable_leaver()->MergeFrom(person_in(wanted));  // An erased name stays known.
  return wanted;
}

state::Scim deleted_scim(const Call& call, const state::Scim& stored) {
  state::Scim wanted;
  wanted.set_bot(stored.bot());
  wanted.set_external_id(stored.external_id());
  wanted.set_is_inactive(true);
  wanted.set_is_deleted(true);
  return with_employment(call, stored, std::move(wanted));
}

Task<> hold_scim_return(Call& call, const SignOn& own, const state::Scim& wanted) {
  CHASQUI_ASSERT(!wanted.is_inactive(), "only a reactivation waits");
  co_await require_scim_level(call, levels::scim_lifecycle);
  const state::Scim& stored = own.account.row.security().scim();
  state::Scim held = stored;
  held.set_is_inactive(true);
  held = with_employment(call, stored, std::move(held));
  add_waiting_request(wanted, held);
  const bool is_held = co_await try_change_scim(call, own, held, "scim.hold", "");
  if (!is_held) co_return;
  const std::string& handle = own.account.row.handle();
  const std::string message =
      absl::StrCat("the account ", handle,
                   " stays suspended, because its owner left with another name or externalId: an administrator must "
                   "run `chasqui admin user approve-return ",
                   handle, "` if this is the same person, or else `chasqui admin user release-scim-name ", handle, "`");
  co_await call.fail(client::ALREADY_EXISTS, message);
}

Task<> approve_scim_return(Call& call, const ApproveReturnRequest& request, Empty&) {
  const SignOn seen = co_await read_scim_leaver(call, request.user());
  const state::Scim& stored = seen.account.row.security().scim();
  const state::Scim chosen = co_await choose_waiting_request(call, seen.account, request);
  state::Scim wanted = scim_attributes_in(chosen);
  wanted.set_is_creation(chosen.is_creation());  // Until the next change, the client may repeat its POST.
  if (wanted.external_id() != stored.external_id()) co_await link_external_id(call, seen.user, wanted);
  const SignOn own = co_await read_sign_on(call, seen.user);
  if (own.account.row.security().scim().SerializeAsString() != stored.SerializeAsString())
    co_await give_up_scim_change(call);
  co_await commit_scim_decision(call, own, wanted, "scim.approve");
}

// If the successor was created with the leaver's externalId, that value and its identity are released too.
Task<> release_scim_name(Call& call, const UserRequest& request, Empty& response) {
  const SignOn own = co_await read_scim_leaver(call, request.user());
  const state::Security& security = own.account.row.security();
  state::Scim wanted = deleted_scim(call, security.scim());
  if (security.scim().waiting().is_creation()) {
    wanted.clear_external_id();
    if (!security.identity().empty()) co_await unlink_identity(call, request, response);
  }
  co_await commit_scim_decision(call, own, wanted, "scim.release");
  co_await drop_from_scim_groups(call, UserId(wanted.bot()), own.user);
}

}  // namespace chasqui::api
