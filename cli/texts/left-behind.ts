/** The texts of `deposito purge` and of `rm -r --forever`, in both languages. */

export const englishLeftBehind = {
  purgeCount: (folder: string, count: number) =>
    `this permanently deletes ${count} earlier ${count === 1 ? "version" : "versions"} in ${folder}`,
  abortCount: (folder: string, count: number, size: string) =>
    `this aborts ${count} unfinished ${count === 1 ? "upload" : "uploads"} (${size}) in ${folder}. A program that is still uploading may have to start again`,
  aborted: (folder: string, count: number) => `unfinished uploads aborted in ${folder}: ${count}`,
  newerUploads: (count: number) => `uploads that stay, because they began or got a part after the count: ${count}`,
  newerUploadsHint: "Stop the program that is uploading, and repeat the command.",
  purged: (folder: string, count: number) => `earlier versions deleted in ${folder}: ${count}`,
  ofMovedFiles: (quotedFolder: string) =>
    `The earlier versions of files that were moved out stay. To delete those too: deposito purge ${quotedFolder} --left-behind`,
  lockedElsewhere: (count: number) => `locked versions that stay under the files' earlier names: ${count}`,
};

export const portugueseLeftBehind: typeof englishLeftBehind = {
  purgeCount: (folder, count) =>
    `isto exclui permanentemente ${count} ${count === 1 ? "versão anterior" : "versões anteriores"} em ${folder}`,
  abortCount: (folder, count, size) =>
    `isto cancela ${count} ${count === 1 ? "upload incompleto" : "uploads incompletos"} (${size}) em ${folder}. Um programa que ainda esteja enviando pode ter de recomeçar`,
  aborted: (folder, count) => `uploads incompletos cancelados em ${folder}: ${count}`,
  newerUploads: (count) => `uploads mantidos, porque começaram ou receberam uma parte após a contagem: ${count}`,
  newerUploadsHint: "Pare o programa que está enviando e repita o comando.",
  purged: (folder, count) => `versões anteriores excluídas em ${folder}: ${count}`,
  ofMovedFiles: (quotedFolder) =>
    `As versões anteriores dos arquivos movidos para fora ficam. Para excluí-las também: deposito purge ${quotedFolder} --left-behind`,
  lockedElsewhere: (count) => `versões bloqueadas que ficam sob os nomes anteriores dos arquivos: ${count}`,
};
