// The rules for what users do to their own devices.
#include <string>

#include "sim/spec/accounts.h"
#include "sim/spec/rules/rules.h"

namespace chasqui::sim::spec {

void http::log_out(Step& step, const api::Empty&, api::Empty&) {
  step.accept();
  step.login->is_out = true;
  step.log_access("logout", step.caller(), any_text);
}

void frames::log_out(Step& step, const client::ClientFrame&, client::ServerFrame& expected) {
  api::Empty empty;
  http::log_out(step, empty, empty);
  expected.mutable_logged_out();
}

void frames::ask_devices(Step& step, const client::ClientFrame&, client::ServerFrame& expected) {
  step.accept();
  for (const auto& [id, login] : step.caller().logins) {
    if (login.is_out || (login.is_link && has_expired(step.state, login))) continue;
    client::DeviceInfo& device = *expected.mutable_devices()->add_devices();
    device.set_device(id);
    device.set_name(login.name);
    device.set_created_ms(login.created_ms);
    device.set_is_online(login.is_connected && !login.is_link);
    device.set_from_link(login.from_link);
    if (login.is_link) device.set_link_expires_ms(login.expires_ms);
  }
}

void frames::name_device(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const std::string name = step.display_name(frame.name_device().name());
  step.refuse_if(name.empty(), client::INVALID_ARGUMENT);
  step.refuse_if(!step.caller().has_login(frame.name_device().device()), client::NOT_FOUND);
  step.accept();
  step.caller().logins[frame.name_device().device()].name = name;
  expected.mutable_device_named()->set_name(name);
}

void frames::end_device(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const std::uint32_t id = frame.end_device().device();
  step.refuse_if(id == step.login->id, client::INVALID_ARGUMENT);
  step.accept();
  expected.mutable_device_ended();
  if (!step.caller().has_login(id)) return;
  step.caller().logins[id].is_out = true;
  step.log_access("device.revoke", step.caller(), any_text);
}

void frames::add_device(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  const client::AddDevice& wanted = frame.add_device();
  check_new_device(step, wanted.name(), wanted.secret_hash());
  step.refuse_if(step.caller().is_embedded(), client::FAILED_PRECONDITION);
  step.refuse_if(wanted.link_s() > 600, client::INVALID_ARGUMENT);
  make_room_for_login(step, step.caller(), 0);
  Login& login = add_login(step.state, step.caller(), wanted.name(), step.state.secrets.at(wanted.secret_hash()),
                           api::Issuer::DEVICE);
  login.issuer.shown.set_device(step.login->id);
  login.login_ms = step.login->login_ms;
  login.used_identity = step.login->used_identity;
  login.is_link = wanted.link_s() != 0;
  if (login.is_link) login.expires_ms = step.state.now_ms + std::int64_t{1'000} * wanted.link_s();
  step.log_access("device_link.create", step.caller(), any_text);
  expected.mutable_device_added()->set_device(login.id);
  expected.mutable_device_added()->set_link_s(wanted.link_s());
}

void frames::renew_device(Step& step, const client::ClientFrame& frame, client::ServerFrame& expected) {
  check_new_device(step, "", frame.renew_device().secret_hash());
  step.accept();
  Login& old = *step.login;
  Login& login =
      add_login(step.state, step.caller(), old.name, step.state.secrets.at(frame.renew_device().secret_hash()), {});
  login.issuer = old.issuer;
  if (!step.caller().is_embedded()) login.issuer.shown.set_time_ms(step.state.now_ms);
  login.login_ms = old.login_ms;
  login.used_identity = old.used_identity;
  login.expires_ms = old.is_link ? 0 : old.expires_ms;
  login.from_link = old.is_link ? old.id : old.from_link;
  old.is_out = true;
  step.log_access(old.is_link ? "login.link" : "device.renew", step.caller(), any_text);
  expected.mutable_device_renewed()->set_device(login.id);
}

}  // namespace chasqui::sim::spec
