// Any bytes as a peer's identity, as a claim, and as the names of leases, one on each line.
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/identity/agreement.h"
#include "core/identity/bucket_claim.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace chasqui;
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  const std::string store(identity::id_bytes, 's');
  identity::Agreement own({ProcessId(1), store, std::nullopt, {}, false});
  if (const auto theirs = identity::parse_from_peer(bytes)) {
    own.hear(ProcessId(2), store, *theirs);
    CHASQUI_ASSERT(identity::check_peer(ProcessId(1), own.identity(), ProcessId(2), *theirs) ==
                       identity::check_peer(ProcessId(2), *theirs, ProcessId(1), own.identity()),
                   "both sides reach the same verdict");
  }
  own.check_invariants();

  identity::BucketClaim bucket({"https://store/bucket/", {1}, seconds(20)}, {});
  const identity::BucketClaim::Found found{identity::parse_claim(bytes), true, absl::StrSplit(bytes, '\n')};
  const auto decision = bucket.decide({{1}, {1'800'000'000'000}}, own.identity(), found, 1);
  const bool writes = decision.claim || !decision.lease.empty() || !decision.removed_leases.empty();
  CHASQUI_ASSERT(writes == (decision.permit.ok() || absl::IsAborted(decision.permit)), "a refused node writes nothing");
  return 0;
}
