// The rules for all JavaScript and TypeScript. web/lint runs ESLint in the repository's root, and supplies the types.
import js from '@eslint/js';
import tseslint from 'typescript-eslint';

const readonly = (...names) => Object.fromEntries(names.map((name) => [name, 'readonly']));

export default tseslint.config(
  { ignores: ['**/dist/', '**/gen/', '**/node_modules/'] },
  js.configs.recommended,
  {
    files: ['**/*.js', '**/*.mjs'],
    languageOptions: {
      globals: readonly(
        'Buffer',
        'Option',
        'URL',
        'alert',
        'clearInterval',
        'console',
        'document',
        'fetch',
        'navigator',
        'process',
        'setInterval',
        'setTimeout',
      ),
    },
  },
  {
    files: ['**/*.ts', '**/*.tsx', 'tests/harness/**/*.mjs'],
    extends: [tseslint.configs.recommendedTypeChecked],
    rules: {
      'no-undef': 'off', // TypeScript checks this.
      '@typescript-eslint/no-unused-vars': ['error', { argsIgnorePattern: '^_' }],
      '@typescript-eslint/no-floating-promises': [
        'error',
        { allowForKnownSafeCalls: [{ from: 'package', name: 'test', package: 'node:test' }] },
      ],
    },
  },
);
