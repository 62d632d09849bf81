// ESLint's recommended rules for every script and TypeScript file; tools/check-scripts runs it.
import js from '@eslint/js';
import globals from 'globals';
import ts from 'typescript-eslint';

export default ts.config(
    { ignores: ['build/', 'node_modules/'] },
    js.configs.recommended,
    {
        files: ['**/*.mjs', '*.js'],
        languageOptions: { ecmaVersion: 2024, sourceType: 'module', globals: globals.node },
    },
    {
        files: ['tests/interop/packages/tasks/**/*.js'],
        languageOptions: { globals: { ...globals.node, caches: 'readonly', HTMLRewriter: 'readonly', WebSocketPair: 'readonly' } },
    },
    // DGate 1's modules are CommonJS too.
    { files: ['examples/**/*.js'], languageOptions: { sourceType: 'commonjs' } },
    { files: ['**/*.ts', '**/*.tsx'], extends: [ts.configs.recommended] },
    {
        // Declarations of what takes and gives any value, for editors that may know no modules.
        files: ['**/*.d.ts'],
        rules: { '@typescript-eslint/no-explicit-any': 'off', '@typescript-eslint/triple-slash-reference': 'off' },
    },
);
