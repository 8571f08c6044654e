#include "sim/history.h"

namespace chasqui::sim {

Fact::Fact(const Fact& other) : Fact(std::visit([](const auto& known) { return Fact(known); }, other)) {}
Fact::Fact(Fact&& other) noexcept = default;
Fact& Fact::operator=(const Fact& other) {
  return *this = Fact(other);
}
Fact& Fact::operator=(Fact&& other) noexcept = default;
Fact::~Fact() = default;

bool is_tapped(const Fact& fact) {
  return std::visit([]<class Known>(const Known&) { return is_tap<Known>; }, fact);
}

}  // namespace chasqui::sim
