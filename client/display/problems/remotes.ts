/** The texts of the problems of remotes. */

import type { RemoteStatusJson } from "../../wire/remote-status.ts";
import { timeText } from "../format.ts";
import { remoteStatusLabels as labels, stateLabel } from "../remote-status.ts";

type Remote = { readonly remote: string };
type Failing = Remote & {
  readonly state: RemoteStatusJson["state"];
  readonly error?: string;
  readonly kind?: string;
  readonly isRehearsal?: boolean;
};
type Waiting = Remote & { readonly at: string };
type Files = Remote & { readonly files: number };
type Refused = Files & { readonly names?: readonly string[]; readonly error?: string };
type Content = Remote & { readonly objects: number; readonly backups: number };

const detail = (label: string, text: string | undefined) => (text === undefined ? "" : ` ${label}: ${text}`);
const listOf = (names: readonly string[], count: number) =>
  names.length === 0 ? "" : `: ${names.join(", ")}${count > names.length ? ", …" : ""}`;

const en = {
  problems: {
    "remote-failing": ({ remote, state, error, kind, isRehearsal }: Failing) =>
      isRehearsal
        ? `This server is a rehearsal: it only reads the remote ${remote}, and backs up nothing.`
        : `The remote ${remote} is ${stateLabel(labels.en, state, kind === "folder")}.${detail("Last error", error)}`,
    "remote-shares-disk": ({ remote }: Remote) =>
      `The remote ${remote} is a folder on a disk that holds the data too. If that disk fails, the backup is lost with it.`,
    "remote-shares-machine": ({ remote }: Remote) =>
      `The remote ${remote} is on the machine that has taken over. If this machine is lost, the backup is lost with it.`,
    "handing-over": ({ remote }: Remote) => `The server is handing over to its standby ${remote}, and refuses changes.`,
    "remote-unknown": ({ remote }: Remote) =>
      `The state of the remote ${remote} is unknown until the server has called it.`,
    "remote-damaged": ({ remote, files }: Files) =>
      `The remote ${remote} has lost or damaged ${files.toLocaleString("en")} of its replicas.`,
    "remote-backup-failing": ({ remote }: Remote) =>
      `The metadata backup on the remote ${remote} is overdue. The latest attempt has not finished.`,
    "remote-backup-late": ({ remote }: Remote) => `The metadata backup on the remote ${remote} is overdue.`,
    "remote-point-stalled": ({ remote }: Remote) =>
      `The next recovery point on the remote ${remote} is overdue, and its uploads come no closer to it. A restore would lack the latest changes.`,
    "remote-refuses-files": ({ remote, files, names = [], error }: Refused) =>
      `The remote ${remote} takes other files, but its recovery points lack ${files.toLocaleString("en")} that it refuses${listOf(names, files)}.${detail("Reason", error)}`,
    "remote-filling": ({ remote, percent }: Remote & { readonly percent: number }) =>
      `The disk of the remote ${remote} is ${percent} % full. New files are not backed up once it is full.`,
    "remote-history-damaged": ({ remote, points }: Remote & { readonly points: number }) =>
      `${points} recovery ${points === 1 ? "point" : "points"} on the remote ${remote} may have damaged or missing files.`,
    "remote-history-unset": ({ remote }: Remote) =>
      `The backup on the remote ${remote} keeps no history, so a deleted or replaced file leaves it after a few backups.`,
    "remote-unprotected": ({ remote }: Remote) =>
      `The backup on the remote ${remote} is not protected, so whoever has the root password can erase it at once.`,
    "remote-history-shrinking": ({ remote, at }: Waiting) =>
      `Somebody has lowered the settings of the protected backup ${remote}. From ${timeText(at)} on, it keeps fewer recovery points.`,
    "remote-protection-ending": ({ remote, at }: Waiting) =>
      `Somebody has ended the protection of the remote ${remote}. From ${timeText(at)} on, what recovery points need there can be deleted.`,
    "remote-contested": ({ remote }: Remote) =>
      `A copy or the original of this cluster has used the remote ${remote} too, so the objects and backups that it may need are not deleted.`,
    "remote-unknown-content": ({ remote, objects, backups }: Content) =>
      `The remote ${remote} has content that this cluster does not know (objects: ${objects.toLocaleString("en")}, backups: ${backups}). It may hold the only copy of files, and stays until an operator prunes it.`,
    "remote-backlog": ({ remote, files }: Files) =>
      `${files.toLocaleString("en")} ${files === 1 ? "replica is" : "replicas are"} still to be uploaded to the remote ${remote}.`,
  },
  steps: {
    "mount-backup-disk": ({ remote }: Remote) =>
      `Mount its disk, and the backup catches up. If the folder has moved or lost its marker, run “deposito remote set ${remote} --address PATH” on the server's machine.`,
    "open-backup-folder": () => "Let the server's user read and write the folder.",
    "move-backup-folder": ({ remote }: Remote) =>
      `Add a folder on another disk with “deposito remote add NAME PATH --mirror”, and let it replace ${remote} with “deposito remote promote NAME”.`,
    "replace-standby": ({ remote }: Remote) =>
      `Add a store elsewhere with “deposito remote add NAME ADDRESS --mirror”, and let it replace ${remote} with “deposito remote promote NAME” (“The way back” in docs/how-to/standby.md).`,
    "finish-hand-over": () => "Save the last recovery point, and then take over on the standby.",
    "cancel-hand-over": () => "To go on with this server instead, cancel the hand-over.",
    "reach-remote": () => "Check that the remote runs, and that the server can reach its address.",
    "renew-remote-key": () =>
      "Check the rights of the remote's access key, or set a new key with “deposito remote set”.",
    "replace-closed-remote": () =>
      'If the remote was added before the encryption key was lost, only that key opens it. Add a new remote in its place ("A lost key" in docs/how-to/encryption.md).',
    "free-remote-space": ({ remote = "NAME" }: Partial<Remote>) =>
      `Give the remote more space, or raise its quota. Or delete recovery points with “deposito remote forget ${remote} --before TIME”, or shorten their period with “deposito remote set ${remote} --history PERIOD”. Both spare the newest point and its deleted files: to give those up, forget that point by its id. The points of other remotes keep deleted files here too.`,
    "check-remote-uploads": () => "Check the remote's rate limit, the server's bandwidth, and its free space.",
    "fit-refused-files": () =>
      "Give the remote more space, or raise its size limit. The server then uploads the files by itself. To do without their copies, run “deposito rule set FOLDER/ --remote none” as their client.",
    "list-points": () => "See which points are affected.",
    "name-lost-files": () => "See which files they lack. This reads the whole remote.",
    "keep-history": () => "Keep 30 days, which takes more space there. To decline, give “off” as the period.",
    "protect-backup": () => "Make any request that would delete recovery points wait for seven days.",
    "cancel-backup-change": () => "If that was not intended, change the root password, and cancel the change.",
    "take-over-remote": () => "If the other cluster is gone for good, take the remote over.",
    "end-rehearsal": () =>
      "When you have checked the files, stop this server and delete its directory. To keep it in place of a lost server, see “Restore from a remote” in docs/how-to/recovery.md.",
    "verify-remote": () => "Check its other replicas.",
    "back-up-to-remote": () => "Write a backup now. If that fails, the command names the cause.",
    "list-unknown-points": () => "List the unknown recovery points. “deposito export” saves their files.",
    "preview-remote-prune": () => "See what pruning would delete.",
  },
};

const pt: typeof en = {
  problems: {
    "remote-failing": ({ remote, state, error, kind, isRehearsal }) =>
      isRehearsal
        ? `Este servidor é um ensaio: ele apenas lê o remoto ${remote}, e não faz backup de nada.`
        : `O remoto ${remote} está ${stateLabel(labels.pt, state, kind === "folder")}.${detail("Último erro", error)}`,
    "remote-shares-disk": ({ remote }) =>
      `O remoto ${remote} é uma pasta em um disco que também guarda os dados. Se esse disco falhar, o backup se perde com ele.`,
    "remote-shares-machine": ({ remote }) =>
      `O remoto ${remote} está na máquina que assumiu o serviço. Se esta máquina se perder, o backup se perde com ela.`,
    "handing-over": ({ remote }) => `O servidor está passando o serviço à sua reserva ${remote}, e recusa alterações.`,
    "remote-unknown": ({ remote }) => `O estado do remoto ${remote} é desconhecido até que o servidor o consulte.`,
    "remote-damaged": ({ remote, files }) =>
      `O remoto ${remote} perdeu ou danificou ${files.toLocaleString("pt")} de suas réplicas.`,
    "remote-backup-failing": ({ remote }) =>
      `O backup dos metadados no remoto ${remote} está atrasado. A última tentativa não terminou.`,
    "remote-backup-late": ({ remote }) => `O backup dos metadados no remoto ${remote} está atrasado.`,
    "remote-point-stalled": ({ remote }) =>
      `O próximo ponto de recuperação no remoto ${remote} está atrasado, e os envios não se aproximam dele. Uma restauração não teria as últimas alterações.`,
    "remote-refuses-files": ({ remote, files, names = [], error }) =>
      `O remoto ${remote} aceita outros arquivos, mas seus pontos de recuperação ficam sem ${files.toLocaleString("pt")} que ele recusa${listOf(names, files)}.${detail("Motivo", error)}`,
    "remote-filling": ({ remote, percent }) =>
      `O disco do remoto ${remote} está ${percent} % cheio. Quando encher, os arquivos novos ficam sem backup.`,
    "remote-history-damaged": ({ remote, points }) =>
      `Pode haver arquivos danificados ou ausentes em ${points} ${points === 1 ? "ponto" : "pontos"} de recuperação no remoto ${remote}.`,
    "remote-history-unset": ({ remote }) =>
      `O backup no remoto ${remote} não mantém histórico, então um arquivo apagado ou substituído sai dele após poucos backups.`,
    "remote-unprotected": ({ remote }) =>
      `O backup no remoto ${remote} não está protegido, então quem tem a senha de root pode apagá-lo de uma vez.`,
    "remote-history-shrinking": ({ remote, at }) =>
      `Alguém reduziu as configurações do backup protegido ${remote}. A partir de ${timeText(at)}, ele mantém menos pontos de recuperação.`,
    "remote-protection-ending": ({ remote, at }) =>
      `Alguém encerrou a proteção do remoto ${remote}. A partir de ${timeText(at)}, aquilo de que os pontos de recuperação precisam lá pode ser apagado.`,
    "remote-contested": ({ remote }) =>
      `Uma cópia ou o original deste cluster também usou o remoto ${remote}, então os objetos e backups de que possa precisar não são apagados.`,
    "remote-unknown-content": ({ remote, objects, backups }) =>
      `O remoto ${remote} tem conteúdo que este cluster não conhece (objetos: ${objects.toLocaleString("pt")}, backups: ${backups}). Ele pode conter a única cópia de arquivos, e fica até que um operador o apague.`,
    "remote-backlog": ({ remote, files }) =>
      `Falta enviar ${files.toLocaleString("pt")} ${files === 1 ? "réplica" : "réplicas"} ao remoto ${remote}.`,
  },
  steps: {
    "mount-backup-disk": ({ remote }) =>
      `Monte o disco dele, e o backup se atualiza. Se a pasta mudou de lugar ou perdeu o marcador, execute “deposito remote set ${remote} --address CAMINHO” na máquina do servidor.`,
    "open-backup-folder": () => "Permita que o usuário do servidor leia e grave na pasta.",
    "replace-standby": ({ remote }) =>
      `Adicione um destino em outro lugar com “deposito remote add NOME ENDEREÇO --mirror”, e ponha-o no lugar de ${remote} com “deposito remote promote NOME” (“The way back” em docs/how-to/standby.md).`,
    "finish-hand-over": () => "Salve o último ponto de recuperação, e então assuma o serviço na reserva.",
    "cancel-hand-over": () => "Para continuar com este servidor, cancele a passagem.",
    "move-backup-folder": ({ remote }) =>
      `Adicione uma pasta em outro disco com “deposito remote add NOME CAMINHO --mirror”, e ponha-a no lugar de ${remote} com “deposito remote promote NOME”.`,
    "reach-remote": () => "Verifique se o remoto está no ar e se o servidor alcança o endereço dele.",
    "renew-remote-key": () =>
      "Verifique os direitos da chave de acesso do remoto, ou defina uma nova com “deposito remote set”.",
    "replace-closed-remote": () =>
      'Se o remoto foi adicionado antes da perda da chave de criptografia, só essa chave o abre. Adicione um novo remoto no lugar dele ("A lost key" em docs/how-to/encryption.md).',
    "free-remote-space": ({ remote = "NOME" }) =>
      `Dê mais espaço ao remoto, ou aumente a cota dele. Ou apague pontos de recuperação com “deposito remote forget ${remote} --before HORÁRIO”, ou encurte o período com “deposito remote set ${remote} --history PERÍODO”. Ambos poupam o ponto mais recente e seus arquivos apagados: para abrir mão deles, apague esse ponto pelo id. Os pontos de outros remotos também mantêm arquivos apagados aqui.`,
    "check-remote-uploads": () => "Verifique o limite de taxa do remoto, a banda e o espaço livre do servidor.",
    "fit-refused-files": () =>
      "Dê mais espaço ao remoto, ou aumente o limite de tamanho dele. O servidor então envia os arquivos sozinho. Para abrir mão dessas cópias, execute “deposito rule set PASTA/ --remote none” como o cliente deles.",
    "list-points": () => "Veja quais pontos foram afetados.",
    "name-lost-files": () => "Veja quais arquivos faltam neles. Isso lê o remoto inteiro.",
    "keep-history": () => "Mantenha 30 dias, o que ocupa mais espaço lá. Para recusar, informe “off” como período.",
    "protect-backup": () => "Faça qualquer pedido que apagaria pontos de recuperação esperar sete dias.",
    "cancel-backup-change": () => "Se isso não foi intencional, troque a senha de root e cancele a alteração.",
    "take-over-remote": () => "Se o outro cluster não existe mais, assuma o remoto.",
    "end-rehearsal": () =>
      "Depois de conferir os arquivos, pare este servidor e apague seu diretório. Para mantê-lo no lugar de um servidor perdido, veja “Restore from a remote” em docs/how-to/recovery.md.",
    "verify-remote": () => "Verifique as outras réplicas dele.",
    "back-up-to-remote": () => "Grave um backup agora. Se falhar, o comando indica a causa.",
    "list-unknown-points": () =>
      "Liste os pontos de recuperação desconhecidos. “deposito export” salva os arquivos deles.",
    "preview-remote-prune": () => "Veja o que a limpeza apagaria.",
  },
};

export const remoteTexts = { en, pt };
