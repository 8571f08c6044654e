// The files that the audit log is exported to. `chasqui admin audit` prints the same (cli/admin/audit_export.h).
import type { AuditEntry } from './types.js';

const columns = ['category', 'action', 'actor', 'network', 'target', 'detail', 'attempts', 'id'] as const;

// A spreadsheet would evaluate a cell that begins like a formula, so such a cell gets an apostrophe in front.
// If it expects another separator, a cell can also begin after a semicolon, a tab or a line break.
function csvCell(value: string | number = ''): string {
  const text = String(value).replace(/(?<=^|[;\t\r\n])(?=[ "]*[=+\-@\t\r])/g, "'");
  return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

const csvLine = (cells: (string | number | undefined)[]): string => `${cells.map(csvCell).join(',')}\r\n`;

export interface ExportFormat {
  label: string;
  extension: string;
  type: string;
  header: string;
  line: (entry: AuditEntry) => string;
}

export const exportFormats: ExportFormat[] = [
  {
    label: 'CSV',
    extension: 'csv',
    type: 'text/csv',
    header: `\uFEFF${csvLine(['time', ...columns])}`, // Excel needs the byte order mark to read UTF-8.
    line: (entry) => csvLine([new Date(entry.time_ms).toISOString(), ...columns.map((name) => entry[name])]),
  },
  {
    label: 'JSON Lines',
    extension: 'jsonl',
    type: 'application/jsonl',
    header: '',
    line: (entry) => `${JSON.stringify(entry)}\n`,
  },
];
