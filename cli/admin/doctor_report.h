// Collects and prints the results of `chasqui doctor`.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <string>

namespace chasqui::cli {

struct Diagnosis {
  enum class Remark : std::uint8_t { None, Skipped, Warning };  // None of them changes the exit code.

  static Diagnosis skipped(const std::string& reason) { return {"Not checked: " + reason, "", Remark::Skipped}; }
  static Diagnosis warning(const std::string& message) { return {message, "", Remark::Warning}; }

  std::string detail;
  std::string fix = {};  // empty unless the check failed
  Remark remark = Remark::None;
};

class DoctorReport {
 public:
  explicit DoctorReport(bool is_json) : is_json_(is_json) {}

  // Returns false if the check failed. `name` is a literal.
  bool record(const char* name, const Diagnosis& diagnosis);
  // Each check's name and result, without the details, which can contain names and addresses.
  [[nodiscard]] const boost::json::array& results() const { return results_; }
  // Returns the exit code.
  [[nodiscard]] int finish() const;

 private:
  bool is_json_;
  bool passed_ = true;
  boost::json::array checks_;
  boost::json::array results_;
};

}  // namespace chasqui::cli
