/** The texts of `deposito remote` and `deposito status` about mirrors, in both languages. */

import { counted } from "../../client/display/counted.ts";

export const englishMirrors = {
  added: (name: string, address: string, backup: string) => `added the mirror ${name} of ${backup} at ${address}`,
  sameKey: (backup: string) => `The recovery key of ${backup} opens the mirror too. Keep these lines with it.`,
  fills: (name: string) =>
    `The server now copies the backup there. To wait for that: deposito remote backup ${name} --wait`,
  statusColumns: ["mirror", "state", "backed up until", "last error"],
  label: "mirror",
  rounds: (every: string, lag: string) => `copied every ${every}, warns after ${lag}`,
  until: (time: string) => `until ${time}`,
  overdue: "overdue",
  promoting: "becoming the backup",
  emptying: "being emptied",
  without: (files: number) => `without ${counted(files, "file", "files")}`,
  copying: (name: string, pause: string) => `waiting until ${name} has caught up; its rounds may be ${pause} apart`,
  has: (name: string, time: string) => `The mirror ${name} is backed up until ${time}.`,
  hasArchived: (name: string) => `${name} has the point, but a restore cannot read its objects in an archive class`,
  damagedPoint: (name: string) => `${name} has the point, but that point may have damaged files`,
  verifyHint: (name: string) => `deposito remote verify ${name} names them`,
  damagedHint: (name: string, backup: string) =>
    `the server could not repair it. First check the backup with deposito remote verify ${backup}, and then bring the mirror up to date with deposito remote backup ${name} --wait`,
  nothingToVerify: (name: string) => `${name} has no backup to restore from, so nothing was checked`,
  waitHint: (name: string) => `to wait for one: deposito remote backup ${name} --wait`,
  failing: (name: string, state: string, error: string) => `${name} is ${state}: ${error}`,
  readsOn: (failure: string) => `${failure}. The copying goes on if the backup can still be read.`,
  waitsForLevel: (level: number) =>
    `Mirrors get nothing until the cluster has level ${level}: upgrade every node, and then run deposito node raise-level`,
  goesOn: "the server goes on by itself when that ends",
  gone: (name: string) => `${name} is no longer a mirror`,
  phases: {
    copying: (name: string) => `waiting until ${name} has copied the backup`,
    checking: (name: string) =>
      `${name} has caught up. After a start or a take-over, the server first makes sure for up to 150 s that no copy uses the backup`,
    switching: (name: string) => `the backup pauses while ${name} takes its last round`,
  },
  promotionHint: (name: string) =>
    `the server goes on trying until 24 hours have passed; to stop it, run deposito remote promote ${name} --cancel`,
  ifGone: ". If the backup is gone for good, promote with --accept-data-loss",
  promoted: (name: string, isStandby: boolean) => `${name} is the backup${isStandby ? ", and stands by" : ""}`,
  formerBackup: (name: string) =>
    `${name} is now a mirror, and the recovery key stays the same. To do without it: deposito remote remove ${name}`,
  notPromoted: (name: string) =>
    `${name} stays a mirror: its promotion was cancelled, or the server gave it up after 24 hours`,
  stays: (name: string) => `${name} stays a mirror`,
  wouldLose: (name: string, count: number) =>
    `${name} lacks ${counted(count, "recovery point", "recovery points")} of the backup${count > 0 ? ":" : "."}`,
  lossRisk:
    "The files that are neither on the mirror nor on a node are given up, such as deleted and replaced ones. The server uploads the others again.",
  hasUnknown: (name: string) =>
    `${name} has backups that this cluster does not know, and its objects would stay for them`,
  hasUnknownHint: (name: string) => `first run deposito remote prune ${name}, or leave out --delete`,
};

export const portugueseMirrors: typeof englishMirrors = {
  added: (name, address, backup) => `espelho ${name} de ${backup} adicionado em ${address}`,
  sameKey: (backup) => `A chave de recuperação de ${backup} também abre o espelho. Guarde estas linhas com ela.`,
  fills: (name) => `O servidor agora copia o backup para lá. Para aguardar: deposito remote backup ${name} --wait`,
  statusColumns: ["espelho", "estado", "backup até", "último erro"],
  label: "espelho",
  rounds: (every, lag) => `copiado a cada ${every}, avisa após ${lag}`,
  until: (time) => `até ${time}`,
  overdue: "atrasado",
  promoting: "tornando-se o backup",
  emptying: "esvaziando",
  without: (files) => `sem ${counted(files, "arquivo", "arquivos")}`,
  copying: (name, pause) => `aguardando que ${name} se atualize; suas rodadas podem ter ${pause} de intervalo`,
  has: (name, time) => `O espelho ${name} tem o backup até ${time}.`,
  hasArchived: (name) => `${name} tem o ponto, mas uma restauração não lê seus objetos em classe de arquivamento`,
  damagedPoint: (name) => `${name} tem o ponto, mas esse ponto pode ter arquivos danificados`,
  verifyHint: (name) => `deposito remote verify ${name} mostra quais`,
  damagedHint: (name, backup) =>
    `o servidor não conseguiu reparar. Primeiro verifique o backup com deposito remote verify ${backup}, e depois atualize o espelho com deposito remote backup ${name} --wait`,
  nothingToVerify: (name) => `${name} não tem backup para restaurar, então nada foi verificado`,
  waitHint: (name) => `para aguardar um: deposito remote backup ${name} --wait`,
  failing: (name, state, error) => `${name} está ${state}: ${error}`,
  readsOn: (failure) => `${failure}. A cópia continua se o backup ainda puder ser lido.`,
  waitsForLevel: (level) =>
    `Os espelhos não recebem nada até o cluster ter o nível ${level}: atualize todos os nós e depois execute deposito node raise-level`,
  goesOn: "o servidor continua sozinho quando isso passar",
  gone: (name) => `${name} não é mais um espelho`,
  phases: {
    copying: (name) => `aguardando que ${name} copie o backup`,
    checking: (name) =>
      `${name} está em dia. Após iniciar ou assumir o serviço, o servidor primeiro confirma, por até 150 s, que nenhuma cópia usa o backup`,
    switching: (name) => `o backup pausa enquanto ${name} faz a última rodada`,
  },
  promotionHint: (name) =>
    `o servidor continua tentando até completar 24 horas; para interromper, execute deposito remote promote ${name} --cancel`,
  ifGone: ". Se o backup não existe mais, promova com --accept-data-loss",
  promoted: (name, isStandby) => `${name} é o backup${isStandby ? ", e está de reserva" : ""}`,
  formerBackup: (name) =>
    `${name} agora é um espelho, e a chave de recuperação continua a mesma. Para abrir mão dele: deposito remote remove ${name}`,
  notPromoted: (name) =>
    `${name} continua sendo um espelho: a promoção foi cancelada, ou o servidor desistiu dela após 24 horas`,
  stays: (name) => `${name} continua sendo um espelho`,
  wouldLose: (name, count) =>
    `${name} está sem ${counted(count, "ponto", "pontos")} de recuperação do backup${count > 0 ? ":" : "."}`,
  lossRisk:
    "Os arquivos que não estão no espelho nem em um nó são abandonados, como os apagados e substituídos. O servidor envia de novo os outros.",
  hasUnknown: (name) => `${name} tem backups que este cluster não conhece, e seus objetos ficariam por causa deles`,
  hasUnknownHint: (name) => `primeiro execute deposito remote prune ${name}, ou omita --delete`,
};
