// Early returns for long sequences of I/O, where any step can fail and the error is passed on unchanged.
#pragma once

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#define CHASQUI_TRY(expression)                                                      \
  do {                                                                               \
    if (absl::Status try_status = (expression); !try_status.ok()) return try_status; \
  } while (false)

// Declares `name` as the value of a StatusOr.
#define CHASQUI_ASSIGN(name, ...)                         \
  auto name##_result = (__VA_ARGS__);                     \
  if (!name##_result.ok()) return name##_result.status(); \
  auto& name = *name##_result  // NOLINT(bugprone-macro-parentheses)
