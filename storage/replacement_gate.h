// Keeps readers from seeing a key range while its rows are replaced.
//
// A replacement deletes table files (range_removal.h), which RocksDB's snapshots do not protect against. It therefore
// waits for the brief readers that began before it, and a long scan asks afterwards whether its range stayed intact.
// All methods may be called from any thread.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace chasqui::storage {

class ReplacementGate {
 public:
  struct Pass {
    std::uint64_t finished = 0;        // the number of replacements that had finished when it was issued
    std::shared_ptr<const void> hold;  // delays the next replacement; a long scan resets it
  };

  [[nodiscard]] Pass enter() const;
  // Waits until no range is being replaced.
  [[nodiscard]] Pass enter_between_replacements() const;
  // Whether no replacement has touched the range since the pass was issued.
  [[nodiscard]] bool is_intact(const Pass& pass, std::string_view begin, std::string_view end) const;
  // The first key of the range that is being replaced.
  [[nodiscard]] std::optional<std::string> current_begin() const;

  // Returns once all earlier passes have released their hold. One replacement runs at a time.
  void begin(const std::string& begin, const std::string& end);
  void finish();

 private:
  using Range = std::pair<std::string, std::string>;

  mutable std::mutex mutex_;
  mutable std::condition_variable has_finished_;
  std::shared_ptr<const void> hold_ = std::make_shared<char>();
  std::uint64_t started_ = 0;
  std::optional<Range> current_;
  std::map<Range, std::uint64_t> last_replacement_;  // its number, counted from 1; one range for each shard
};

}  // namespace chasqui::storage
