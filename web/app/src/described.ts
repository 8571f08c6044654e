// The descriptions of all messages, as describe.js has left them: without what is empty.
import { createFileRegistry, type DescFile } from '@bufbuild/protobuf';
import type { DescriptorProto, EnumDescriptorProto, FileDescriptorProto } from '@bufbuild/protobuf/wkt';

type Said<Whole> = Partial<Whole> & { name: string };

type FieldTuple = [string, number, number, string?, number?, number?, number?];

// The inverse of fieldTuple() in describe.js.
function fieldOf([name, number, type, typeName, label = 0, oneof, isOptional]: FieldTuple): object {
  const field = { name, number, type, typeName, label: label + 1, proto3Optional: isOptional === 1 };
  return oneof ? { ...field, oneofIndex: oneof - 1 } : field;
}
function message({ field = [], nestedType = [], enumType = [], ...said }: Said<DescriptorProto>): DescriptorProto {
  const whole = { oneofDecl: [], extension: [], ...said, field: (field as unknown as FieldTuple[]).map(fieldOf) };
  return { ...whole, nestedType: nestedType.map(message), enumType: enumType.map(enumeration) } as never;
}
function enumeration(said: Said<EnumDescriptorProto>): EnumDescriptorProto {
  return { value: [], ...said } as never;
}

export function described(
  { messageType = [], enumType = [], ...said }: Said<FileDescriptorProto>,
  imports: DescFile[] = [],
): DescFile {
  const file = {
    ...{ $typeName: 'google.protobuf.FileDescriptorProto', package: '', service: [], extension: [], ...said },
    dependency: imports.map(({ proto }) => proto.name),
    messageType: messageType.map(message),
    enumType: enumType.map(enumeration),
  };
  const registry = createFileRegistry(file as never, (name) => imports.find(({ proto }) => proto.name === name));
  return registry.getFile(said.name) as DescFile;
}
