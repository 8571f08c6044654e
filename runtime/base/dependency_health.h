// Tells a dependency that keeps failing from one that has failed once. Whoever uses or probes a dependency records each
// outcome here, and runtime/operations/dependency_monitor.h reports the result to the operator.
//
// To add a dependency, add a row to `dependency_kinds`, record its outcomes, and list its name in
// docs/operating/troubleshooting.md. The class is thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/now.h"

namespace chasqui {

enum class Dependency : std::uint8_t { Log, Attachments, SignOn, Link, Majority, AppPush };

struct DependencyKind {
  std::string_view name;  // Scripts and alerts rely on it.
  const char* problem;    // follows "Node 1" or "Nodes 1 and 2"
  const char* advice;
  // It keeps failing after this many failures without a success, if the first and the last are `span_min` apart.
  unsigned failures_min = 3;
  Duration span_min = seconds(10);
  Duration forgotten_after = seconds(900);  // without another failure
};

// In the order of Dependency.
inline constexpr auto dependency_kinds = std::to_array<DependencyKind>({
    {.name = "log",
     .problem = "cannot write the log",
     .advice = "Chat continues, but log lines may be dropped. Check the program or the disk that receives the log."},
    {.name = "attachments", .problem = "cannot store attachments", .advice = "Uploads and downloads may fail."},
    {.name = "sign_on",
     .problem = "cannot use the single sign-on provider",
     .advice = "People cannot log in through it. Check the provider, the network and the oidc settings."},
    {.name = "link",
     .problem = "cannot keep a connection open",
     .advice = "Check the firewall and the MTU between the two nodes, and whether the other one keeps restarting.",
     .failures_min = 6,
     .forgotten_after = seconds(60)},
    {.name = "majority",
     .problem = "cannot serve every conversation",
     .advice = "Start the nodes that are down, and check the network between the nodes.",
     .span_min = seconds(30)},
    {.name = "app_push",
     .problem = "cannot notify a phone app",
     .advice = "Notifications wait for up to a day. Check push.apps, the clock and the network.",
     .forgotten_after = seconds(1'800)},  // A device's retries are up to 15 minutes apart.
});

class DependencyHealth {
 public:
  struct Failing {
    Dependency dependency;
    std::string reason;
  };

  // `part` distinguishes parts that fail independently, such as the links to different nodes. There must be a bounded
  // number of them. Returns true for the first failure after a success.
  bool record(Dependency dependency, const absl::Status& outcome, MonoTime now, std::uint64_t part = 0);
  // Returns whether a part's last outcome was a failure, even if that does not count as failing yet.
  [[nodiscard]] bool is_suspect(Dependency dependency) const;
  // Returns the parts that keep failing. A reason stays the same for as long as its part does.
  [[nodiscard]] std::vector<Failing> failing(MonoTime now);

 private:
  struct Streak {
    MonoTime began;
    MonoTime last;
    unsigned failures = 0;  // at most failures_min
    bool is_failing = false;
    std::string reason = {};
  };

  void forget_old_streaks(MonoTime now);

  mutable std::mutex mutex_;
  std::map<std::pair<Dependency, std::uint64_t>, Streak> streaks_;
};

}  // namespace chasqui
