#include "core/api/commit.h"

#include <utility>

#include "core/base/check.h"

namespace chasqui::api {
namespace {

// In every release, a state machine reports a conflict without a delay, and a node reports a timeout with one.
bool may_be_stored(const Result& result) {
  return result.code() == client::ABORTED && result.frame.error().retry_after_ms() != 0;
}

}  // namespace

Task<Result> commit(Call& call, Query write) {
  CHASQUI_ASSERT(write.body.has_command(), "only a command can be committed");
  Result first = co_await call.try_ask(write);
  if (!may_be_stored(first)) co_return first;
  Result second = co_await call.try_ask(std::move(write));
  // A refusal of the second copy says nothing about the first.
  if (!second.ok()) co_await call.fail(first.frame.error());
  co_return second;
}

Task<bool> try_commit(Call& call, Query write) {
  const Result result = co_await commit(call, std::move(write));
  if (!result.ok() && result.code() != client::ABORTED) co_await call.fail(result.frame.error());
  co_return result.ok();
}

}  // namespace chasqui::api
