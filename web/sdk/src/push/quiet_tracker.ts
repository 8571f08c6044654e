// Holds and changes an Account's do-not-disturb and quiet hours, and emits `quiet`. quiet.ts has the rules.
import type { ConversationHost } from '../chat/conversation_host.js';
import type { HttpRequest } from '../net/http_request.js';
import { doNotDisturbRequest, isQuietAt, quietHoursRequest, quietOf, quietOfResponse } from './quiet.js';
import type { DoNotDisturbOptions, QuietHours, QuietSettings } from './quiet.js';

export class QuietTracker {
  readonly #host: ConversationHost;
  readonly #emit: (settings: QuietSettings) => void;
  #settings: QuietSettings;

  constructor(host: ConversationHost, stored: QuietSettings | undefined, emit: (settings: QuietSettings) => void) {
    this.#host = host;
    this.#settings = stored ?? quietOf();
    this.#emit = emit;
  }

  get settings(): QuietSettings {
    return this.#settings;
  }
  get isQuiet(): boolean {
    return isQuietAt(this.#settings, this.#host.serverTimeMs);
  }

  // `false` ends do-not-disturb.
  setDoNotDisturb(options: DoNotDisturbOptions | false): Promise<void> {
    return this.#change(doNotDisturbRequest(options));
  }
  setHours(hours: QuietHours): Promise<void> {
    return this.#change(quietHoursRequest(hours));
  }
  // Notifies listeners if these settings differ from the current ones.
  update(settings: QuietSettings): void {
    if (JSON.stringify(settings) === JSON.stringify(this.#settings)) return;
    this.#settings = settings;
    this.#emit(settings);
  }

  // The device may report this change, or a later one, before the response arrives.
  async #change(request: HttpRequest): Promise<void> {
    const stored = quietOfResponse(await this.#host.ask('http', request));
    if (stored.version > this.#settings.version) this.update(stored);
  }
}
