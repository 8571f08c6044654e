// Saves the OpenAPI document of a running server in gen/, and generates the client's types from it.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';

import generateTypes, { astToString } from 'openapi-typescript';

import { Server } from './server.ts';

const server = await Server.start();
const response = await fetch(`${server.url}/v1/openapi.json`);
const document = await response.text();
assert.equal(response.status, 200, document);
await server.kill();

mkdirSync('gen', { recursive: true });
writeFileSync('gen/openapi.json', document);
writeFileSync('gen/api.ts', astToString(await generateTypes(document, { defaultNonNullable: false })));
