// The rules of web/, with the types of this folder.
import rules from '../../web/eslint.config.js';

export default [
  ...rules,
  { files: ['**/*.ts'], languageOptions: { parserOptions: { project: ['../tests/api/tsconfig.json'] } } },
];
