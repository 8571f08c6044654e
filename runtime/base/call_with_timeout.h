// Bounds a call that cannot be cancelled, such as any access to a network mount whose server is down.
#pragma once

#include <chrono>
#include <future>
#include <optional>
#include <thread>
#include <type_traits>
#include <utility>

namespace chasqui {

// Runs `work` on its own thread, and returns nullopt if it has not finished within `timeout`. The thread then stays
// behind, so `work` must own all that it uses, and a process must not call this repeatedly.
template <class Work>
[[nodiscard]] std::optional<std::invoke_result_t<Work>> call_with_timeout(std::chrono::seconds timeout, Work work) {
  std::packaged_task<std::invoke_result_t<Work>()> task(std::move(work));
  auto result = task.get_future();
  std::thread(std::move(task)).detach();
  if (result.wait_for(timeout) != std::future_status::ready) return std::nullopt;
  return result.get();
}

}  // namespace chasqui
