// Switches one mutant on in a program that pass.cc has instrumented. The environment controls it:
//   CHASQUI_MUTANT=SITE=VALUE    The condition at SITE is always "true" or "false". For a call, VALUE is "skip".
//   CHASQUI_MUTATION_HITS=FILE   Writes two 64-bit counters for each site: how often it was false and true.
//   CHASQUI_MUTATION_SITES=1     Prints the sites in the order of those counters, and exits.
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <span>
#include <string_view>

using Site = const char*;

// The linker defines the bounds of the section.
extern const Site sites_begin[] asm("__start_mutation_sites");
extern const Site sites_end[] asm("__stop_mutation_sites");

namespace {

const Site* mutated_site = nullptr;
int forced_value = 0;
std::uint64_t* hits = nullptr;

[[noreturn]] void fail(const char* problem, const char* value) {
  std::fprintf(stderr, "%s: %s\n", value, problem);
  std::_Exit(125);  // programs.py does not count this as a detection.
}

void select_mutant(std::span<const Site> sites, const char* mutant) {
  const std::string_view text = mutant;
  const std::string_view name = text.substr(0, text.find('='));
  const std::string_view value = text.substr(name.size());
  for (const Site& site : sites) {
    if (std::string_view(site).starts_with(name) && site[name.size()] == '\t') mutated_site = &site;
  }
  if (mutated_site == nullptr || (value != "=true" && value != "=false" && value != "=skip"))
    fail("this build has no such mutant: run ./dev mutants for the current names", mutant);
  forced_value = value == "=true" ? 1 : 0;
}

// A mapped file also gets the hits of child processes.
void count_hits(std::span<const Site> sites, const char* path) {
  const std::size_t bytes = 2 * sites.size() * sizeof *hits;
  const int file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  if (file < 0 || ftruncate(file, static_cast<off_t>(bytes)) != 0) fail("cannot create this file", path);
  void* memory = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) fail("cannot map this file", path);
  hits = static_cast<std::uint64_t*>(memory);
  close(file);
}

// Runs before the constructors of global variables.
[[gnu::constructor(101)]] void read_environment() {
  const std::span<const Site> sites(&sites_begin[0], &sites_end[0]);
  if (std::getenv("CHASQUI_MUTATION_SITES") != nullptr) {
    for (const Site site : sites) std::puts(site);
    std::exit(0);
  }
  if (const char* mutant = std::getenv("CHASQUI_MUTANT"); mutant != nullptr && *mutant != 0)
    select_mutant(sites, mutant);
  if (const char* path = std::getenv("CHASQUI_MUTATION_HITS")) count_hits(sites, path);
}

}  // namespace

extern "C" int mutation_point(const Site* site, int value) {
  if (hits != nullptr) ++hits[2 * (site - sites_begin) + value];
  return site == mutated_site ? forced_value : value;
}
