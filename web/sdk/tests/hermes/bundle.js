// Run in the test's project: bundles app.js with the installed SDK, in the syntax that Hermes 0.12 understands.
import { readFileSync, writeFileSync } from 'node:fs';

import babel from '@babel/core';
import { build } from 'esbuild';

const transform = (code, options) => babel.transformSync(code, { configFile: false, compact: true, ...options }).code;

// React Native's sources have Flow types, and its URL needs a native module only for Blobs.
function setup(bundler) {
  bundler.onResolve({ filter: /^react-native\// }, ({ path }) => ({
    path: `${process.cwd()}/node_modules/${path}.js`,
  }));
  bundler.onLoad({ filter: /NativeBlobModule\.js$/ }, () => ({ contents: 'export default null' }));
  bundler.onLoad({ filter: /node_modules\/react-native\// }, ({ path }) => ({
    contents: transform(readFileSync(path, 'utf8'), { plugins: ['@babel/plugin-transform-flow-strip-types'] }),
  }));
}

const { outputFiles } = await build({
  entryPoints: ['hermes/app.js'],
  conditions: ['react-native'],
  bundle: true,
  write: false,
  target: 'es2020',
  plugins: [{ name: 'react-native', setup }],
});
const exclude = ['transform-exponentiation-operator', 'transform-typeof-symbol']; // Both would break BigInt.
const presets = [['@babel/preset-env', { modules: false, exclude }]];
writeFileSync('hermes_bundle.js', transform(outputFiles[0].text, { presets, sourceType: 'script' }));
