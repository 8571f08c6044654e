// A block of code: it scrolls instead of wrapping, and has its language, a copy button and colours.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import type { CodeBlockProps } from '../chat_view/formatted_text.js';
import { texts } from '../i18n.js';
import { attempt } from '../results/report.js';
import { connection } from '../session.js';
import { IconButton } from '../views/icon.js';
import type { Token } from './grammars.js';
import { highlightCode } from './highlighting.js';
import { contentTexts } from './texts.js';

function useTokens(code: string | undefined, language: string | undefined): Token[] | undefined {
  const [result, setResult] = useState<{ code: string; language: string; tokens: Token[] }>();
  const tokens = result?.code === code && result?.language === language ? result?.tokens : undefined;
  const isWanted = code !== undefined && language !== undefined && !tokens;
  useEffect(
    () => (isWanted ? highlightCode(code, language, (tokens) => setResult({ code, language, tokens })) : undefined),
    [code, language, isWanted && connection.value.isOnline], // A failed download is repeated after reconnecting.
  );
  return tokens;
}

export function CodeBlock({ code, language, children, toHighlight }: CodeBlockProps): JSX.Element {
  const t = contentTexts();
  const tokens = useTokens(toHighlight, language);
  const copy = async (): Promise<void> => navigator.clipboard.writeText(code);
  return (
    <div class="code-block" dir="ltr" data-language={language}>
      <IconButton icon="copy" label={t.copyCode} onClick={() => attempt(copy(), texts.value.copied)} />
      <pre role="group" aria-label={t.code} tabIndex={0}>
        <code>
          {tokens?.map(([text, colour]) => (colour ? <span class={`token-${colour}`}>{text}</span> : text)) ?? children}
        </code>
      </pre>
    </div>
  );
}
