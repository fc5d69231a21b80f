/** The texts of `deposito revert --from-backup` and of searches in the backup, in both languages. */

import { counted } from "../../client/display/counted.ts";

/** The times of some points, or only the first and the last of many. */
function span(times: readonly string[]): string {
  return (times.length > 3 ? [times[0], "…", times.at(-1)] : times).join(", ");
}

const deletedEn = (files: number, isAll: boolean) =>
  `${isAll ? "" : "at least "}${counted(files, "deleted file", "deleted files")}`;
const deletedPt = (files: number, isAll: boolean) =>
  `${isAll ? "" : "pelo menos "}${counted(files, "arquivo excluído", "arquivos excluídos")}`;

export const englishFromBackup = {
  planned: {
    head: (time: string) => `would restore from the backup of ${time}:`,
    emptyHead: (time: string) => `would restore nothing from the backup of ${time}`,
    revertedNames: "files to restore",
    deletedNames: "later files to delete (--keep-added keeps them)",
    destroyedNames: "files whose newer content would be destroyed for good",
    publishedNames: "files that everyone could then read",
  },
  done: {
    head: (time: string) => `restored from the backup of ${time}:`,
    emptyHead: (time: string) => `nothing was restored from the backup of ${time}`,
    revertedNames: "files restored",
    deletedNames: "later files deleted",
    destroyedNames: "files whose newer content was destroyed",
    publishedNames: "files that everyone can now read",
  },
  left: {
    unconfirmedNames: "files left for lack of a confirmation",
    refusedNames:
      "files left because of a denial, an invalid name, or a moved file without a backup in their place (--into avoids the last)",
    lostNames: "files that are missing or damaged in the backup, or that no key opens",
    busyNames: "files left because they changed meanwhile",
  },
  doubtful: "of these, files that may be damaged in the backup, and may not come back",
  intactEarlier: (name: string, time: string, command: string) =>
    `${name} may be damaged in this recovery point. The point of ${time} has it with no known damage, perhaps with older content: ${command}`,
  noEarlierVersions: "earlier versions of these files do not return from the backup",
  unchanged: "files unchanged",
  settingsRestored: (bucket: string, settings: string) => `settings that return with ${bucket}: ${settings}`,
  settingsOmitted: (bucket: string, settings: string) => `settings of ${bucket} that do not return: ${settings}`,
  unguarded: (bucket: string) => `the denials in the policy of ${bucket} do not cover the files' new names`,
  laterFilesKept: "Files created later will be deleted, but kept in the history.",
  folderHint: (folder: string) =>
    `deposito undelete ${folder} brings back its deleted files, and deposito revert ${folder} --as-of 2h its state at a time`,
  nothingDeleted: (name: string) => `the trash has no file of ${name}`,
  nothingDeletedHint: (name: string) => `deposito history ${name} lists the earlier versions, and what the backup has`,
  undeleted: "undeleted",
  wouldUndelete: "would undelete",
  needsForce: "Nothing was changed. --force accepts this. --into FOLDER/ restores beside the present files.",
  needsPublish: "--publish restores into the public folder. --into FOLDER/ restores elsewhere.",
  keepAddedHint: "--keep-added keeps the files that this recovery point lacks.",
  addedStay: "Any files that were added later stay, because not all files come back.",
  noPoints: "this server has no backup with a recovery point",
  noPointsHint: "deposito status shows the state of the backup",
  tooEarly: (oldest: string) => `the backup reaches back only to ${oldest}`,
  tooEarlyHint: "Give --as-of a later time. deposito remote points NAME lists the recovery points.",
  notInPoint: (name: string, time: string) => `${name} is not in the backup of ${time}`,
  notInPointHint: "Check the name, or give --as-of a time at which it existed.",
  timeTooEarly: (time: string, command: string) =>
    `That time is too early. The first recovery point that has it is of ${time}: ${command}`,
  timeTooLate: (time: string, command: string) =>
    `That time is too late. The last earlier recovery point that has it is of ${time}: ${command}`,
  inNoPoint: (name: string) => `${name} is in no recovery point that this server can read`,
  inNoPointHint: "No other recovery point that this server can read has it. Check the name.",
  checkName: "Check the name. deposito history FOLDER/ --deleted lists the deleted files of a folder.",
  newestWith: (name: string, time: string) => `The newest recovery point that has ${name} is of ${time}.`,
  sameAsNow: "Its files are the same as the present ones.",
  otherFiles: {
    earlier: (files: number, isAll: boolean, command: string) =>
      `Earlier recovery points have ${deletedEn(files, isAll)} that this one lacks. The newest with any: ${command}`,
    later: (files: number, isAll: boolean, command: string) =>
      `This time may be too early: later recovery points have ${deletedEn(files, isAll)} that this one lacks. The newest with any: ${command}`,
  },
  damagedPoints: (times: readonly string[]) =>
    `${counted(times.length, "recovery point is", "recovery points are")} damaged, and could not be searched: ${span(times)}.`,
  unknownPoints: (times: readonly string[]) =>
    `The backup has ${counted(times.length, "recovery point", "recovery points")} that this server does not know, as after a restore of an earlier time: ${span(times)}.`,
  exportHint: (command: string) => `With the recovery key, this command reads such a point: ${command}`,
  unfinished: (command: string) => `The search of the backup did not finish. To wait for it, or to see why: ${command}`,
  listHead: "in the backup:",
  columns: { first: "first point", last: "last point", change: "since then" },
  changes: { unchanged: "unchanged", changed: "changed", deleted: "deleted", lost: "content lost" },
  mayBeDamaged: (change: string) => `${change}, may be damaged`,
  noHistory: {
    file: (name: string) => `No history of ${name} was found. Check the name. For a folder, end it with /.`,
    folder: (name: string) => `No earlier versions were found in ${name}.`,
    deleted: (name: string) => `No deleted files were found in ${name}.`,
  },
  listHint: (command: string) => `To restore, give the time of a point: ${command}`,
  nothingElse: "The backup has no such files in this folder.",
  earlierState: (time: string, command: string) => `The backup of ${time} has an earlier state: ${command}`,
  hint: (time: string, command: string) => `The backup of ${time} has it: ${command}`,
  askAdministrator: (command: string) => `If the server has a backup, an administrator can try: ${command}`,
};

export const portugueseFromBackup: typeof englishFromBackup = {
  planned: {
    head: (time) => `restauraria do backup de ${time}:`,
    emptyHead: (time) => `não restauraria nada do backup de ${time}`,
    revertedNames: "arquivos a restaurar",
    deletedNames: "arquivos posteriores a excluir (--keep-added os mantém)",
    destroyedNames: "arquivos cujo conteúdo mais novo seria destruído para sempre",
    publishedNames: "arquivos que todos poderiam ler",
  },
  done: {
    head: (time) => `restaurado do backup de ${time}:`,
    emptyHead: (time) => `nada foi restaurado do backup de ${time}`,
    revertedNames: "arquivos restaurados",
    deletedNames: "arquivos posteriores excluídos",
    destroyedNames: "arquivos cujo conteúdo mais novo foi destruído",
    publishedNames: "arquivos que todos podem ler agora",
  },
  left: {
    unconfirmedNames: "arquivos mantidos por falta de confirmação",
    refusedNames:
      "arquivos mantidos por causa de uma negação, de um nome inválido, ou de um arquivo movido e sem backup no lugar deles (--into evita o último caso)",
    lostNames: "arquivos que faltam ou estão danificados no backup, ou que nenhuma chave abre",
    busyNames: "arquivos mantidos porque mudaram nesse meio-tempo",
  },
  doubtful: "destes, arquivos que podem estar danificados no backup, e podem não voltar",
  intactEarlier: (name, time, command) =>
    `${name} pode estar danificado neste ponto de recuperação. O ponto de ${time} o contém sem dano conhecido, talvez com conteúdo mais antigo: ${command}`,
  noEarlierVersions: "as versões anteriores destes arquivos não voltam do backup",
  unchanged: "arquivos sem alteração",
  settingsRestored: (bucket, settings) => `configurações que voltam com ${bucket}: ${settings}`,
  settingsOmitted: (bucket, settings) => `configurações de ${bucket} que não voltam: ${settings}`,
  unguarded: (bucket) => `as negações da política de ${bucket} não cobrem os novos nomes dos arquivos`,
  laterFilesKept: "Os arquivos criados depois serão excluídos, mas ficam no histórico.",
  folderHint: (folder) =>
    `deposito undelete ${folder} traz de volta os arquivos excluídos, e deposito revert ${folder} --as-of 2h o estado de um momento`,
  nothingDeleted: (name) => `a lixeira não tem nenhum arquivo de ${name}`,
  nothingDeletedHint: (name) => `deposito history ${name} lista as versões anteriores e o que o backup tem`,
  undeleted: "recuperado",
  wouldUndelete: "seria recuperado",
  needsForce: "Nada foi alterado. --force aceita isto. --into PASTA/ restaura ao lado dos arquivos atuais.",
  needsPublish: "--publish restaura na pasta pública. --into PASTA/ restaura em outro lugar.",
  keepAddedHint: "--keep-added mantém os arquivos que este ponto de recuperação não tem.",
  addedStay: "Os arquivos adicionados depois, se houver, ficam, porque nem todos os arquivos voltam.",
  noPoints: "este servidor não tem backup com um ponto de recuperação",
  noPointsHint: "deposito status mostra o estado do backup",
  tooEarly: (oldest) => `o backup só alcança até ${oldest}`,
  tooEarlyHint: "Dê a --as-of um momento posterior. deposito remote points NOME lista os pontos de recuperação.",
  notInPoint: (name, time) => `${name} não está no backup de ${time}`,
  notInPointHint: "Confira o nome, ou dê a --as-of um momento em que ele existia.",
  timeTooEarly: (time, command) =>
    `Esse momento é cedo demais. O primeiro ponto de recuperação que o contém é de ${time}: ${command}`,
  timeTooLate: (time, command) =>
    `Esse momento é tarde demais. O último ponto de recuperação anterior que o contém é de ${time}: ${command}`,
  inNoPoint: (name) => `${name} não está em nenhum ponto de recuperação que este servidor consiga ler`,
  inNoPointHint: "Nenhum outro ponto de recuperação que este servidor consiga ler o contém. Confira o nome.",
  checkName: "Confira o nome. deposito history PASTA/ --deleted lista os arquivos excluídos de uma pasta.",
  newestWith: (name, time) => `O ponto de recuperação mais recente que contém ${name} é de ${time}.`,
  sameAsNow: "Os arquivos dele são iguais aos atuais.",
  otherFiles: {
    earlier: (files, isAll, command) =>
      `Pontos de recuperação anteriores têm ${deletedPt(files, isAll)} que este não tem. O mais recente com algum: ${command}`,
    later: (files, isAll, command) =>
      `Este momento pode ser cedo demais: pontos de recuperação posteriores têm ${deletedPt(files, isAll)} que este não tem. O mais recente com algum: ${command}`,
  },
  damagedPoints: (times) =>
    `A busca pulou ${counted(times.length, "ponto de recuperação danificado", "pontos de recuperação danificados")}: ${span(times)}.`,
  unknownPoints: (times) =>
    `O backup tem ${counted(times.length, "ponto de recuperação", "pontos de recuperação")} que este servidor não conhece, como após a restauração de um momento anterior: ${span(times)}.`,
  exportHint: (command) => `Com a chave de recuperação, este comando lê um ponto desses: ${command}`,
  unfinished: (command) => `A busca no backup não terminou. Para esperar por ela, ou ver o motivo: ${command}`,
  listHead: "no backup:",
  columns: { first: "primeiro ponto", last: "último ponto", change: "desde então" },
  changes: { unchanged: "sem alteração", changed: "alterado", deleted: "excluído", lost: "conteúdo perdido" },
  mayBeDamaged: (change) => `${change}, pode estar danificado`,
  noHistory: {
    file: (name) => `Nenhum histórico de ${name} foi encontrado. Confira o nome. Para uma pasta, termine-o com /.`,
    folder: (name) => `Nenhuma versão anterior foi encontrada em ${name}.`,
    deleted: (name) => `Nenhum arquivo excluído foi encontrado em ${name}.`,
  },
  listHint: (command) => `Para restaurar, informe o horário de um ponto: ${command}`,
  nothingElse: "O backup não tem arquivos assim nesta pasta.",
  earlierState: (time, command) => `O backup de ${time} tem um estado anterior: ${command}`,
  hint: (time, command) => `O backup de ${time} o contém: ${command}`,
  askAdministrator: (command) => `Se o servidor tem um backup, um administrador pode tentar: ${command}`,
};
