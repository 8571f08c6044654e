// The manual's examples, for tests that run them as they stand.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

// Returns the code block of that page whose first line is a comment with `name`.
export function exampleOf(page: string, name: string): string {
  const text = readFileSync(`../../docs/${page}`, 'utf8');
  const code = new RegExp(`\`\`\`\\w+\\n((?://|<!--) ${name}\\b[^]*?)\`\`\``).exec(text)?.[1];
  assert(code !== undefined, `docs/${page} shows no ${name}`);
  return code;
}
