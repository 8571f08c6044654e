// bench_peers: the MQTT and XMPP load generator and the minimal broker. peers.py runs it and supplies all options.
#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <string>

#include "absl/strings/str_cat.h"
#include "bench/peers/broker.h"
#include "bench/peers/loads.h"

namespace chasqui::bench::peers {
namespace {

template <class Number>
void add_required(CLI::App& command, const char* name, Number& value, int min, int max, const char* help) {
  command.add_option(name, value, help)->check(CLI::Range(min, max))->required();
}

void add_load_options(CLI::App& command, LoadOptions& options, int rate_min) {
  add_required(command, "--port", options.client.port, 1, 65'535, "The server's port on 127.0.0.1");
  add_required(command, "--rate", options.messages_per_s, rate_min, 1'000'000, "Messages per second");
  add_required(command, "--warm-up", options.warm_up_s, 0, 3600, "Seconds of traffic before the measurement");
  add_required(command, "--seconds", options.seconds, 1, 3600, "Measured time");
  command.add_flag("--xmpp", options.client.is_xmpp, "Speak XMPP instead of MQTT");
}

void add_population_options(CLI::App& command, realistic::Population& population) {
  add_required(command, "--devices", population.online, 10, 1'000'000, "Connected devices");
  add_required(command, "--conversations", population.direct_chats, 1, 100'000'000, "Direct conversations");
  command.parse_complete_callback([&population] {
    if (population.direct_chats <= population.direct_chats_max()) return;
    fail(absl::StrCat(population.online, " devices can have at most ", population.direct_chats_max(),
                      " conversations: raise --devices or lower --conversations"));
  });
}

Report describe(const realistic::Population& population) {
  boost::json::array chats;
  for (std::size_t chat = 0; chat < population.direct_chats; ++chat) {
    chats.push_back(boost::json::value_from(population.direct_members(chat)));
  }
  return {{"users", population.users()}, {"direct_chats", std::move(chats)}};
}

int run(int argc, char** argv) {
  CLI::App app("The load generator and the minimal broker of `./dev bench peers`");
  app.require_subcommand(1);
  LoadOptions options;
  realistic::Population population;

  CLI::App& realistic = *app.add_subcommand("realistic", "Run the load of bench_realistic");
  std::size_t group_percent = 0;
  add_load_options(realistic, options, 1);
  add_population_options(realistic, population);
  add_required(realistic, "--group-percent", group_percent, 0, 100, "Share of messages that go to groups");
  realistic.add_flag("--archive-read-markers", options.client.archives_read_markers,
                     "Ask the XMPP server to store read markers");

  CLI::App& uniform = *app.add_subcommand("uniform", "Run pairs or groups of one size; --rate 0 saturates the server");
  UniformChats chats;
  add_load_options(uniform, options, 0);
  add_required(uniform, "--chats", chats.count, 1, 100'000, "Pairs or groups");
  add_required(uniform, "--members", chats.members, 2, 1024, "Members of each chat");
  add_required(uniform, "--window", chats.window, 1, 1000, "Messages in flight per sender, with --rate 0");

  CLI::App& broker = *app.add_subcommand("broker", "Run the minimal durable MQTT broker");
  std::string log_path;
  add_required(broker, "--port", options.client.port, 1, 65'535, "The port to listen on at 127.0.0.1");
  broker.add_option("--log", log_path, "The log file to create")->required();

  add_population_options(*app.add_subcommand("population", "Print the users and direct chats of the realistic load"),
                         population);

  CLI11_PARSE(app, argc, argv);
  if (broker.parsed()) run_broker(options.client.port, log_path);
  print_report(realistic.parsed() ? run_realistic(options, population, group_percent)
               : uniform.parsed() ? run_uniform(options, chats)
                                  : describe(population),
               true);
  return 0;
}

}  // namespace
}  // namespace chasqui::bench::peers

int main(int argc, char** argv) {
  return chasqui::bench::peers::run(argc, argv);
}
