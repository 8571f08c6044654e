// The question that precedes every irreversible or revealing action. views/confirmation.tsx shows it.
import { signal } from '@preact/signals';

export interface Question {
  action: string; // the dialog's title and the label of the confirming button
  text: string; // the consequence
}

export const question = signal<(Question & { answer: (isConfirmed: boolean) => void }) | undefined>(undefined);

// Resolves to false if the user cancels, or if another question is still open.
export function confirm(asked: Question): Promise<boolean> {
  if (question.peek()) return Promise.resolve(false);
  return new Promise((resolve) => {
    const answer = (isConfirmed: boolean): void => {
      question.value = undefined;
      resolve(isConfirmed);
    };
    question.value = { ...asked, answer };
  });
}

export function ifConfirmed(action: string, text: string, run: () => void): void {
  void confirm({ action, text }).then((isConfirmed) => {
    if (isConfirmed) run();
  });
}
