// Bundles <chasqui-chat> (src/element/). bundle.js calls this for the server's /embed.js.
// `node bundle_element.js OUTPUT` writes the npm package's module, which imports the SDK beside it.
import { readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { build } from 'esbuild';

const here = dirname(fileURLToPath(import.meta.url));

export const usual = {
  absWorkingDir: join(here, '..'),
  bundle: true,
  write: false,
  minify: true,
  target: 'es2022',
  legalComments: 'none',
  charset: 'utf8',
  logLevel: 'warning',
  jsx: 'automatic',
  jsxImportSource: 'preact',
};

// These hold the web client's one session, or change the page's history, storage or service worker.
const forbidden = ['session', 'place', 'layers', 'local_data', 'media/cache'].map((name) => `app/src/${name}.ts`);

// The web client's colours, and the names under which a page can set them.
const colours = {
  accent: 'accent',
  'accent-ink': 'accent-text',
  ground: 'background',
  panel: 'panel',
  paper: 'bubble',
  own: 'own-bubble',
  ink: 'text',
  faint: 'muted-text',
  line: 'border',
};

// A shadow root has neither :root nor <html>, and the host page may have changed the size of a rem.
async function elementStyle() {
  const { outputFiles } = await build({ ...usual, entryPoints: [join(here, 'src/element/element.css')] });
  return outputFiles[0].text
    .replaceAll(':root', '.root')
    .replaceAll('html[dir=', '[dir=')
    .replace(/@media[^{]*|(-?[\d.]+)rem\b/g, (all, size) => (size ? `calc(${size}*var(--rem))` : all))
    .replace(/--([\w-]+): ?(#\w+)/g, (all, name, value) =>
      colours[name] ? `--${name}:var(--chasqui-${colours[name]},${value})` : all,
    );
}

// `banner` defines CORE and ORIGIN.
export async function bundleElement(banner, options) {
  const languages = readdirSync(join(here, 'src/lang')).map((file) => [file.replace(/\.ts$/, ''), '']);
  const { outputFiles, metafile } = await build({
    ...usual,
    entryPoints: [join(here, 'src/element/main.tsx')],
    format: 'esm',
    metafile: true,
    banner: { js: banner },
    define: { STYLE: JSON.stringify(await elementStyle()), LANGUAGES: JSON.stringify(languages) },
    ...options,
  });
  const used = forbidden.filter((path) => path in metafile.inputs);
  if (used.length > 0)
    throw new Error(`<chasqui-chat> imports ${used.join(' and ')}: move the shared code into src/chat_view/`);
  return outputFiles;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const sdkBeside = {
    name: 'sdk beside',
    setup: (plugin) =>
      plugin.onResolve({ filter: /^@chasqui\/client$/ }, () => ({ path: './index.js', external: true })),
  };
  const [{ contents }] = await bundleElement('const CORE="",ORIGIN="";', { plugins: [sdkBeside] });
  writeFileSync(process.argv[2], contents);
}
