// One program at a time: a file of one's own in the folder, named for the process. Who puts it there looks whether
// another living process has one, and goes if so: of two that come at once at most one stays.
import { readdir, readFile, rename, unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { ChasquiError } from '../base/error.js';

const prefix = 'lock.';
const tries = 5;

// A process's number may be used again; with its start it is not. "": this system does not tell.
async function startOf(pid: number): Promise<string> {
  const stat = await readFile(`/proc/${String(pid)}/stat`, 'utf8').catch(() => '');
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? '';
}

async function isAlive(path: string): Promise<boolean> {
  const [pid = '', start = ''] = (await readFile(path, 'utf8').catch(() => '')).split(' ');
  if (!/^\d+$/.test(pid)) return false;
  try {
    process.kill(Number(pid), 0); // asks, and harms nobody
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
  return (await startOf(Number(pid))) === start;
}

// FAILED_PRECONDITION: another one has it. Returns how to let go.
export async function lockFolder(folder: string): Promise<() => Promise<void>> {
  for (let attempt = 1; ; attempt++) {
    const mine = `${prefix}${String(process.pid)}.${String(Date.now())}${String(Math.random()).slice(2, 8)}`;
    // Whole before others see it, under a name that nobody else uses.
    await writeFile(join(folder, `new.${mine}`), `${String(process.pid)} ${await startOf(process.pid)}`, {
      flag: 'wx',
      mode: 0o600,
    });
    await rename(join(folder, `new.${mine}`), join(folder, mine));
    const others = (await readdir(folder)).filter((name) => name.startsWith(prefix) && name !== mine);
    let isHeld = false;
    for (const other of others) {
      if (await isAlive(join(folder, other))) isHeld = true;
      else await unlink(join(folder, other)).catch(() => undefined);
    }
    const release = async (): Promise<void> => {
      await unlink(join(folder, mine)).catch(() => undefined);
    };
    if (!isHeld) return release;
    await release();
    if (attempt === tries) {
      throw new ChasquiError('FAILED_PRECONDITION', `${folder} is in use: close the account that has this store open`);
    }
    await sleep(20 + Math.random() * 100);
  }
}
