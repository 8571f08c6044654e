// Prints the messages of `history` and similar commands on stdout, as lines or as JSON (format/event_text.h).
#pragma once

#include <boost/json.hpp>
#include <string>

#include "cli/args/options.h"
#include "cli/terminal/style.h"
#include "cli/terminal/terminal_pictures.h"

namespace chasqui::cli {

class MessagePrinter {
 public:
  explicit MessagePrinter(const Options& options);

  void print(const boost::json::object& message);

 private:
  [[nodiscard]] std::string where(const boost::json::object& message) const;

  const Options& options_;
  Style style_;
  TerminalPictures pictures_;
};

}  // namespace chasqui::cli
