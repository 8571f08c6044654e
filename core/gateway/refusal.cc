// Converts between a Refusal and its wire format.

#include "core/gateway/gateway.h"

namespace chasqui::gateway {

Refusal refusal_of(const client::Error& error) {
  return {error.code(),
          error.message(),
          error.retry_after_ms(),
          OutboxSeq(error.next_outbox_seq()),
          Seq(error.known_seq()),
          DeviceId(error.device()),
          error.details().SerializeAsString()};
}

client::Error error_of(const Refusal& refusal) {
  client::Error error;
  error.set_code(refusal.code);
  error.set_message(refusal.message);
  error.set_retry_after_ms(refusal.retry_after_ms);
  error.set_next_outbox_seq(refusal.next_outbox_seq.value());
  error.set_known_seq(refusal.known_seq.value());
  error.set_device(static_cast<std::uint32_t>(refusal.device.value()));
  if (!refusal.details.empty()) (void)error.mutable_details()->ParseFromString(refusal.details);
  return error;
}

}  // namespace chasqui::gateway
