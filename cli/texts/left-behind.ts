/** The texts about versions that files have left behind in a folder, and of `deposito purge`, in both languages. */

export const englishLeftBehind = {
  found: (folder: string, example: string) =>
    `whoever may read ${folder} can also read old versions of files that were moved or deleted, alone or with their bucket, such as ${example}.`,
  unchecked: (folder: string) =>
    `whoever may read ${folder} can also read its old versions. Not all could be checked for files that were moved or deleted.`,
  advice: (command: string) => `To delete those for good: ${command}`,
  purgeCount: (folder: string, count: number) =>
    `this permanently deletes ${count} old ${count === 1 ? "version" : "versions"} in ${folder}`,
  confirm: "Continue?",
  purged: (folder: string, count: number) => `old versions deleted in ${folder}: ${count}`,
};

export const portugueseLeftBehind: typeof englishLeftBehind = {
  found: (folder, example) =>
    `quem pode ler ${folder} também pode ler versões antigas de arquivos que foram movidos ou excluídos, sozinhos ou com seu bucket, como ${example}.`,
  unchecked: (folder) =>
    `quem pode ler ${folder} também pode ler suas versões antigas. Não foi possível procurar arquivos movidos ou excluídos em todas.`,
  advice: (command) => `Para excluí-las de vez: ${command}`,
  purgeCount: (folder, count) =>
    `isto exclui permanentemente ${count} ${count === 1 ? "versão antiga" : "versões antigas"} em ${folder}`,
  confirm: "Continuar?",
  purged: (folder, count) => `versões antigas excluídas em ${folder}: ${count}`,
};
