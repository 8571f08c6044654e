// Computes and prints the ratios between two servers.
#include "bench/realistic/comparison.h"

#include <algorithm>
#include <cstdio>
#include <string>

#include "absl/strings/str_cat.h"

namespace chasqui::bench::realistic {
namespace {

// The members of a nested object become figures named "OBJECT.MEMBER".
Report flattened(const Report& figures) {
  Report flat;
  for (const auto& figure : figures) {
    if (!figure.value().is_object()) {
      flat[figure.key()] = figure.value();
      continue;
    }
    for (const auto& member : figure.value().get_object()) {
      flat[absl::StrCat(figure.key_c_str(), ".", member.key_c_str())] = member.value();
    }
  }
  return flat;
}

// Returns null unless every pair has contributed a value.
boost::json::value median_of(std::vector<double> values, std::size_t pairs) {
  if (values.size() != pairs) return nullptr;
  std::ranges::sort(values);
  return (values[(pairs - 1) / 2] + values[pairs / 2]) / 2;
}

Report compare_figure(const std::vector<RunPair>& pairs, boost::json::string_view name) {
  std::array<std::vector<double>, 2> numbers;
  std::array<std::string, 2> texts;
  std::vector<double> differences;
  std::vector<double> ratios;
  for (const RunPair& pair : pairs) {
    int found = 0;
    for (std::size_t side = 0; side < pair.size(); ++side) {
      const boost::json::value* value = pair[side].if_contains(name);
      if (value != nullptr && value->is_string()) {
        absl::StrAppend(&texts[side], texts[side].empty() ? "" : ",", value->get_string().c_str());
      } else if (value != nullptr && value->is_number()) {
        numbers[side].push_back(value->to_number<double>());
        ++found;
      }
    }
    if (found < 2) continue;
    differences.push_back(numbers[1].back() - numbers[0].back());
    if (numbers[0].back() > 0) ratios.push_back(numbers[1].back() / numbers[0].back());
  }
  if (!texts[0].empty()) return {{"before", texts[0]}, {"after", texts[1]}};
  Report row{{"before", median_of(numbers[0], pairs.size())},
             {"after", median_of(numbers[1], pairs.size())},
             {"difference", median_of(differences, pairs.size())},
             {"ratio", median_of(ratios, pairs.size())},
             {"ratio_min", nullptr},
             {"ratio_max", nullptr}};
  if (ratios.size() == pairs.size()) {
    row["ratio_min"] = std::ranges::min(ratios);
    row["ratio_max"] = std::ranges::max(ratios);
  }
  return row;
}

}  // namespace

Report compare_runs(const std::vector<RunPair>& pairs) {
  std::vector<RunPair> flat;
  for (const RunPair& pair : pairs) flat.push_back({flattened(pair[0]), flattened(pair[1])});
  Report comparison;
  for (const RunPair& pair : flat) {
    for (const Report& run : pair) {
      for (const auto& figure : run) {
        if (!comparison.contains(figure.key())) comparison[figure.key()] = compare_figure(flat, figure.key());
      }
    }
  }
  return comparison;
}

void print_comparison(const Report& comparison) {
  std::printf("\n%-39s %10s %10s %10s %10s %10s %10s\n", "", "before", "after", "difference", "ratio", "ratio min",
              "ratio max");
  for (const auto& figure : comparison) {
    std::printf("%-39s", figure.key_c_str());
    for (const auto& cell : figure.value().get_object()) {
      const boost::json::value& value = cell.value();
      if (value.is_double()) {
        std::printf(" %10.2f", value.get_double());
      } else {
        std::printf(" %10s", value.is_string() ? value.get_string().c_str() : "-");
      }
    }
    std::puts("");
  }
  std::fflush(stdout);
}

}  // namespace chasqui::bench::realistic
