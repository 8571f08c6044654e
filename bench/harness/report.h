// A benchmark's results as named values, printed as a table or as JSON.
#pragma once

#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <string>

namespace chasqui::bench {

using Report = boost::json::object;  // null stands for a figure that could not be measured

// The members of a nested object are indented below its name, and keep their spelling.
inline void print_table(const Report& report, bool is_nested = false) {
  for (const auto& entry : report) {
    std::string label(entry.key());
    if (!is_nested) std::replace(label.begin(), label.end(), '_', ' ');
    const boost::json::value& value = entry.value();
    if (value.is_object()) {
      std::puts(label.c_str());
      print_table(value.get_object(), true);
      continue;
    }
    std::printf(is_nested ? "  %-37s " : "%-39s ", label.c_str());
    if (value.is_double()) {
      std::printf("%.2f\n", value.get_double());
    } else if (value.is_string()) {
      std::puts(value.get_string().c_str());
    } else {
      std::puts(value.is_null() ? "not measured" : boost::json::serialize(value).c_str());
    }
  }
}

inline void print_report(const Report& report, bool as_json) {
  if (as_json) {
    std::puts(boost::json::serialize(report).c_str());
  } else {
    print_table(report);
  }
  std::fflush(stdout);
}

}  // namespace chasqui::bench
