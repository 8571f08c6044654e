// How long an unanswered call rings. It equals bounds::call_ring_ms in the core.
export const ringMs = 45_000;
