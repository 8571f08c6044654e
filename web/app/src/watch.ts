// Renders a view again when the messages or the names that it shows have changed in place.
import { listVersion } from './session.js';

export { useMessage, useMessageAt, watch } from './chat_view/watch_message.js';

export function watchNames(): void {
  void listVersion.value;
}
