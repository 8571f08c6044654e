// Runs the files in packaging/proxy/ with local addresses and paths. Each function returns one that stops its proxy.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { freePort } from '../../harness/node/free_port.mjs';
import { end, run, start } from '../../harness/node/processes.mjs';
import { certificate, dataFolder, folder } from './environment.mjs';

const key = join(folder, 'key.pem');

// Fails if a replacement does not apply, so that a proxy never runs with an example address.
function writeConfig(name, addresses, replacements) {
  let text = readFileSync(join('packaging/proxy', name), 'utf8');
  const nodes = addresses.map((address, i) => [`10.0.0.${11 + i}:8080`, address]);
  for (const [from, to] of [...nodes, ...replacements]) {
    assert.ok(text.includes(from), `${name} no longer contains "${from}": update tests/deployment/proxy/proxies.mjs`);
    text = text.replaceAll(from, to);
  }
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}

export async function nginx({ host, port }, addresses) {
  await run('ci/local_proxy', ['start', folder, `${host}:${port}`, ...addresses]);
  return () => run('ci/local_proxy', ['stop', folder]);
}

export async function haproxy({ host, port }, addresses) {
  const bundle = join(folder, 'bundle.pem');
  writeFileSync(bundle, Buffer.concat([readFileSync(certificate), readFileSync(key)]), { mode: 0o600 });
  const needRoot = ['chroot /var/lib/haproxy', 'user haproxy', 'group haproxy'];
  const config = writeConfig('haproxy.cfg', addresses, [
    [':::443', `${host}:${port}`],
    ['/etc/haproxy/chat.example.org.pem', `"${bundle}"`],
    ...(process.getuid() === 0 ? [] : needRoot.map((line) => [line, ''])),
  ]);
  await run('haproxy', ['-c', '-f', config]);
  const child = start('haproxy', 'haproxy', ['-db', '-f', config]);
  return () => end(child, 'SIGKILL');
}

// Caddy issues the certificate from its internal CA instead of using ACME. The CA's root is the test's certificate,
// which is not installed in any trust store.
export async function caddy({ host, port }, addresses) {
  const options = `
	admin off
	local_certs
	skip_install_trust
	default_bind ${host}
	http_port ${await freePort()}
	https_port ${port}
	pki {
		ca local {
			root {
				cert "${certificate}"
				key "${key}"
			}
		}
	}
`;
  const config = writeConfig('Caddyfile', addresses, [
    ['\n{\n', `\n{${options}`],
    ['chat.example.org', 'localhost'],
  ]);
  const { admin, apps } = JSON.parse(await run('caddy', ['adapt', '--config', config]));
  assert.equal(admin.disabled, true);
  assert.equal(apps.pki.certificate_authorities.local.install_trust, false);
  for (const { issuers } of apps.tls.automation.policies) assert.deepEqual(issuers, [{ module: 'internal' }]);
  const home = { HOME: dataFolder, XDG_DATA_HOME: dataFolder, XDG_CONFIG_HOME: dataFolder };
  const child = start('caddy', 'caddy', ['run', '--config', config], home);
  return () => end(child, 'SIGKILL');
}
