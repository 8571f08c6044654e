// The two ways in which an operator restores a server.
import { rmSync } from 'node:fs';

import { programPath, run } from '../../../tests/harness/node/processes.mjs';
import type { Server } from './server.js';

// Backs up a running server, and returns a function that restores the backup and starts the server.
type BackUp = (server: Server) => Promise<() => Promise<void>>;

function runBackup(...args: string[]): Promise<unknown> {
  return run(programPath('chasqui'), ['backup', ...args]);
}
async function replaceData(server: Server, write: (data: string) => unknown): Promise<void> {
  await server.kill();
  rmSync(server.data, { recursive: true });
  await write(server.data);
  await server.start();
}

export const backups: Record<string, BackUp> = {
  async the_restore_command(server) {
    const backup = server.store('backup');
    await runBackup('create', '--data-dir', server.data, '--to', backup);
    return () => replaceData(server, (data) => runBackup('restore', '--from', backup, '--data-dir', data));
  },
  async a_copied_directory(server) {
    const copy = (from: string, to: string): Promise<unknown> => run('cp', ['-a', from, to]);
    await server.kill();
    await copy(server.data, server.store('backup'));
    await server.start();
    return () => replaceData(server, (data) => copy(server.store('backup'), data));
  },
};
