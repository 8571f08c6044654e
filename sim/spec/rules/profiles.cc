// The rules for profiles, the directory, privacy and account settings.
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "sim/spec/accounts.h"
#include "sim/spec/guests.h"
#include "sim/spec/notifications.h"
#include "sim/spec/rules/rules.h"

namespace chasqui::sim::spec {
namespace {

void change_profile(Step& step, const client::SetProfile& change) {
  const std::string name = step.display_name(change.name());
  step.refuse_if(!change.picture().empty() && !change.picture().starts_with("\x89PNG"), client::INVALID_ARGUMENT);
  step.accept();
  if (change.has_name()) set_name(step.caller(), name);
  if (change.has_picture()) step.caller().picture = change.picture();
}

void describe_profile(const Step& step, const Account& user, api::Profile& out) {
  out.set_id(user.id.value());
  out.set_handle(user.handle());
  out.set_is_bot(user.is_bot());
  if (user.is_embedded()) out.set_is_guest(true);
  out.set_conversation(ConversationId::direct(user.id, step.caller_id()).str());
  if (!user.is_active()) out.set_is_suspended(true);
  if (user.shown.has_name() && shows_profile(step.state, user, step.caller_id())) out.set_name(user.shown.name());
}

}  // namespace

void http::get_me(Step& step, const api::Empty&, api::Account& expected) {
  step.accept();
  describe_account(step.caller(), expected);
  if (step.caller().is_embedded()) expected.set_is_confined(is_confined(step.state, step.caller_id()));
  if (const std::int64_t expires_ms = expiry_ms(step.state, *step.login)) expected.set_login_expires_ms(expires_ms);
  if (lacks_totp(step.state, *step.login, expected.is_admin())) expected.set_must_set_up_totp(true);
}

void http::edit_profile(Step& step, const api::EditProfileRequest& request, api::Empty&) {
  client::SetProfile change;
  if (request.has_name()) change.set_name(request.name());
  step.refuse_if(request.has_picture() && !absl::Base64Unescape(request.picture(), change.mutable_picture()),
                 client::INVALID_ARGUMENT);
  change_profile(step, change);
}

void frames::set_profile(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  change_profile(step, frame.set_profile());
  expected.mutable_profile_set()->set_name(step.caller().shown.name());
  expected.mutable_profile_set()->set_picture_hash(hash_of_picture(step.caller().picture));
}

void http::get_profile(Step& step, const api::UserRequest& request, api::Profile& expected) {
  const Account& user = step.user(request.user());
  step.accept();
  describe_profile(step, user, expected);
  if (!user.picture.empty() && shows_profile(step.state, user, step.caller_id()))
    expected.set_picture(absl::Base64Escape(user.picture));
}

void frames::look_up(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const client::Lookup& lookup = frame.lookup();
  step.assume(!is_confined(step.state, step.caller_id()) || lookup.handle().empty() != (lookup.user() == 0));
  step.stop_if(lookup.handle().empty() == (lookup.user() == 0), client::INVALID_ARGUMENT);
  const Account& user = step.user(lookup.user() == 0 ? lookup.handle() : absl::StrCat("id:", lookup.user()));
  step.accept();
  client::Profile& profile = *expected.mutable_profile();
  profile.set_user(user.id.value());
  profile.set_handle(user.handle());
  profile.set_is_bot(user.is_bot());
  profile.set_is_guest(user.is_embedded());
  profile.set_is_suspended(!user.is_active());
  if (!shows_profile(step.state, user, step.caller_id())) return;
  profile.set_name(user.shown.name());
  profile.set_picture_hash(hash_of_picture(user.picture));
  if (lookup.picture()) profile.set_picture(user.picture);
}

void http::search_directory(Step& step, const api::SearchRequest& request, api::ProfilePage& expected) {
  step.refuse_if(!step.state.policy.directory, client::PERMISSION_DENIED);
  step.refuse_if(step.caller().is_embedded(), client::PERMISSION_DENIED);
  step.accept();
  for (const auto& [id, user] : step.state.accounts) {
    api::Profile profile;
    describe_profile(step, user, profile);
    if (user.is_active() && !user.is_embedded() && matches_words(user, profile.name(), request.q()))
      *expected.add_items() = profile;
  }
}

void frames::set_privacy(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  step.accept();
  step.caller().privacy.MergeFromString(frame.set_privacy().SerializeAsString());  // the field numbers are the same
  *expected.mutable_privacy_set() = step.caller().privacy;
}

void frames::get_settings(Step& step, const client::ClientFrame&, client::ServerFrame& expected) {
  step.accept();
  expected.mutable_settings()->set_version(step.caller().settings_version);
  for (const auto& [key, value] : step.caller().nicknames) {
    client::Setting& entry = *expected.mutable_settings()->add_entries();
    entry.set_name("nickname");
    entry.set_key(key);
    entry.set_value(value);
  }
}

void frames::set_setting(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  Account& caller = step.caller();
  client::Setting setting = frame.set_setting().setting();
  setting.set_value(step.display_name(setting.value()));
  step.refuse_if(setting.name() != "nickname" || setting.key() == absl::StrCat(caller.id.value()),
                 client::INVALID_ARGUMENT);
  step.accept();
  client::SettingsUpdate& update = *expected.mutable_settings_update();
  if (frame.set_setting().has_if_version() && frame.set_setting().if_version() != caller.settings_version)
    return update.set_version(caller.settings_version);
  update.set_version(step.actual(expected).settings_update().version());
  update.set_previous_version(std::exchange(caller.settings_version, update.version()));
  require(update.version() > update.previous_version(), "the version has not grown");
  *update.mutable_change() = setting;
  caller.nicknames[setting.key()] = setting.value();
  if (setting.value().empty()) caller.nicknames.erase(setting.key());
  expect_frame(step.state, caller.id, expected);
}

}  // namespace chasqui::sim::spec
