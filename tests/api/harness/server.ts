// The launcher with the settings of this suite: no rate limits, few shards and no ballast file.
import { Server as Launcher, type Settings } from '../../harness/node/server.mjs';

export type { Settings };

export class Server extends Launcher {
  constructor(port: number, settings: Settings) {
    super(port, { 'limits.profile': 'bench', 'node.shards': 6, 'storage.ballast_bytes_max': 0, ...settings });
  }
}
