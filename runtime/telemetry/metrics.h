// Figures for Prometheus, on an HTTP listener of their own (metrics.listen): what each is called and means stands in
// one table, from which docs/reference/metrics.md is printed.
#pragma once

#include <prometheus/collectable.h>
#include <prometheus/exposer.h>

#include <boost/json.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "net/address.h"

namespace chasqui {

class Metrics final : public prometheus::Collectable {
 public:
  // What Reactor::stats() says of each node of this process, and the links to others as its last element.
  using Stats = std::vector<boost::json::object>;
  // Asks for it, from any thread; `done` is called on any.
  using Ask = std::function<void(std::function<void(Stats)> done)>;

  // Answers GET /metrics until it is gone; its threads must be gone before what `ask` asks.
  static absl::StatusOr<std::shared_ptr<Metrics>> listen(const Endpoint& endpoint, Ask ask);
  [[nodiscard]] std::uint16_t port() const;
  void stop() { exposer_.reset(); }

  [[nodiscard]] std::vector<prometheus::MetricFamily> Collect() const override;
  [[nodiscard]] static std::vector<prometheus::MetricFamily> families(const Stats& stats);

 private:
  explicit Metrics(Ask ask) : ask_(std::move(ask)) {}

  Ask ask_;
  std::unique_ptr<prometheus::Exposer> exposer_;
};

// docs/reference/metrics.md.
[[nodiscard]] std::string metrics_markdown();

}  // namespace chasqui
