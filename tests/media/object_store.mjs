// An S3 server (MinIO, which `check` installs), and what it holds as its owner sees it: asked with curl.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { freePort } from '../harness/node/free_port.mjs';
import { end, hasExited, outputPath, start } from '../harness/node/processes.mjs';
import { until } from '../harness/node/until.mjs';

export class ObjectStore {
  bucket = ''; // its URL

  id = 'chasqui';
  secret = 'secret-of-the-object-store';

  // `scheme`: https with a certificate of its own, which is in the file `ca`.
  static async make(folder, scheme) {
    const store = new ObjectStore();
    store.folder = join(folder, 's3');
    mkdirSync(store.folder);
    store.certificates = join(folder, 's3-certificates');
    mkdirSync(store.certificates);
    if (scheme === 'https') store.certify();
    store.address = `${scheme}://127.0.0.1:${await freePort()}`;
    store.bucket = `${store.address}/chat`;
    await store.start();
    store.ask(['-X', 'PUT', store.bucket]);
    return store;
  }
  certify() {
    this.ca = join(this.certificates, 'public.crt');
    const words = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-noenc', '-days', '2'];
    words.push('-subj', '/CN=object store', '-addext', 'subjectAltName=IP:127.0.0.1');
    words.push('-keyout', join(this.certificates, 'private.key'), '-out', this.ca);
    execFileSync('openssl', words, { stdio: 'pipe' });
  }
  async start() {
    const words = [
      'server',
      '--quiet',
      '--address',
      new URL(this.address).host,
      '--certs-dir',
      this.certificates,
      this.folder,
    ];
    // MinIO inherits no variables, because those of the caller could configure it.
    const unset = Object.fromEntries(Object.keys(process.env).map((name) => [name, undefined]));
    const env = {
      ...unset,
      MINIO_ROOT_USER: this.id,
      MINIO_ROOT_PASSWORD: this.secret,
      MINIO_BROWSER: 'off',
      MINIO_DOMAIN: 's3.localhost', // for buckets in the host name
      HOME: this.folder,
    };
    this.process = start('minio', process.env.MINIO, words, env);
    await until('the object store is ready', () => {
      if (hasExited(this.process))
        assert.fail(`MinIO has exited. Its log is:\n${readFileSync(outputPath('minio.log'))}`);
      return this.isReady();
    });
  }
  // MinIO's readiness endpoint succeeds while S3 requests still fail with 503, so this lists the buckets instead.
  isReady() {
    try {
      this.ask([`${this.address}/`]);
      return true;
    } catch {
      return false;
    }
  }
  async kill() {
    await end(this.process, 'SIGKILL');
  }

  ask(words) {
    const signed = ['--aws-sigv4', 'aws:amz:us-east-1:s3', '--user', `${this.id}:${this.secret}`];
    return this.curl([...signed, ...words]);
  }
  curl(words) {
    const trust = this.ca ? ['--cacert', this.ca] : [];
    return execFileSync('curl', ['-sSf', ...trust, ...words], { maxBuffer: 1 << 28, stdio: 'pipe' });
  }
  enableVersioning() {
    const enabled = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>';
    const digest = `x-amz-content-sha256: ${createHash('sha256').update(enabled).digest('hex')}`;
    this.ask([
      '-X',
      'PUT',
      '-H',
      digest,
      '-H',
      'Content-Type: text/xml',
      '--data',
      enabled,
      `${this.bucket}?versioning=`,
    ]);
  }
  // Without the cluster's claim and its nodes' leases.
  names() {
    const list = this.ask([`${this.bucket}?list-type=2`]).toString();
    return [...list.matchAll(/<Key>([^<]*)<\/Key>/g)]
      .map(([, name]) => name)
      .filter((name) => !name.includes('/owner/'));
  }
  get(name) {
    return this.ask([`${this.bucket}/${name}`]);
  }
  put(name, bytes) {
    const file = join(this.folder, '..', 'put'); // S3 must be told its length
    writeFileSync(file, bytes);
    this.ask(['-T', file, `${this.bucket}/${name}`]);
  }
}
