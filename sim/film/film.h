// Records a run, and presents it as one self-contained page or as the story of one message.
//
// The page is film.html with film.css and the scripts beside it, which CMake puts into the program.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "sim/film/message_paths.h"
#include "sim/film/timeline.h"
#include "sim/plan/plan.h"
#include "sim/scenario/names.h"
#include "sim/world.h"

namespace chasqui::sim {

// What the page says about a run.
struct Caption {
  struct Fault {
    std::string label;
    Time from = 0;
    Time to = 0;
    std::string outcome = {};
  };
  std::string title;
  std::string summary;
  bool is_ok = true;
  std::string verdict;
  std::vector<std::string> remarks = {};
  std::vector<Fault> faults = {};
  std::string replay = {};       // the command that runs it again
  std::string explanation = {};  // of a violation, as `why` prints it
};
// For a plan that has no scenario. It lists the faults of servers and links that have happened.
[[nodiscard]] Caption caption_of(const Plan& plan, const Report& report);

class Film {
 public:
  Film(Plan plan, scenario::Names names);
  Film(const Film&) = delete;
  Film& operator=(const Film&) = delete;

  // Records the run that uses these options. Their earlier observer still sees each fact.
  void watch(WorldOptions& options);
  void finish(const Report& report);

  [[nodiscard]] std::string page(const Caption& caption) const;

  // The message that waited longest for its acknowledgement, or for its delivery.
  [[nodiscard]] std::optional<std::size_t> slowest(bool by_delivery) const;
  [[nodiscard]] std::optional<std::size_t> first_refused() const;
  [[nodiscard]] std::optional<std::size_t> last_slow() const;
  [[nodiscard]] std::string story(std::size_t message) const;

 private:
  [[nodiscard]] std::vector<std::size_t> shown_messages() const;
  [[nodiscard]] std::string message_json(std::size_t message) const;
  [[nodiscard]] std::string servers_json() const;
  [[nodiscard]] std::string links_json(bool by_zone) const;
  [[nodiscard]] std::string shards_json() const;
  [[nodiscard]] std::uint64_t microseconds(Time at) const;

  const Plan plan_;
  const scenario::Names names_;
  Timeline timeline_{plan_};
  MessagePaths paths_{plan_, names_, timeline_};
  Time end_ = 0;
  Time violated_at_ = 0;
};

}  // namespace chasqui::sim
