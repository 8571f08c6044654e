// A law as a test of googletest: it holds for the seeds 1 to 50 (../rapidcheck.h).
#pragma once

#include <gtest/gtest.h>
#include <rapidcheck.h>

#define RC_ASSERT(...) ASSERT_TRUE((__VA_ARGS__))
#define RC_GTEST_PROP(suite, name, no_arguments)              \
  void law_##name();                                          \
  GTEST_TEST(suite, name) {                                   \
    for (int seed = 1; seed <= 50 && !HasFailure(); ++seed) { \
      SCOPED_TRACE(seed);                                     \
      rc::draws.seed(seed);                                   \
      law_##name();                                           \
    }                                                         \
  }                                                           \
  void law_##name no_arguments
