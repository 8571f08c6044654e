// The messages that the user has watched being written. They stay expanded, and the view does not scroll back to them.
import type { Message } from '@chasqui/client';

export const streamed = new WeakSet<Message>();
