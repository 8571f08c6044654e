// What protoc-gen-es writes holds the description of all messages as bytes. To read them, protobuf would first describe
// descriptions, which takes a slow phone a second. So they are read here, and the page gets what was in them
// (src/described.ts).
import { readFileSync } from 'node:fs';

import { fromBinary } from '@bufbuild/protobuf';
import { base64Decode } from '@bufbuild/protobuf/wire';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';

const described = /\bfileDesc\("([^"]+)"/;

// As an object literal, without what is empty.
function literal(value) {
  if (Array.isArray(value)) return `[${value.map(literal).join()}]`;
  if (typeof value !== 'object') return JSON.stringify(value);
  const said = Object.entries(value).filter(
    ([name, one]) => name !== '$typeName' && one !== undefined && !(Array.isArray(one) && one.length === 0),
  );
  return `{${said.map(([name, one]) => `${name}:${literal(one)}`).join()}}`;
}

export const describe = {
  name: 'describe',
  setup(build) {
    build.onLoad({ filter: /\/gen\/.*_pb\.ts$/ }, ({ path }) => {
      const text = readFileSync(path, 'utf8');
      const [, bytes] = described.exec(text) ?? [];
      if (!bytes) throw new Error(`${path} has no file descriptor in the expected format: update describe.js`);
      const file = literal(fromBinary(FileDescriptorProtoSchema, base64Decode(bytes)));
      const contents = `import { described } from '#described';\n${text.replace(described, () => `described(${file}`)}`;
      return { contents, loader: 'ts' };
    });
  },
};
