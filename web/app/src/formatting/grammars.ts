// Splits code into tokens with highlight.js. Only highlighter.ts imports this, because a grammar can take very long.
import cmake from 'highlight.js/lib/languages/cmake';
import dart from 'highlight.js/lib/languages/dart';
import dockerfile from 'highlight.js/lib/languages/dockerfile';
import elixir from 'highlight.js/lib/languages/elixir';
import haskell from 'highlight.js/lib/languages/haskell';
import http from 'highlight.js/lib/languages/http';
import nginx from 'highlight.js/lib/languages/nginx';
import powershell from 'highlight.js/lib/languages/powershell';
import protobuf from 'highlight.js/lib/languages/protobuf';
import scala from 'highlight.js/lib/languages/scala';
import { common, createLowlight } from 'lowlight';

// The colours are classes of formatting.css.
type Colour = 'keyword' | 'string' | 'number' | 'title' | 'comment';
export type Token = [text: string, colour?: Colour];

export const tokensMax = 2_000; // The rest of the code becomes one token without a colour.

const scopes: Record<Colour, string> = {
  keyword: 'keyword doctag name selector-tag template-tag deletion',
  string: 'string regexp addition link',
  number: 'number literal attr attribute variable template-variable symbol bullet meta',
  title: 'title section type built_in selector-class selector-id',
  comment: 'comment quote',
};
const colours = new Map(
  Object.entries(scopes).flatMap(([colour, names]) => names.split(' ').map((name) => [name, colour as Colour])),
);

const more = { cmake, dart, dockerfile, elixir, haskell, http, nginx, powershell, protobuf, scala };
const lowlight = createLowlight({ ...common, ...more });

type Tree = ReturnType<typeof lowlight.highlight>;

// Throws if the language has no grammar.
export function tokenize(code: string, language: string): Token[] {
  const tokens: Token[] = [];
  const add = (nodes: Tree['children'], colour?: Colour): void => {
    for (const node of nodes) {
      if (node.type === 'element') {
        const [scope = ''] = node.properties.className as string[];
        add(node.children, scope === 'subst' ? undefined : (colours.get(scope) ?? colour));
      } else if (node.type === 'text') {
        const shown = tokens.length < tokensMax - 1 ? colour : undefined;
        const last = tokens.at(-1);
        if (last && last[1] === shown) last[0] += node.value;
        else tokens.push([node.value, shown]);
      }
    }
  };
  add(lowlight.highlight(language, code, { prefix: '' }).children);
  return tokens;
}
