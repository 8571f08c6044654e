#include "runtime/operations/diagnostic_bundle.h"

#include <gtest/gtest.h>

#include <string>

namespace chasqui::diagnostic_bundle_test {

TEST(DiagnosticBundle, omits_members_and_warning_texts_that_nobody_has_listed) {
  const boost::json::value status = boost::json::parse(R"({
    "cluster": "canary", "shards": 4, "busiest_user": 12345, "moving": {"canary": 1},
    "processes": [{"process": 1, "address": "canary", "region": "canary-a", "degraded": ["disk"], "digest": "canary"},
                  {"process": 2, "region": "canary-b", "zone": "canary"}],
    "cells": [{"region": "canary-b"}],
    "backup": {"problems": ["canary"], "holdbacks": [{"reason": "gap", "detail": "canary"}]},
    "warnings": [{"code": "future", "subject": "canary", "nodes": [1], "message": "canary"},
                 {"code": "node_degraded", "subject": "disk", "message": "canary"}]})");
  const boost::json::value expected = boost::json::parse(R"({
    "shards": 4, "moving": {},
    "processes": [{"process": 1, "region": "region-1", "degraded": ["disk"]},
                  {"process": 2, "region": "region-2", "zone": "zone-1"}],
    "cells": [{"region": "region-2"}],
    "backup": {"holdbacks": [{"reason": "gap"}]},
    "warnings": [{"code": "future", "nodes": [1]}, {"code": "node_degraded", "subject": "disk"}]})");
  EXPECT_EQ(diagnostic_bundle(status, Config(), {}).at("status"), expected);
}

TEST(DiagnosticBundle, omits_a_series_with_an_unlisted_label_and_says_so) {
  prometheus::MetricFamily family{"backlog", "", prometheus::MetricType::Gauge, {}};
  family.metric.emplace_back().label = {{"node", "1"}, {"bot", "canary"}};
  family.metric.emplace_back().label = {{"node", "1"}, {"queue", "calls"}};
  const std::string metrics = boost::json::serialize(diagnostic_bundle({}, Config(), {family}).at("metrics"));
  EXPECT_EQ(metrics.find("canary"), std::string::npos);
  EXPECT_NE(metrics.find("calls"), std::string::npos);
  EXPECT_NE(metrics.find("omitted"), std::string::npos);
}

}  // namespace chasqui::diagnostic_bundle_test
