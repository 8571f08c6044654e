// Sends a user's do-not-disturb setting to their sessions. A session that cannot take it yet keeps only the newest.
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

}  // namespace chasqui::gateway
