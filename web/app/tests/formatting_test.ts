// Tests the formatting parser and the detection of links, with examples, seeded random texts and worst cases.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { formattedElementsMax, nodesOf, parseBlocks } from '../src/formatting/blocks.js';
import type { Inline } from '../src/formatting/inline.js';
import { stripFormatting } from '../src/formatting/strip.js';
import { linkToPreview, previewFor, previewToSend } from '../src/link_preview/rules.js';
import { findSpans, webLinks } from '../src/links.js';
import { Model } from './random/model.js';

const seed = Number(process.env['CHASQUI_SEED'] ?? 1);

function inlineOutline(node: Inline): string {
  if (typeof node === 'string') return node;
  return `${node.tag}⟨${node.tag === 'code' ? node.text : node.children.map(inlineOutline).join('')}⟩`;
}
// Writes each element other than a paragraph as tag⟨content⟩, and separates blocks by "|".
function outline(text: string): string {
  return parseBlocks(text)
    .map((block) => {
      const content = nodesOf(block).map(inlineOutline).join('');
      return block.tag === 'p' ? content : `${block.tag}⟨${content}⟩`;
    })
    .join('|');
}

test('markers_format_text', () => {
  const examples = {
    '*a b* _c_ ~d~ `e`': 'strong⟨a b⟩ em⟨c⟩ s⟨d⟩ code⟨e⟩',
    '*_~`all`~_*': 'strong⟨em⟨s⟨code⟨all⟩⟩⟩⟩',
    '¿*qué*? ("_sí_"), *fin.*': '¿strong⟨qué⟩? ("em⟨sí⟩"), strong⟨fin.⟩',
    '*yes*/*no*': 'strong⟨yes⟩/strong⟨no⟩',
    '*a _b* c_': 'strong⟨a _b⟩ c_',
    '_snake_case_ *2*3*': 'em⟨snake_case⟩ strong⟨2*3⟩',
    '`*a*` and ```b ` c```': 'code⟨*a*⟩ and code⟨b ` c⟩',
    '*مرحبًا*، _بك_': 'strong⟨مرحبًا⟩، em⟨بك⟩',
    '注意：*重要*。运行`ls`吧': '注意：strong⟨重要⟩。运行code⟨ls⟩吧',
    '❤️*🦙*👍🏽': '❤️strong⟨🦙⟩👍🏽',
    '_thanks @ana_.': 'em⟨thanks @ana⟩.',
    '_thanks @ana__': 'em⟨thanks @ana_⟩',
    '_ask @ana_ today_': 'em⟨ask @ana_ today⟩',
    '*https://a.example/b_c*, *@ana_*': 'strong⟨https://a.example/b_c⟩, strong⟨@ana_⟩',
    '> *a*\r\n>\r\n> b\r\nc': 'blockquote⟨strong⟨a⟩\n\nb⟩|c',
    '- a\n* _b_\n3. c\n٤. d': 'ul⟨a\nem⟨b⟩⟩|ol⟨c\nd⟩',
    'a\r\n```\r\n  *b*\r\n- c\r\n```\r\nd': 'a|pre⟨code⟨  *b*\n- c⟩⟩|d',
    '```a```': 'pre⟨code⟨a⟩⟩',
  };
  for (const [text, expected] of Object.entries(examples)) assert.equal(outline(text), expected);
  assert.equal(stripFormatting('> *a*\n- `b`\n7. ~c~\n```\n*d*\n```'), 'a\n• b\n7. c\n*d*');
});

test('ordinary_uses_of_markers_stay_as_typed', () => {
  const examples = [
    ...['snake_case_name', '_private_name', '__init__', '**a**', 'ملف_جديد_هنا', '𠮷_a_', 'e\u0301_a_'],
    ...['2*3*4', '2 * 3 * 4', '(a+b)*c*(d)', '长*宽*高', '~5 or ~6', '-5', '3.14', '2024. A year', '>5', '>', '- '],
    ...['*.js and *.ts', 'src/*/lib/*', '~/a:~/b', '/* a */', 'don`t and won`t', '```open', '``````', '*a\nb*'],
    ...['https://a.example/_b_/(_c_)?_d_&e,*f*', 'a.example/?_b_', '@_ana_ @beto_', 'a_b_@c.example'],
    ...['¯\\_(ツ)_/¯', '^_^ hi ^_^', '*_*', '*️⃣ or*️⃣', '<b>a</b>', '', '\n\na\n'],
  ];
  for (const text of examples) assert.equal(outline(text), text);
});

test('random_nested_styles_parse_to_the_tree_that_they_were_written_from', () => {
  const dice = new Model([], seed);
  const words = ['a', 'año', 'نعم', '明日', '🦙', 'a_b', '2*3', '<i>', 'https://a.example/_b_/c'];
  const generate = (styles: [marker: string, tag: string][]): { text: string; tree: string } => {
    const parts = Array.from({ length: 1 + dice.random(3) }, () => {
      const style = dice.random(2) === 0 && dice.pick(styles);
      const word = dice.pick(words) ?? '';
      if (!style) return { text: word, tree: word };
      const [marker, tag] = style;
      const { text, tree } = generate(tag === 'code' ? [] : styles.filter((other) => other !== style));
      return { text: marker + text + marker, tree: `${tag}⟨${tree}⟩` };
    });
    return { text: parts.map(({ text }) => text).join(' '), tree: parts.map(({ tree }) => tree).join(' ') };
  };
  for (let i = 0; i < 2_000; i++) {
    const { text, tree } = generate(Object.entries({ '*': 'strong', _: 'em', '~': 's', '`': 'code' }));
    assert.equal(outline(text), tree, `CHASQUI_SEED=${seed}: ${text}`);
  }
});

test('random_text_loses_nothing_but_markers', () => {
  const dice = new Model([], seed);
  const pieces = [...'**__~~``   \n\nab1.@(ب明🦙\u0301\ud800', '```', '\r\n', '> ', '- ', '1. ', 'http://a.bc/'];
  const content = (text: string): string => text.replace(/[*_~`>•\s-]/g, '');
  const checkNesting = (node: Inline, outer: string[]): boolean =>
    typeof node === 'string' ||
    node.tag === 'code' ||
    (!outer.includes(node.tag) && node.children.every((child) => checkNesting(child, [...outer, node.tag])));
  for (let i = 0; i < 10_000; i++) {
    const text = Array.from({ length: dice.random(40) }, () => dice.pick(pieces)).join('');
    const context = `CHASQUI_SEED=${seed}: ${JSON.stringify(text)}`;
    assert.equal(content(stripFormatting(text)), content(text), context);
    assert.doesNotMatch(outline(text), /(strong|em|s|code)⟨⟩/, context);
    for (const node of parseBlocks(text).flatMap(nodesOf)) assert.ok(checkNesting(node, []), context);
  }
});

// CPU time does not depend on the machine's load. A quadratic algorithm needs many seconds at this size.
test('the_longest_messages_need_little_time_and_few_elements', (context) => {
  const units = [
    '*',
    '*a ',
    '*a* ',
    '*_~a ',
    ' `',
    'a`',
    '```\na',
    '- a\n> b\n',
    '\n',
    'a-',
    'a.',
    '@abc a.co ',
    '://!',
  ];
  let slowestMs = 0;
  for (const unit of [...units, '.ab?', 'www.!', '(', `${'a-'.repeat(99)} `]) {
    const text = `_ a.b ${unit.repeat(65_536 / unit.length)}`;
    const start = process.cpuUsage();
    const elements = outline(text).split('⟨').length;
    findSpans(text, true);
    const usedMs = process.cpuUsage(start).user / 1_000;
    slowestMs = Math.max(slowestMs, usedMs);
    assert.ok(usedMs < 2_000, `${JSON.stringify(unit)} took ${usedMs} ms`);
    assert.ok(elements <= formattedElementsMax + 5, `${JSON.stringify(unit)} made ${elements} elements`);
  }
  context.diagnostic(`slowest: ${slowestMs} ms`);
});

test('links_are_found_in_styles_and_long_words_but_not_in_code', () => {
  const long = `https://c.example/${'a'.repeat(300)}_(b)`;
  assert.deepEqual(webLinks(`_https://a.example/b_c_ \`https://b.example\` (${long}). example.org a@example.org`), [
    'https://a.example/b_c',
    long,
    'https://example.org',
  ]);
});

test('only_a_whole_public_link_gets_a_preview', () => {
  const own = 'https://chat.example';
  const skipped = `setup.py ${own}/#join=1 https://ana:secret@a.example https://a.example/${'a'.repeat(2_048)}`;
  assert.equal(linkToPreview(`${skipped} *https://b.example/c* https://d.example`, own), 'https://b.example/c');
  const preview = { url: 'https://a.example' };
  assert.equal(previewFor('See https://a.example.', preview), preview);
  const long = `${preview.url} ${'明'.repeat(20_000)}`;
  assert.deepEqual([linkToPreview(long, own), previewToSend(long, preview)], [undefined, undefined]);
  for (const text of ['https://a.example.org', 'https://b.example/?https://a.example', '`https://a.example`'])
    assert.equal(previewFor(text, preview), undefined, text);
  assert.equal(previewFor('javascript:alert(1)', { url: 'javascript:alert(1)' }), undefined);
});
