#include "cli/admin/doctor_report.h"

#include <cstdio>

#include "cli/format/outcome.h"
#include "cli/format/printable.h"

namespace chasqui::cli {

bool DoctorReport::record(const char* name, const Diagnosis& diagnosis) {
  const bool passed = diagnosis.fix.empty();
  passed_ = passed_ && passed;
  boost::json::object check{{"name", name}, {"ok", passed}, {"detail", diagnosis.detail}, {"fix", diagnosis.fix}};
  const char* result = passed ? "ok" : "FAIL";
  if (diagnosis.remark == Diagnosis::Remark::Skipped) {
    check["skipped"] = true;
    result = "skip";
  } else if (diagnosis.remark == Diagnosis::Remark::Warning) {
    check["warning"] = true;
    result = "warn";
  }
  checks_.push_back(std::move(check));
  results_.push_back({{"name", name}, {"result", result}});
  if (is_json_) return passed;
  std::printf("%-4s  %-17s  %s\n", result, name, printable(diagnosis.detail).c_str());
  if (!passed) std::printf("      Fix: %s\n", printable(diagnosis.fix).c_str());
  std::fflush(stdout);
  return passed;
}

int DoctorReport::finish() const {
  if (is_json_) std::puts(boost::json::serialize(boost::json::object{{"ok", passed_}, {"checks", checks_}}).c_str());
  return passed_ ? exit_done : exit_refused;
}

}  // namespace chasqui::cli
