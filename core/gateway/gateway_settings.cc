// Sends a user's do-not-disturb and account settings to their sessions. A session that cannot take them yet keeps only
// the newest do-not-disturb, and only the version of the settings.
#include <string>
#include <vector>

#include "core/gateway/frames_out.h"
#include "core/gateway/gateway.h"

namespace chasqui::gateway {

void Gateway::quiet_changed(Now now, UserId user, const std::string& quiet, Outputs& out) {
  const std::vector<SessionId>* of_user = by_user_.find(user);
  client::ServerFrame frame;
  if (of_user == nullptr || !frame.mutable_quiet()->ParseFromString(quiet)) return;
  for (const SessionId id : *of_user) {
    Session& session = *find(id);
    if (frame.quiet().version() <= session.quiet_version) continue;
    session.quiet_version = frame.quiet().version();
    session.unsent_quiet = encode(frame);
    if (session.state == Session::State::Live && !session.behind) tell_missed(now, session, out);
  }
}

void Gateway::settings_changed(Now now, UserId user, const std::string& update, Outputs& out) {
  const std::vector<SessionId>* of_user = by_user_.find(user);
  client::ServerFrame frame;
  if (of_user == nullptr || !frame.mutable_settings_update()->ParseFromString(update)) return;
  for (const SessionId id : *of_user) {
    Session& session = *find(id);
    if (frame.settings_update().version() <= session.settings_version) continue;
    session.settings_version = frame.settings_update().version();
    session.is_settings_version_unsent = session.state != Session::State::Live || session.behind;
    if (!session.is_settings_version_unsent) send(now, session, encode(frame), out);
  }
}

}  // namespace chasqui::gateway
