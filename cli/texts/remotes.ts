/** The texts of `deposito remote`, and those of `deposito rule` about remotes, in both languages. */

import { counted } from "../../client/display/counted.ts";

const filesEn = (count: number) => counted(count, "file", "files");
const filesPt = (count: number) => counted(count, "arquivo", "arquivos");
const versionsEn = (count: number) => counted(count, "file or version", "files and versions");
const versionsPt = (count: number) => counted(count, "arquivo ou versão", "arquivos e versões");

export const englishRemotes = {
  notSet: (variable: string) => `${variable} is not set`,
  notSetHint: "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to a key that may write, read, list and delete there",
  sessionToken: "AWS_SESSION_TOKEN is set, but temporary credentials would expire while the cluster needs them",
  sessionTokenHint: "use a permanent access key, and unset AWS_SESSION_TOKEN",
  added: (name: string, address: string) => `added the remote ${name} at ${address}`,
  recoveryKey: (key: string) => `recovery key: ${key}`,
  keepKey:
    "This key is shown only once. Keep it outside the cluster: if the nodes are lost, nothing else opens the remote.",
  cannotPrepare: (path: string, code: string) => `cannot prepare the folder ${path} (${code})`,
  mountFirst: (parent: string) => `${parent} does not exist. Mount the disk, and run this on the server's machine.`,
  prepareHint: "Run this on the server's machine, as a user who may write to that folder.",
  folderHasNoKey: "a folder needs no key: leave out --credentials",
  onSystemDisk: (path: string) => `${path} is on the root file system. Is the backup's disk mounted?`,
  keepsVersions:
    "the bucket keeps versions, so what the cluster deletes there still takes space. Give it a lifecycle rule with " +
    "NoncurrentVersionExpiration after 1 day and ExpiredObjectDeleteMarker, and no rule that expires current objects.",
  restoreWith: (command: string) => `restore with: ${command}`,
  keepForRestore:
    "Keep these lines, and the keys that they name, away from the cluster's machines: a restore needs them.",
  backupCovers:
    "Every client's files are copied, except in folders that you set to another remote or to none. That goes on if this command ends.",
  uploaded: (files: number, total: number) => `${files} of ${total} uploaded`,
  backupWaits: (reason: string) => `Waiting, because ${reason}`,
  backupGoesOn: "the backup goes on; deposito status shows what it holds",
  endsBackup: (name: string, files: number, size: string) =>
    `removing ${name} ends the backup of ${versionsEn(files)}, ${size}; the nodes keep their replicas`,
  endsMirror: (name: string, backup: string) => `removing ${name} ends that mirror; ${backup} keeps its own points`,
  oldKeyReplaced: "It replaces the previous recovery key, which opens only the existing recovery points.",
  needsOldKey: "the key is rotated, but the remote or a mirror could not be told yet",
  needsOldKeyHint: (name: string) =>
    `keep both recovery keys until deposito remote backup ${name} succeeds, and each mirror has that backup`,
  nextStep: (name: string) => `To put replicas there, a client runs: deposito rule set FOLDER/ --remote ${name}`,
  none: "There are no remotes. An operator adds one with deposito remote add.",
  columns: [
    "name",
    "state",
    "address",
    "files",
    "size",
    "to upload",
    "rate limit",
    "scrub per day",
    "backups",
    "history",
  ],
  states: { active: "active", draining: "draining", lost: "given up" } as Readonly<Record<string, string>>,
  every: (age: string, kept: number) => `every ${age}, keep ${kept}`,
  nothingToChange: (name: string) => `nothing to change for ${name}`,
  nothingToChangeHint: "deposito remote set --help lists the settings",
  scrub: (requests: number, size: string) => `${requests} requests, ${size}`,
  backedUp: (name: string, time: string, size: string) => `${name}: backed up the metadata of ${time}, ${size}`,
  standsBy:
    "If this server fails, run deposito take-over on that machine, with the recovery key. Nothing does that by itself.",
  handingOver: (name: string) =>
    `This server now refuses changes. To take them again: deposito remote hand-over ${name} --cancel`,
  handedOver: (at: string) =>
    `The standby has the last recovery point, of ${at}. Now run there: deposito take-over LENT_DIR DIR`,
  standbyLacks: (name: string, count: number) =>
    `${name} lacks files or versions (${count}): they have no remote, do not fit there, are damaged, or are still on a remote that is being removed. To leave them behind, add --accept-data-loss`,
  notHandingOver: "The hand-over has not begun. See deposito status",
  handOverCancelled: "This server takes changes again.",
  waitHint: (name: string) => `To include the waiting files: deposito remote backup ${name} --wait`,
  backupNeedsKey: (key: string) => `a restore needs the encryption key ${key}: keep it as long as this backup`,
  checked: (files: number) => `${filesEn(files)} checked`,
  verified: (name: string, files: number, size: string, damaged: number) =>
    `${name}: checked ${filesEn(files)}, ${size}; ${damaged} damaged`,
  cancelled: (name: string) => `the removal of ${name} was cancelled`,
  damaged: (name: string, files: number) =>
    `${name}: ${counted(files, "file is", "files are")} damaged or missing there`,
  damagedHint: "the cluster uploads them again from its nodes; deposito status --files lists those that it cannot",
  verifiedBackups: (name: string, backups: number, damaged: number) =>
    `${name}: checked ${counted(backups, "backup", "backups")}; ${damaged} damaged`,
  verifiedHistory: (name: string, files: number, size: string) =>
    `${name}: checked ${filesEn(files)} that only backups have, ${size}`,
  losses: (files: number, points: number) =>
    `${filesEn(files)} cannot come back from ${counted(points, "recovery point", "recovery points")}:`,
  lossColumns: ["file", "points", "first", "last", "client"],
  lossKinds: { version: "earlier version", upload: "part of an upload" },
  moreLosses: (files: number) => `and ${filesEn(files)} more`,
  newPointHint: (store: string, name: string) =>
    `make a whole point with deposito remote backup ${store} --wait, and then run deposito remote verify ${name} again`,
  lossesHint: (name: string, ids: readonly string[]) =>
    `the check passes once the history has dropped the damaged points. Unless ${name} is protected, this deletes them now, with what they still have: deposito remote forget ${name} ${ids.join(" ")}`,
  skippedRemote: (name: string, other: string) =>
    `Backups on ${other} could not be read, so the files on ${name} that only they need were not checked. To see why: deposito remote verify ${other}`,
  damagedBackups: (name: string) => `${name}: objects of backups were damaged or missing there`,
  repairedHint: (name: string) =>
    `the server has repaired what it has another copy of; to see what is left, run deposito remote verify ${name} again`,
  otherPoint: (name: string, time: string) =>
    `a restore from ${name} would take the point of ${time}, which this cluster does not know`,
  otherPointHint: (name: string) =>
    `if this server is the one to keep, run deposito remote set ${name} --take-over, and then deposito remote backup ${name} --wait`,
  keepsHistory: (name: string, period: string) =>
    `The history will reach back ${period}, so deleted and replaced files take space there for that long. To change it: deposito remote set ${name} --history PERIOD`,
  keepsNoHistory: (kept: number) =>
    `There is no history: the remote keeps only the latest ${counted(kept, "backup", "backups")}.`,
  historyOff: "off",
  backTo: (time: string) => `back to ${time}`,
  hasMirrors: (name: string, mirrors: string) => `${name} has mirrors: ${mirrors}`,
  hasMirrorsHint: (name: string, mirror: string) =>
    `to keep the history, run deposito remote promote ${mirror}, and then remove ${name}; otherwise remove the mirrors first`,
  forgetsMirrors: (mirrors: string) => `the cluster forgets its mirrors too: ${mirrors}`,
  promoteInstead: (mirror: string) =>
    `to keep the history and the files that a mirror has, run deposito remote promote ${mirror} --accept-data-loss instead`,
  noRoom: "the nodes lack the space for the files that only the remote holds, so the removal would be refused",
  noRoomHint: "add a node or delete files",
  detaches:
    "nothing is deleted there: with the recovery key, deposito restore and deposito export still read its points. To free the space, use the store's own tools",
  protection: {
    label: "protected",
    holds: (period: string) =>
      `The backup is protected: its history reaches back ${period}, and deleting recovery points takes a wait of seven days.`,
    shortens: (name: string, time: string) =>
      `The lower settings take effect at ${time}. To cancel them: deposito remote set ${name} --protect`,
    ends: (name: string, time: string) =>
      `The protection ends at ${time}. To cancel that: deposito remote set ${name} --protect`,
  },
  points: {
    columns: ["id", "time", "kind", "files", "missing", "kept as", "notes"],
    reasons: {
      recent: "recent",
      "newest-point": "newest point",
      "before-gaps": "last without gaps",
      first: "first",
      hour: "hourly",
      day: "daily",
      read: "being read",
      mirror: "being mirrored",
      protected: "protected",
    } as Readonly<Record<string, string>>,
    kinds: { point: "point", partial: "partial", legacy: "earlier release" },
    isDefault: "a restore takes this",
    hasDamage: "may have damaged files",
    isLost: "cannot be restored",
    needsKey: (names: readonly string[]) => `needs the key ${names.join(" or ")}`,
    none: (name: string) => `There is no backup yet. To make one: deposito remote backup ${name} --wait`,
    unknown: (count: number) =>
      `The remote has ${counted(count, "more recovery point", "more recovery points")} that this cluster does not know, as after a restore of an earlier time:`,
    unknownUnread: "The remote may have more points that this cluster does not know, but it cannot be read now.",
    idsOrTime: "give either the ids of backups or --before",
    listHint: (name: string) => `deposito remote points ${name} lists them`,
    wouldDelete: (count: number) => `would delete ${counted(count, "backup", "backups")}`,
    deleted: (count: number) => `deleted ${counted(count, "backup", "backups")}`,
    risk: "They may hold the only copy of files that were deleted or replaced since.",
    losesDefault:
      "This includes the newest recovery point. Until the next one, a restore gives an older state, or lacks files.",
    newestStay: "--before leaves the newest backup, the newest recovery point, and a backup that is becoming a point.",
    spaceReturns: "The space returns after about an hour, or up to a day with millions of files.",
  },
  readOnly: "read-only",
  keptBackups: (name: string, backups: number) =>
    `The remote has ${counted(backups, "backup", "backups")} that this cluster does not know, perhaps with files that it lacks. They stay for the history's period: deposito remote prune ${name} --dry-run lists them.`,
  objectsStay:
    "objects stay there: all if another cluster owns the remote, or else the unknown ones and what they may need, which deposito remote prune on each remote deletes",
  deletesObjects: (name: string) =>
    `its objects and backups are then deleted. If this is a copy of a cluster that is stopped or runs an older release, keep them: deposito remote remove ${name}`,
  finishingRemoval: "making sure that no copy uses it, and deleting",
  objectsLeft: (name: string) => `${name} is removed, but objects stay there that another cluster owns or may need`,
  objectsLeftHint: "if no cluster needs them, delete the prefix with the store's own tools",
  contested: (name: string) =>
    `the files are back on the nodes, but ${name} is not emptied: a copy or the original of this cluster uses it too`,
  contestedHint: (name: string) =>
    `to forget it and leave its objects, run deposito remote remove ${name}; if the other cluster is gone for good, run deposito remote set ${name} --take-over`,
  wouldPrune: (backups: number, objects: number, size: string) =>
    `would delete ${counted(objects, "object", "objects")}, ${size}, and ${counted(backups, "backup", "backups")}`,
  pruned: (backups: number, objects: number, size: string) =>
    `deleted ${counted(objects, "object", "objects")}, ${size}, and ${counted(backups, "backup", "backups")}`,
  pruneRisk:
    "They may hold the only copy of files that this cluster lacks. deposito restore --backup ID --read-only opens a backup.",
  objectsKept: (names: string) => `the unknown objects stay, because unknown backups on ${names} may need them`,
  objectsKeptHint: "prune those remotes, and then this one again",
  removed: (name: string) => `${name}  removed`,
  draining: (name: string, files: number, size: string) =>
    `${name}  draining: moving ${filesEn(files)}, ${size}, to the nodes`,
  wouldDrain: (files: number, size: string) => `${filesEn(files)}, ${size}, would return to the nodes`,
  kept: (name: string) => `${name}  active`,
  space: (needed: string, free: string) => `the nodes need up to ${needed} for them, and have ${free} free`,
  namedBy: (count: number) => `${counted(count, "folder rule names", "folder rules name")} this remote:`,
  keepOneReplica: (files: number) =>
    `${counted(files, "file lies", "files lie")} only there; a count of 1 stays 1 until the folder's rule raises it`,
  lost: (files: number) => `${filesEn(files)} had no other replica, and ${files === 1 ? "is" : "are"} lost`,
  wouldLose: (files: number) => `${counted(files, "file has", "files have")} no other replica, and would be lost`,
  column: "remote",
  wouldUpload: (files: number, size: string) => `would copy ${versionsEn(files)}, ${size}, to a remote`,
  wouldReturn: (files: number, size: string) => `would take ${versionsEn(files)}, ${size}, off a remote`,
  wouldBeCold: (files: number, size: string) =>
    `${versionsEn(files)}, ${size}, would lie only on the remote: if it loses them, they are gone`,
  coldRule: (name: string) => `With 1 replica, a file lies only on ${name}, and is unreadable while ${name} is down.`,
  onlyCopy: (name: string) =>
    `with 1 replica, the only copy of a file lies on the remote ${name}: the nodes delete theirs, and what ${name} loses is gone. A count of 2 keeps a copy on a node`,
};

export const portugueseRemotes: typeof englishRemotes = {
  notSet: (variable) => `${variable} não está definida`,
  notSetHint:
    "defina AWS_ACCESS_KEY_ID e AWS_SECRET_ACCESS_KEY com uma chave que possa gravar, ler, listar e apagar lá",
  sessionToken:
    "AWS_SESSION_TOKEN está definida, mas credenciais temporárias expirariam enquanto o cluster precisa delas",
  sessionTokenHint: "use uma chave de acesso permanente e remova AWS_SESSION_TOKEN",
  added: (name, address) => `remoto ${name} adicionado em ${address}`,
  recoveryKey: (key) => `chave de recuperação: ${key}`,
  keepKey:
    "Esta chave é mostrada só uma vez. Guarde-a fora do cluster: se os nós forem perdidos, só ela abre o remoto.",
  cannotPrepare: (path, code) => `não foi possível preparar a pasta ${path} (${code})`,
  mountFirst: (parent) => `${parent} não existe. Monte o disco e execute isto na máquina do servidor.`,
  prepareHint: "Execute isto na máquina do servidor, como um usuário que possa gravar nessa pasta.",
  folderHasNoKey: "uma pasta não precisa de chave: omita --credentials",
  onSystemDisk: (path) => `${path} está no sistema de arquivos raiz. O disco do backup está montado?`,
  keepsVersions:
    "o bucket guarda versões, então o que o cluster apaga lá continua ocupando espaço. Dê a ele uma regra de ciclo de " +
    "vida com NoncurrentVersionExpiration após 1 dia e ExpiredObjectDeleteMarker, e nenhuma que expire objetos atuais.",
  restoreWith: (command) => `para restaurar: ${command}`,
  keepForRestore:
    "Guarde estas linhas, e as chaves que elas citam, longe das máquinas do cluster: a restauração precisa delas.",
  backupCovers:
    "Os arquivos de todos os clientes são copiados, exceto em pastas que você configurou com outro remoto ou com nenhum. Isso continua se este comando terminar.",
  uploaded: (files, total) => `${files} de ${total} enviados`,
  backupWaits: (reason) => `Aguardando: ${reason}`,
  backupGoesOn: "o backup continua; deposito status mostra o que ele contém",
  endsBackup: (name, files, size) =>
    `remover ${name} encerra o backup de ${versionsPt(files)}, ${size}; os nós mantêm suas réplicas`,
  endsMirror: (name, backup) => `remover ${name} encerra esse espelho; ${backup} mantém os seus pontos`,
  oldKeyReplaced: "Ela substitui a chave de recuperação anterior, que só abre os pontos de recuperação existentes.",
  needsOldKey: "a chave foi trocada, mas o remoto ou um espelho ainda não pôde ser atualizado",
  needsOldKeyHint: (name) =>
    `guarde as duas chaves de recuperação até que deposito remote backup ${name} funcione, e cada espelho tenha esse backup`,
  nextStep: (name) => `Para pôr réplicas lá, um cliente executa: deposito rule set PASTA/ --remote ${name}`,
  none: "Não há remotos. Um operador adiciona um com deposito remote add.",
  columns: [
    "nome",
    "estado",
    "endereço",
    "arquivos",
    "tamanho",
    "a enviar",
    "limite de taxa",
    "verificação por dia",
    "backups",
    "histórico",
  ],
  states: { active: "ativo", draining: "esvaziando", lost: "abandonado" },
  every: (age, kept) => `a cada ${age}, mantém ${kept}`,
  nothingToChange: (name) => `nada a alterar em ${name}`,
  nothingToChangeHint: "deposito remote set --help lista as configurações",
  scrub: (requests, size) => `${requests} requisições, ${size}`,
  backedUp: (name, time, size) => `${name}: backup dos metadados de ${time} gravado, ${size}`,
  standsBy:
    "Se este servidor falhar, execute deposito take-over naquela máquina, com a chave de recuperação. Nada faz isso sozinho.",
  handingOver: (name) =>
    `Este servidor agora recusa alterações. Para voltar a aceitá-las: deposito remote hand-over ${name} --cancel`,
  handedOver: (at) =>
    `A reserva tem o último ponto de recuperação, de ${at}. Agora execute nela: deposito take-over DIR_EMPRESTADO DIR`,
  standbyLacks: (name, count) =>
    `faltam arquivos ou versões em ${name} (${count}): não têm remoto, não cabem lá, estão danificados ou ainda estão em um remoto que está sendo removido. Para deixá-los para trás, acrescente --accept-data-loss`,
  notHandingOver: "A transferência não começou. Veja deposito status",
  handOverCancelled: "Este servidor voltou a aceitar alterações.",
  waitHint: (name) => `Para incluir os arquivos que aguardam: deposito remote backup ${name} --wait`,
  backupNeedsKey: (key) =>
    `uma restauração precisa da chave de criptografia ${key}: guarde-a enquanto guardar este backup`,
  checked: (files) => counted(files, "arquivo verificado", "arquivos verificados"),
  verified: (name, files, size, damaged) =>
    `${name}: ${counted(files, "arquivo verificado", "arquivos verificados")}, ${size}; ${damaged} com dano`,
  cancelled: (name) => `a remoção de ${name} foi cancelada`,
  damaged: (name, files) =>
    `${name}: ${counted(files, "arquivo está danificado ou ausente", "arquivos estão danificados ou ausentes")} lá`,
  damagedHint: "o cluster os envia de novo a partir dos nós; deposito status --files lista os que não puder enviar",
  verifiedBackups: (name, backups, damaged) =>
    `${name}: ${counted(backups, "backup verificado", "backups verificados")}; ${damaged} com dano`,
  verifiedHistory: (name, files, size) =>
    `${name}: ${counted(files, "arquivo verificado", "arquivos verificados")} que só os backups têm, ${size}`,
  losses: (files, points) =>
    `${counted(files, "arquivo não pode", "arquivos não podem")} voltar de ${counted(points, "ponto", "pontos")} de recuperação:`,
  lossColumns: ["arquivo", "pontos", "primeiro", "último", "cliente"],
  lossKinds: { version: "versão anterior", upload: "parte de um envio" },
  moreLosses: (files) => `e mais ${counted(files, "arquivo", "arquivos")}`,
  newPointHint: (store, name) =>
    `grave um ponto completo com deposito remote backup ${store} --wait, e depois execute deposito remote verify ${name} de novo`,
  lossesHint: (name, ids) =>
    `a verificação volta a passar quando o histórico descartar os pontos danificados. Se ${name} não estiver protegido, isto os apaga agora, com o que ainda têm: deposito remote forget ${name} ${ids.join(" ")}`,
  skippedRemote: (name, other) =>
    `Não foi possível ler backups em ${other}, então os arquivos em ${name} de que só eles precisam não foram verificados. Para ver o motivo: deposito remote verify ${other}`,
  damagedBackups: (name) => `${name}: havia objetos de backups danificados ou ausentes lá`,
  repairedHint: (name) =>
    `o servidor reparou aquilo de que tem outra cópia; para ver o que resta, execute deposito remote verify ${name} de novo`,
  otherPoint: (name, time) => `uma restauração de ${name} usaria o ponto de ${time}, que este cluster não conhece`,
  otherPointHint: (name) =>
    `se este é o servidor que deve ficar, execute deposito remote set ${name} --take-over e depois deposito remote backup ${name} --wait`,
  keepsHistory: (name, period) =>
    `O histórico cobrirá ${period}, então arquivos apagados e substituídos ocupam espaço lá por esse tempo. Para alterar: deposito remote set ${name} --history PERÍODO`,
  keepsNoHistory: (kept) =>
    `Não há histórico: o remoto mantém só ${counted(kept, "backup recente", "backups recentes")}.`,
  historyOff: "desligado",
  backTo: (time) => `desde ${time}`,
  hasMirrors: (name, mirrors) => `${name} tem espelhos: ${mirrors}`,
  hasMirrorsHint: (name, mirror) =>
    `para manter o histórico, execute deposito remote promote ${mirror} e então remova ${name}; senão, remova antes os espelhos`,
  forgetsMirrors: (mirrors) => `o cluster esquece também os espelhos dele: ${mirrors}`,
  promoteInstead: (mirror) =>
    `para manter o histórico e os arquivos que um espelho tem, execute em vez disso deposito remote promote ${mirror} --accept-data-loss`,
  noRoom: "falta espaço nos nós para os arquivos que só o remoto tem, então a remoção seria recusada",
  noRoomHint: "adicione um nó ou apague arquivos",
  detaches:
    "nada é apagado lá: com a chave de recuperação, deposito restore e deposito export ainda leem os pontos dele. Para liberar o espaço, use as ferramentas do próprio serviço",
  protection: {
    label: "protegido",
    holds: (period) =>
      `O backup está protegido: o histórico cobre ${period}, e apagar pontos de recuperação exige uma espera de sete dias.`,
    shortens: (name, time) =>
      `As configurações menores valem a partir de ${time}. Para cancelá-las: deposito remote set ${name} --protect`,
    ends: (name, time) => `A proteção termina em ${time}. Para cancelar isso: deposito remote set ${name} --protect`,
  },
  points: {
    columns: ["id", "horário", "tipo", "arquivos", "ausentes", "mantido como", "notas"],
    reasons: {
      recent: "recente",
      "newest-point": "último ponto",
      "before-gaps": "último sem lacunas",
      first: "primeiro",
      hour: "da hora",
      day: "do dia",
      read: "em leitura",
      mirror: "em cópia",
      protected: "protegido",
    },
    kinds: { point: "ponto", partial: "parcial", legacy: "versão anterior" },
    isDefault: "a restauração usa este",
    hasDamage: "pode ter arquivos danificados",
    isLost: "não pode ser restaurado",
    needsKey: (names) => `precisa da chave ${names.join(" ou ")}`,
    none: (name) => `Ainda não há backup. Para fazer um: deposito remote backup ${name} --wait`,
    unknown: (count) =>
      `O remoto tem mais ${counted(count, "ponto de recuperação", "pontos de recuperação")} que este cluster não conhece, como após a restauração de um momento anterior:`,
    unknownUnread: "O remoto pode ter mais pontos que este cluster não conhece, mas não pode ser lido agora.",
    idsOrTime: "informe ou os ids dos backups ou --before",
    listHint: (name) => `deposito remote points ${name} mostra a lista`,
    wouldDelete: (count) => `apagaria ${counted(count, "backup", "backups")}`,
    deleted: (count) => `apagou ${counted(count, "backup", "backups")}`,
    risk: "Eles podem conter a única cópia de arquivos que foram apagados ou substituídos depois.",
    losesDefault:
      "Isso inclui o ponto de recuperação mais recente. Até o próximo, a restauração traz um estado mais antigo ou incompleto.",
    newestStay: "--before preserva o último backup, o último ponto de recuperação e um backup prestes a virar ponto.",
    spaceReturns: "O espaço é liberado em cerca de uma hora, ou em até um dia com milhões de arquivos.",
  },
  readOnly: "somente leitura",
  keptBackups: (name, backups) =>
    `O remoto tem ${counted(backups, "backup", "backups")} que este cluster não conhece, talvez com arquivos que lhe faltam. Eles ficam pelo período do histórico: deposito remote prune ${name} --dry-run mostra a lista.`,
  objectsStay:
    "ficam objetos lá: todos, se outro cluster possui o remoto, ou então os desconhecidos e aquilo de que possam precisar, que deposito remote prune em cada remoto apaga",
  deletesObjects: (name) =>
    `depois, seus objetos e backups são apagados. Se este é uma cópia de um cluster parado ou com uma versão anterior, mantenha-os: deposito remote remove ${name}`,
  finishingRemoval: "confirmando que nenhuma cópia o usa, e apagando",
  objectsLeft: (name) => `${name} foi removido, mas ficam lá objetos que outro cluster possui ou pode precisar`,
  objectsLeftHint: "se nenhum cluster precisa deles, apague o prefixo com as ferramentas do próprio serviço",
  contested: (name) =>
    `os arquivos voltaram aos nós, mas ${name} não foi esvaziado: uma cópia ou o original deste cluster também o usa`,
  contestedHint: (name) =>
    `para esquecê-lo e deixar seus objetos, execute deposito remote remove ${name}; se o outro cluster não existe mais, execute deposito remote set ${name} --take-over`,
  wouldPrune: (backups, objects, size) =>
    `apagaria ${counted(objects, "objeto", "objetos")}, ${size}, e ${counted(backups, "backup", "backups")}`,
  pruned: (backups, objects, size) =>
    `apagou ${counted(objects, "objeto", "objetos")}, ${size}, e ${counted(backups, "backup", "backups")}`,
  pruneRisk:
    "Eles podem conter a única cópia de arquivos que faltam a este cluster. deposito restore --backup ID --read-only abre um backup.",
  objectsKept: (names) =>
    `os objetos desconhecidos ficam, porque backups desconhecidos em ${names} podem precisar deles`,
  objectsKeptHint: "execute prune nesses remotos e depois neste de novo",
  removed: (name) => `${name}  removido`,
  draining: (name, files, size) => `${name}  esvaziando: movendo ${filesPt(files)}, ${size}, para os nós`,
  wouldDrain: (files, size) => `moveria ${filesPt(files)}, ${size}, para os nós`,
  kept: (name) => `${name}  ativo`,
  space: (needed, free) => `os nós precisam de até ${needed} para eles e têm ${free} livres`,
  namedBy: (count) => `${counted(count, "regra de pasta indica", "regras de pastas indicam")} este remoto:`,
  keepOneReplica: (files) =>
    `${counted(files, "arquivo está", "arquivos estão")} só lá; a contagem 1 continua 1 até que a regra da pasta a aumente`,
  lost: (files) =>
    counted(
      files,
      "arquivo não tinha outra réplica e foi perdido",
      "arquivos não tinham outra réplica e foram perdidos",
    ),
  wouldLose: (files) =>
    counted(files, "arquivo não tem outra réplica e seria perdido", "arquivos não têm outra réplica e seriam perdidos"),
  column: "remoto",
  wouldUpload: (files, size) => `copiaria ${versionsPt(files)}, ${size}, para um remoto`,
  wouldReturn: (files, size) => `tiraria ${versionsPt(files)}, ${size}, de um remoto`,
  wouldBeCold: (files, size) =>
    `deixaria ${versionsPt(files)}, ${size}, só no remoto: se ele perder os dados, não há outra cópia`,
  coldRule: (name) =>
    `Com 1 réplica, um arquivo fica só em ${name} e não pode ser lido enquanto ${name} estiver fora do ar.`,
  onlyCopy: (name) =>
    `com 1 réplica, a única cópia de um arquivo fica no remoto ${name}: os nós apagam as suas, e o que ${name} perder não volta. Com 2 réplicas, um nó mantém uma cópia`,
};
