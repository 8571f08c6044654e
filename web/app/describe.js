// What protoc-gen-es writes holds the description of all messages as bytes. To read them, protobuf would first describe
// descriptions, which takes a slow phone a second. So they are read here, and the page gets what was in them
// (src/described.ts).
import { readFileSync } from 'node:fs';

import { fromBinary } from '@bufbuild/protobuf';
import { base64Decode } from '@bufbuild/protobuf/wire';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';

const described = /\bfileDesc\("([^"]+)"/;

// Fields are most of a descriptor, so each becomes a tuple. The page uses no protobuf JSON, and needs no `jsonName`.
function fieldTuple(field) {
  const { name, number, type, typeName, label, proto3Optional, options } = field;
  if (options) throw new Error(`the field ${name} has options: add them to describe.js and src/described.ts`);
  const oneof = Object.hasOwn(field, 'oneofIndex') ? field.oneofIndex + 1 : 0;
  const tuple = [name, number, type, typeName, label - 1, oneof, Number(proto3Optional)];
  while (!tuple.at(-1)) tuple.pop();
  return JSON.stringify(tuple);
}

// As an object literal, without what is empty.
function literal(value) {
  if (Array.isArray(value)) return `[${value.map(literal).join()}]`;
  if (typeof value !== 'object') return JSON.stringify(value);
  if (value.$typeName === 'google.protobuf.FieldDescriptorProto') return fieldTuple(value);
  // Only the client core reads the journal. Its messages keep their places, because generated code uses the indexes.
  if (value.name?.startsWith('Journal') && value.field) return literal({ name: value.name });
  const said = Object.entries(value).filter(
    ([name, one]) => name !== '$typeName' && one !== undefined && !(Array.isArray(one) && one.length === 0),
  );
  return `{${said.map(([name, one]) => `${name}:${literal(one)}`).join()}}`;
}

export const describe = {
  name: 'describe',
  setup(build) {
    // A tuple has no default value, so the parser of default values can never run.
    build.onLoad({ filter: /\/@bufbuild\/protobuf\/.*\/text-format\.js$/ }, () => ({
      contents: 'export let parseTextFormatEnumValue, parseTextFormatScalarValue;',
    }));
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
