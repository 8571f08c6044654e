// The rules for all JavaScript and TypeScript. web/lint runs ESLint in the repository's root, and supplies the types.
import js from '@eslint/js';
import tseslint from 'typescript-eslint';

const readonly = (...names) => Object.fromEntries(names.map((name) => [name, 'readonly']));

const isNothing = (node) =>
  node.type === 'BlockStatement'
    ? node.body.length === 0
    : node.name === 'undefined' ||
      node.raw === 'null' ||
      (node.operator === 'void' && node.argument.type === 'Literal');
const isDiscarded = ({ parent }) => {
  const isChained = parent.type === 'MemberExpression' && parent.parent.callee === parent;
  if (isChained && parent.property.name === 'finally') return isDiscarded(parent.parent);
  if (parent.type === 'ChainExpression') return isDiscarded(parent);
  return parent.type === 'ExpressionStatement' || parent.operator === 'void';
};

// The web client must not drop the result of an action. web/README.md lists the functions that take one.
const noDroppedResults = {
  meta: {
    messages: {
      swallowed: 'This handler hides a failure. Pass the promise to attempt(), or to inBackground() if no user waits.',
      ignored: 'The result of this SDK call is ignored. Pass it to attempt(), showSent() or inBackground().',
    },
  },
  create(context) {
    const { program, esTreeNodeToTSNodeMap } = context.sourceCode.parserServices;
    const checker = program.getTypeChecker();
    const returnsSdkResult = (call) => {
      const signature = checker.getResolvedSignature(esTreeNodeToTSNodeMap.get(call));
      const isInSdk = /\/sdk\/(dist\/)?src\//.test(signature?.declaration?.getSourceFile().fileName ?? '');
      return isInSdk && ['Promise', 'Message'].includes(signature.getReturnType().getSymbol()?.name);
    };
    return {
      CallExpression(call) {
        if (!isDiscarded(call)) return;
        const method = call.callee.property?.name;
        const handler = method === 'catch' ? call.arguments[0] : method === 'then' ? call.arguments[1] : undefined;
        if (handler?.body && isNothing(handler.body)) context.report({ node: handler, messageId: 'swallowed' });
        else if (returnsSdkResult(call)) context.report({ node: call, messageId: 'ignored' });
      },
    };
  },
};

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
        'WebAssembly',
        'AbortSignal',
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
  {
    files: ['web/app/src/**/*.{ts,tsx}'],
    ignores: ['web/app/src/admin/**'],
    plugins: { chasqui: { rules: { 'no-dropped-results': noDroppedResults } } },
    rules: { 'chasqui/no-dropped-results': 'error' },
  },
  {
    files: ['web/app/src/**/*.{ts,tsx}'],
    ignores: ['web/app/src/admin/**', 'web/app/src/views/dialog.tsx'],
    rules: {
      'no-restricted-properties': [
        'error',
        { property: 'showModal', message: 'Use <Modal>, which registers in covers.ts.' },
      ],
    },
  },
);
