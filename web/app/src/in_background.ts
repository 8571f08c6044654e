// Runs work that the user has not asked for, and whose failure needs no message because it is repeated or harmless.
// What the user asks for goes through attempt() in results/report.ts, or useAction() in results/action.tsx.
export function inBackground(task: Promise<unknown> | undefined): void {
  task?.catch((error: unknown) => console.debug('a background task has failed', error));
}
