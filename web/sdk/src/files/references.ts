// The strings by which the client core's outbox refers to the bytes of a message's attachments. Most are references of
// the store. The other kinds begin with a word that no such reference begins with.
const copyPrefix = 'copy ';
const pairPrefix = 'pair ';

export type Reference =
  | { kind: 'stored'; file: string; rendition?: string }
  // The hash is empty if this device had not learned it when the message was forwarded.
  | { kind: 'copy'; conversation: string; seq: string; hash: string };

export function copyReference(conversation: string, seq: number, hash: string): string {
  return `${copyPrefix}${conversation}/${String(seq)}/${hash}`;
}

export function storedReference(file: string, rendition: string | undefined): string {
  return rendition === undefined ? file : pairPrefix + JSON.stringify([file, rendition]);
}

export function parseReference(text: string): Reference {
  if (text.startsWith(copyPrefix)) {
    const [conversation = '', seq = '', hash = ''] = text.slice(copyPrefix.length).split('/');
    return { kind: 'copy', conversation, seq, hash };
  }
  if (!text.startsWith(pairPrefix)) return { kind: 'stored', file: text };
  const [file, rendition] = JSON.parse(text.slice(pairPrefix.length)) as [string, string];
  return { kind: 'stored', file, rendition };
}

// Returns the references of the store that these need.
export function storedFiles(references: string[]): string[] {
  return references
    .map(parseReference)
    .flatMap((one) =>
      one.kind === 'copy' ? [] : one.rendition === undefined ? [one.file] : [one.file, one.rendition],
    );
}
