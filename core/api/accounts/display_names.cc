#include "core/api/accounts/display_names.h"

#include <cstdint>
#include <utility>

#include <algorithm>
#include "absl/strings/ascii.h"
#include "core/api/handlers.h"
#include "core/base/bounds.h"
#include "core/base/check.h"
#include "core/gateway/name_text.h"
#include "core/gateway/profile_content.h"

namespace chasqui::api {

std::string first_characters(std::string_view utf8, std::uint64_t count) {
  std::string kept;
  for (const char byte : utf8) {
    const bool begins_point = (static_cast<unsigned char>(byte) & 0xC0U) != 0x80U;
    if (begins_point && count-- == 0) break;
    kept += byte;
  }
  return kept;
}

absl::StatusOr<std::string> fit_display_name(const std::string& sent) {
  std::string name = first_characters(gateway::without_blanks_around(sent), bounds::name_points_max);
  std::ranges::replace_if(name, absl::ascii_isspace, ' ');
  client::SetProfile profile;
  profile.set_name(std::move(name));
  if (absl::Status status = gateway::tidy_profile(profile); !status.ok()) return status;
  return profile.name();
}

std::string provider_name_in(const ExternalResponse& claims) {
  return fit_display_name(claims.name()).value_or("");
}

Task<> follow_provider_name(Call& call, SignOn sign_on, const ExternalResponse& claims) {
  CHASQUI_ASSERT(sign_on.account.id, "only an existing account has a name");
  const std::string name = provider_name_in(claims);
  if (name.empty() || secret_hash(name) == sign_on.state.provider_name_hash()) co_return;
  // At the first login, nothing shows whether the name is new. It then yields only to an administrator's correction.
  const bool keeps_name = sign_on.state.provider_name_hash().empty() && sign_on.state.is_name_corrected();
  AccountEdit edit(call, sign_on.user);
  edit->set_set_name(name);
  Query transaction = keeps_name ? Query(edit.query.shard) : edit.query;
  sign_on.state.set_provider_name_hash(secret_hash(name));
  sign_on.state.clear_is_name_corrected();
  add_sign_on_write(call, transaction, sign_on);
  co_await call.try_ask(std::move(transaction));
}

Task<> set_user_name(Call& call, const SetUserNameRequest& request, Empty&) {
  client::SetProfile profile;
  profile.set_name(request.name());
  const absl::Status status = gateway::tidy_profile(profile);
  if (!status.ok()) co_await call.fail(status);
  const StoredAccount account = co_await resolve_user(call, request.user());
  SignOn sign_on = co_await read_sign_on(call, account.id);
  AccountEdit edit(call, account, "user.name", profile.name());
  edit->set_set_name(profile.name());
  sign_on.state.set_is_name_corrected(true);
  add_sign_on_write(call, edit.query, sign_on);
  co_await call.ask(edit.query);
}

}  // namespace chasqui::api
