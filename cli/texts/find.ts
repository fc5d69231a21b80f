/** The texts of `deposito find`, and of the commands that use its filter or point to it. */

export const englishFind = {
  none: "no file meets these conditions",
  noneWithOtherWildcards: "no file meets these conditions; in --name, only * is a wildcard",
  needsNewServer: "a server before 0.11.0 cannot filter files; if this one is older, upgrade it",
  patternHint: (command: string) => `* is an ordinary character here; to search by a pattern, run ${command}`,
};

export const portugueseFind: typeof englishFind = {
  none: "nenhum arquivo atende a essas condições",
  noneWithOtherWildcards: "nenhum arquivo atende a essas condições; em --name, só * é curinga",
  needsNewServer: "um servidor anterior à versão 0.11.0 não filtra arquivos; se este for mais antigo, atualize-o",
  patternHint: (command) => `aqui, * é um caractere comum; para buscar por um padrão, execute ${command}`,
};
