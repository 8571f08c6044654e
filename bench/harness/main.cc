#include "bench/harness/main.h"

#include <cstdio>
#include <string_view>
#include <utility>

int main(int argc, char** argv) {
  constexpr std::pair<std::string_view, int (*)(int, char**)> benches[] = {
      {"bench_cold", bench_cold},       {"bench_compare", bench_compare}, {"bench_fill", bench_fill},
      {"bench_group", bench_group},     {"bench_idle", bench_idle},       {"bench_isolation", bench_isolation},
      {"bench_latency", bench_latency}, {"bench_readers", bench_readers}, {"bench_realistic", bench_realistic},
      {"bench_soak", bench_soak},       {"bench_storm", bench_storm},     {"bench_throughput", bench_throughput},
  };
  const std::string_view path = argc > 0 ? argv[0] : "";
  const std::string_view name = path.substr(path.rfind('/') + 1);
  for (const auto& [known, run] : benches) {
    if (name == known) return run(argc, argv);
  }
  std::fprintf(stderr, "bench_servers: call it by the name of a bench, e.g. bench_latency (./dev bench lists them)\n");
  return 2;
}
