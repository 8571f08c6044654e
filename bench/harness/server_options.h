// Command-line options that the benchmarks of real servers share.
#pragma once

#include <CLI/App.hpp>
#include <fstream>
#include <string>

#include "bench/harness/servers.h"

namespace chasqui::bench {

template <class Number>
void add_number(CLI::App& app, const char* name, Number& value, int min, int max, const char* help) {
  app.add_option(name, value, help)->check(CLI::Range(min, max))->capture_default_str();
}

inline void add_server_options(CLI::App& app, Servers::Options& options) {
  add_number(app, "--nodes", options.nodes, 1, 9, "Server processes");
  add_number(app, "--threads", options.threads, 1, 64, "Reactor threads per process (cluster.nodes_per_process)");
  app.add_option("--server", options.program, "Another chasquid to measure")->check(CLI::ExistingFile);
}

inline void add_count_options(CLI::App& app, Servers::Options& options, std::string& profile) {
  CLI::Option* count =
      app.add_flag("--count", options.uses_callgrind, "Count instructions and allocations with Callgrind");
  app.add_option("--profile", profile, "Save the profile of --count in this file, for callgrind_annotate")
      ->needs(count)
      ->check([](const std::string& path) {
        return std::ofstream(path, std::ios::app) ? std::string() : "cannot write " + path;
      });
}

}  // namespace chasqui::bench
