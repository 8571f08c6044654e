// Slows down the disk of one server through the library tests/harness/preload/faulty_disk.cc.
import { realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { programPath } from './processes.mjs';

/** @import { Server } from './server.mjs' */

export class FaultyDisk {
  /** The file that holds the DiskControl of tests/harness/preload/control.h. */
  #control;

  /**
   * The server uses this disk from its next start on.
   * @param {Server} server
   */
  constructor(server) {
    this.#control = join(server.folder, 'disk_control');
    writeFileSync(this.#control, new Uint8Array(4096));
    Object.assign(server.environment, {
      LD_PRELOAD: programPath('libfaulty_disk.so'),
      CHASQUI_FAULTY_DISK: this.#control,
      CHASQUI_FAULTY_DISK_ROOT: realpathSync(server.folder),
    });
  }

  /** @param {number} delayMs The time that is added to each sync. */
  delaySyncs(delayMs) {
    writeFileSync(this.#control, Uint32Array.of(delayMs), { flag: 'r+' }); // Truncating a mapped file would crash the server.
  }
}
