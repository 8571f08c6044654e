// The URL of a simulated push endpoint names its behaviour and its device: "https://push.example/KIND/DEVICE/NUMBER".
// Some are a phone app's, and begin with "app://" instead.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/ids.h"

namespace chasqui::sim {

struct PushEndpoint {
  enum class Kind : char {
    Prompt = 'p',     // accepts every push at once; only plans without faults have it, so deadlines apply
    Flaky = 'f',      // until healing, it is slow, fails and loses responses
    Dead = 'd',       // always times out, even after healing
    Rejecting = 'r',  // always responds with 403
    Gone = 'g',       // always responds with 410
  };

  [[nodiscard]] static PushEndpoint parse(const std::string& url) {
    const std::vector<std::string> parts = absl::StrSplit(url, '/');
    std::uint64_t id = 0;
    if (parts.size() != 6 || !absl::SimpleAtoi(parts[4], &id)) return {};
    return {static_cast<Kind>(parts[3][0]), DeviceId(id)};
  }
  // `number` counts the endpoints of one device. Device IDs repeat among users, so different users share URLs.
  [[nodiscard]] std::string url(std::uint64_t number) const {
    return absl::StrCat(number % 3 == 2 ? "app://phone/" : "https://push.example/",
                        std::string(1, static_cast<char>(kind)), "/", device.value(), "/", number);
  }

  Kind kind = Kind::Dead;
  DeviceId device;
};

}  // namespace chasqui::sim
