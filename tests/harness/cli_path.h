// The path of the command line under test. `./dev test` sets CHASQUI_TEST_CLI to its build with sanitizers.
#pragma once

#include <cstdlib>
#include <string>

namespace chasqui::e2e {

inline std::string cli_path() {
  const char* path = std::getenv("CHASQUI_TEST_CLI");
  return path != nullptr ? path : CHASQUI_BIN_DIR "/chasqui";
}

}  // namespace chasqui::e2e
