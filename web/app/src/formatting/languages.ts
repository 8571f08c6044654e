// The words that label a code block. Any other word after the opening fence is the first line of the code.
//
// grammars.ts has a grammar for each of them.
export const languageNames: ReadonlySet<string> = new Set(
  (
    'bash c c# c++ cmake console cpp cs csharp css dart diff docker dockerfile elixir go golang graphql haskell html ' +
    'http ini java javascript js json jsonc jsx kotlin kt lua makefile markdown md nginx objc perl php plaintext ' +
    'powershell proto protobuf ps1 py python r rb rs ruby rust scala scss sh shell sql swift text toml ts tsx txt ' +
    'typescript xml yaml yml zsh'
  ).split(' '),
);
