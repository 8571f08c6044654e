// Finds the mention or emoji name that the user is typing. Each function takes the text before the caret.
export interface Trigger {
  start: number; // the offset of the "@" or ":"
  word: string;
}

const tailLength = 64; // longer than any trigger and the character before it
const mention = /(?<![\p{L}\p{M}\p{N}_.@])@([\p{L}\p{M}\p{N}_.]{0,32})$/u;
// The colon must begin a word, which excludes times and addresses.
const emojiName =
  /(?<=^|[\s(\p{Extended_Pictographic}\p{Emoji_Modifier}]|\ufe0f):([+-]1|\p{L}[\p{L}\p{M}\p{N}_]{1,31}):?$/u;
const smiley = /^x?([bcdopsvx])\1*$/i; // as in :DD, :pp and :xD
// As in formatting/inline.ts, a backtick after a Latin letter is an apostrophe.
const closedCode = /```[^]*?```|(?<![\p{Script=Latin}\d`])`[^`\n]+`/gu;
const openCode = /```|(?<![\p{Script=Latin}\d])`[^`\n]*$/u;

function find(pattern: RegExp, before: string): Trigger | undefined {
  const [whole, word] = pattern.exec(before.slice(-tailLength)) ?? [];
  if (whole === undefined || word === undefined || openCode.test(before.replace(closedCode, ' '))) return undefined;
  return { start: before.length - whole.length, word };
}

export function mentionTrigger(before: string): Trigger | undefined {
  return find(mention, before);
}

export function emojiTrigger(before: string): Trigger | undefined {
  const trigger = find(emojiName, before);
  return trigger && !smiley.test(trigger.word) ? trigger : undefined;
}
