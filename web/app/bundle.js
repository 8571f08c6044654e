// bundle.js CORE OUTPUT: the client for browsers as files of C++ text, to be compiled into chasquid (net/http/web_files.h).
//
// Everything is compressed here, once. The page's policy names its one script by its hash; what that loads (boot.js) may
// load more, and nobody else may run anything.
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, constants, gzipSync } from 'node:zlib';

import { build, transformSync } from 'esbuild';

import { bundleElement, usual } from './bundle_element.js';
import { describe } from './describe.js';
import { adaptEmojiPicker, emojiData, emojiPolicy } from './emoji.js';

const here = dirname(fileURLToPath(import.meta.url));
const [corePath, output] = process.argv.slice(2);
const read = (name) => readFileSync(join(here, name));
const hash = (bytes, encoding) => createHash('sha256').update(bytes).digest(encoding);
const tagOf = (bytes) => hash(bytes, 'hex').slice(0, 12);

const core = readFileSync(corePath);
const corePlace = `/core-${tagOf(core)}.wasm`;
// With what each calls itself: a browser takes a tenth of a second to find out.
const languages = readdirSync(join(here, 'src/lang')).map((file) => {
  const code = file.replace(/\.ts$/, '');
  const name = new Intl.DisplayNames([code], { type: 'language' }).of(code);
  return [code, name.charAt(0).toLocaleUpperCase(code) + name.slice(1)];
});

const emojiFiles = languages.map(([code]) => {
  const bytes = emojiData(code);
  return { code, path: `/emoji-${code}-${tagOf(bytes)}.json`, type: 'application/json', bytes, lasts: true };
});

const alias = {
  '@chasqui/client': join(here, '../sdk/src/index.ts'),
  '#platform': join(here, '../sdk/src/platform_web.ts'),
  '#inline_core': join(here, '../sdk/src/inline_core.ts'),
  '#described': join(here, 'src/described.ts'),
};
const bundled = await build({
  ...usual,
  entryPoints: { main: join(here, 'src/main.tsx') },
  // What these need, in the order in which they run, is in one file, and not in one for each that needs it, too.
  inject: ['src/plural.ts', 'src/lang/en.ts', 'src/main.tsx'].map((path) => join(here, path)),
  outdir: '/',
  format: 'esm',
  splitting: true,
  metafile: true,
  entryNames: '[name]-[hash]',
  chunkNames: '[name]-[hash]',
  alias,
  plugins: [describe, adaptEmojiPicker],
  define: {
    CORE: JSON.stringify(corePlace),
    LANGUAGES: JSON.stringify(languages),
    EMOJI: JSON.stringify(Object.fromEntries(emojiFiles.map(({ code, path }) => [code, path]))),
  },
});
const scripts = bundled.outputFiles.filter(({ path }) => path.endsWith('.js'));

// The page inlines only base.css, which styles the login. All other styles form one file that src/views/later.tsx loads.
const baseBuild = await build({ ...usual, entryPoints: [join(here, 'src/style/base.css')] });
const baseStyle = baseBuild.outputFiles[0].text.trim();
const laterStyle = bundled.outputFiles.find(({ path }) => /^\/main-.*\.css$/.test(path)).text.trim();
const laterStylePath = `/style-${tagOf(laterStyle)}.css`;

// A module and all that it imports at once: loaded side by side.
const outputs = Object.fromEntries(
  Object.entries(bundled.metafile.outputs).map(([path, made]) => [path.replace(/^.*\//, '/'), made]),
);
function withImports(source) {
  const all = new Set(Object.keys(outputs).filter((path) => outputs[path].entryPoint === source));
  for (const path of all) {
    for (const { path: next, kind } of outputs[path].imports)
      if (kind === 'import-statement') all.add(next.replace(/^.*\//, '/'));
  }
  return [...all];
}
const atOnce = withImports('app/src/main.tsx');
const client = withImports('sdk/src/index.ts').filter((path) => !atOnce.includes(path));

const highlighterBuild = await build({ ...usual, entryPoints: [join(here, 'src/formatting/highlighter.ts')] });
const highlighter = Buffer.from(highlighterBuild.outputFiles[0].contents);
const highlighterPath = `/highlighter-${tagOf(highlighter)}.js`;

const boot = transformSync(read('boot.js').toString(), {
  minify: true,
  format: 'iife',
  define: {
    MODULES: JSON.stringify(atOnce),
    CLIENT: JSON.stringify(client),
    STYLE: JSON.stringify(laterStylePath),
    HIGHLIGHTER: JSON.stringify(highlighterPath),
    CORE: JSON.stringify(corePlace),
  },
}).code.trim();

const own = (text) => `'sha256-${hash(text, 'base64')}'`;
const nothing = "default-src 'none'; frame-ancestors 'none'";

// Returns index.html with this inline script and the first of `styles`. Its CSP allows the script, all `styles` and the
// additional Trusted Types `policies`.
function page(script, styles, policies = []) {
  const html = read('index.html')
    .toString()
    .replace(/\n\s*/g, '')
    .replace('%STYLE%', () => styles[0])
    .replace('%BOOT%', () => script);
  const policy = [
    "default-src 'none'",
    `script-src ${own(script)} 'strict-dynamic' 'wasm-unsafe-eval'`,
    `style-src ${styles.map(own).join(' ')}`,
    "img-src 'self' blob:",
    "media-src 'self' blob:",
    "connect-src 'self'",
    "worker-src 'self'",
    "manifest-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    ['trusted-types chasqui', ...policies].join(' '),
  ].join('; ');
  return { type: 'text/html; charset=utf-8', policy, bytes: Buffer.from(html) };
}

const javascript = 'text/javascript; charset=utf-8';
const files = [
  { path: '/', ...page(boot, [baseStyle, laterStyle], [emojiPolicy]) },
  { path: laterStylePath, type: 'text/css; charset=utf-8', bytes: Buffer.from(laterStyle), lasts: true },
  { path: corePlace, type: 'application/wasm', bytes: core, lasts: true, isShared: true },
  ...scripts.map(({ path, contents }) => ({ path, type: javascript, bytes: Buffer.from(contents), lasts: true })),
  { path: '/icon.svg', type: 'image/svg+xml', bytes: read('icon.svg') },
  ...readdirSync(join(here, 'icons')).map((name) => ({
    path: `/${name}`,
    type: 'image/png',
    bytes: read(`icons/${name}`),
  })),
  { path: '/manifest.webmanifest', type: 'application/manifest+json', bytes: read('manifest.webmanifest') },
];
const worker = await build({
  ...usual,
  entryPoints: [join(here, 'src/worker.ts')],
  define: {
    FILES: JSON.stringify(files.map(({ path }) => path)),
    BUILD: JSON.stringify(tagOf(Buffer.concat(files.map(({ bytes }) => bytes)))),
  },
});
files.push({
  path: '/worker.js',
  type: javascript,
  policy: "default-src 'none'; connect-src 'self'; img-src 'self'",
  bytes: Buffer.from(worker.outputFiles[0].contents),
});

// The service worker does not preload the emoji. The browser caches one language's file when the picker first opens.
files.push(...emojiFiles);
// The same holds for the code highlighter, when the first block with a language is displayed.
files.push({ path: highlighterPath, type: javascript, bytes: highlighter, lasts: true });

// Other sites load these and the core. The other languages, and what only files need, come on first use.
const embedBanner = `const ORIGIN=new URL(import.meta.url).origin,CORE=ORIGIN+${JSON.stringify(corePlace)};`;
const embedNames = { outdir: '/', splitting: true, entryNames: 'embed', chunkNames: 'embed-[hash]' };
for (const { path, contents } of await bundleElement(embedBanner, { alias, plugins: [describe], ...embedNames }))
  files.push({ path, type: javascript, bytes: Buffer.from(contents), lasts: path !== '/embed.js', isShared: true });

// The admin console is added after the service worker's list, so the chat never downloads it. It is a single file,
// which also loads behind a proxy while the nodes run different versions.
const admin = await build({ ...usual, entryPoints: [join(here, 'src/admin/main.tsx')], outdir: '/' });
const adminText = (extension) => admin.outputFiles.find(({ path }) => path.endsWith(extension)).text.trim();
for (const path of ['/admin', '/admin/']) files.push({ path, ...page(adminText('.js'), [adminText('.css')]) });

// ------------------------------------------------------------------------------------------------------------ as C++

const brotli = (bytes) =>
  brotliCompressSync(bytes, {
    params: { [constants.BROTLI_PARAM_QUALITY]: 11, [constants.BROTLI_PARAM_SIZE_HINT]: bytes.length },
  });
const literal = (bytes) => {
  if (bytes.length === 0) return '{}';
  const lines = [];
  for (let at = 0; at < bytes.length; at += 4096) {
    let line = '';
    for (const byte of bytes.subarray(at, at + 4096)) {
      const isPlain = byte >= 32 && byte < 127 && byte !== 34 && byte !== 92 && byte !== 63;
      line += isPlain ? String.fromCharCode(byte) : `\\${byte.toString(8).padStart(3, '0')}`;
    }
    lines.push(`"${line}"`);
  }
  return `{${lines.join('\n')}, ${bytes.length}}`;
};
const rows = files.map(({ path, type, policy = nothing, bytes, lasts = false, isShared = false }) => {
  const smaller = (made) => (made.length < bytes.length ? made : Buffer.alloc(0));
  const forms = [bytes, smaller(gzipSync(bytes, { level: 9 })), smaller(brotli(bytes))];
  const fields = [path, type, tagOf(bytes), policy].map((text) => JSON.stringify(text));
  return `    {${fields.join(', ')}, ${lasts}, ${forms.map(literal).join(', ')}, ${isShared}},`;
});
const code = `// Written by web/app/bundle.js.
#include <array>

#include "net/http/web_files.h"

namespace chasqui {
namespace {

constexpr std::array<WebFile, ${rows.length}> files{{
${rows.join('\n')}
}};

}  // namespace

std::span<const WebFile> embedded_web_files() { return files; }

}  // namespace chasqui
`;
mkdirSync(dirname(output), { recursive: true });
writeFileSync(output, code);
