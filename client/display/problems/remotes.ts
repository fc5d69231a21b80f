/** The texts of the problems that only the backup and cold storage have. */

import { timeText } from "../format.ts";
import { detail } from "./stores.ts";

type Remote = { readonly remote: string };
type Waiting = Remote & { readonly at: string };
type Files = Remote & { readonly files: number };
type Refused = Files & { readonly names?: readonly string[]; readonly error?: string };

const listOf = (names: readonly string[], count: number) =>
  names.length === 0 ? "" : `: ${names.join(", ")}${count > names.length ? ", …" : ""}`;

const en = {
  problems: {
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
    "remote-history-lost": ({ remote }: Remote) =>
      `The remote ${remote} has lost recovery points, or files that they need. Some earlier states may no longer be restored in full.`,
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
    "remote-backlog": ({ remote, files }: Files) =>
      `${files.toLocaleString("en")} ${files === 1 ? "replica is" : "replicas are"} still to be uploaded to the remote ${remote}.`,
  },
  steps: {
    "finish-hand-over": () => "Save the last recovery point, and then take over on the standby.",
    "cancel-hand-over": () => "To go on with this server instead, cancel the hand-over.",
    "free-remote-space": ({ remote = "NAME" }: Partial<Remote>) =>
      `Give the remote more space, or raise its quota. Or delete recovery points with “deposito remote forget ${remote} --before TIME”, or shorten their period with “deposito remote set ${remote} --history PERIOD”. Both spare the newest point and its deleted files: to give those up, forget that point by its id. The points of other remotes keep deleted files here too.`,
    "check-remote-uploads": () => "Check the remote's rate limit, the server's bandwidth, and its free space.",
    "fit-refused-files": () =>
      "Give the remote more space, or raise its size limit. The server then uploads the files by itself. To do without their copies, run “deposito rule set FOLDER/ --remote none” as their client.",
    "list-points": () => "See which points are affected.",
    "name-lost-files": () => "See which files they lack. This reads the whole remote.",
    "acknowledge-loss": () =>
      "Once you know the cause, acknowledge the loss. That deletes nothing, and a later loss warns again.",
    "keep-history": () => "Keep 30 days, which takes more space there. To decline, give “off” as the period.",
    "protect-backup": () => "Make any request that would delete recovery points wait for seven days.",
    "cancel-backup-change": () => "If that was not intended, change the root password, and cancel the change.",
    "verify-remote": () => "Check its other replicas.",
    "back-up-to-remote": () => "Write a backup now. If that fails, the command names the cause.",
  },
};

const pt: typeof en = {
  problems: {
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
    "remote-history-lost": ({ remote }) =>
      `O remoto ${remote} perdeu pontos de recuperação, ou arquivos de que eles precisam. Talvez alguns estados anteriores não possam mais ser restaurados por inteiro.`,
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
    "remote-backlog": ({ remote, files }) =>
      `Falta enviar ${files.toLocaleString("pt")} ${files === 1 ? "réplica" : "réplicas"} ao remoto ${remote}.`,
  },
  steps: {
    "finish-hand-over": () => "Salve o último ponto de recuperação, e então assuma o serviço na reserva.",
    "cancel-hand-over": () => "Para continuar com este servidor, cancele a passagem.",
    "free-remote-space": ({ remote = "NOME" }) =>
      `Dê mais espaço ao remoto, ou aumente a cota dele. Ou apague pontos de recuperação com “deposito remote forget ${remote} --before HORÁRIO”, ou encurte o período com “deposito remote set ${remote} --history PERÍODO”. Ambos poupam o ponto mais recente e seus arquivos apagados: para abrir mão deles, apague esse ponto pelo id. Os pontos de outros remotos também mantêm arquivos apagados aqui.`,
    "check-remote-uploads": () => "Verifique o limite de taxa do remoto, a banda e o espaço livre do servidor.",
    "fit-refused-files": () =>
      "Dê mais espaço ao remoto, ou aumente o limite de tamanho dele. O servidor então envia os arquivos sozinho. Para abrir mão dessas cópias, execute “deposito rule set PASTA/ --remote none” como o cliente deles.",
    "list-points": () => "Veja quais pontos foram afetados.",
    "name-lost-files": () => "Veja quais arquivos faltam neles. Isso lê o remoto inteiro.",
    "acknowledge-loss": () =>
      "Quando souber a causa, reconheça a perda. Isso não apaga nada, e uma nova perda avisa de novo.",
    "keep-history": () => "Mantenha 30 dias, o que ocupa mais espaço lá. Para recusar, informe “off” como período.",
    "protect-backup": () => "Faça qualquer pedido que apagaria pontos de recuperação esperar sete dias.",
    "cancel-backup-change": () => "Se isso não foi intencional, troque a senha de root e cancele a alteração.",
    "verify-remote": () => "Verifique as outras réplicas dele.",
    "back-up-to-remote": () => "Grave um backup agora. Se falhar, o comando indica a causa.",
  },
};

export const remoteTexts = { en, pt };
