/** Words the answer to "is it backed up?", for the console and the command line. */

import type { BackupStatusJson } from "../wire/remote-status.ts";
import type { ClusterStatusJson } from "../wire.ts";
import { isRehearsalOf } from "./remote-status.ts";

const counted = (locale: string, one: string, many: string) => (count: number) =>
  (count === 1 ? one : many).replace("#", count.toLocaleString(locale));

const en = {
  title: "Backup",
  none: "Not backed up",
  damaged: "Backup damaged",
  empty: "Nothing to back up",
  partial: counted("en", "# file not backed up", "# files not backed up"),
  complete: (time: string) => `Backed up until ${time}`,
  reasons: {
    pending: (remote: string) => `Waiting for the next backup to ${remote}.`,
    damaged: (remote: string) => `${remote} has lost data since the last backup.`,
    foreign: (remote: string) => `Another cluster owns ${remote}.`,
    rehearsal: (remote: string) => `This rehearsal only reads ${remote}.`,
    refused: (remote: string) => `${remote} refuses access.`,
    draining: (remote: string) => `${remote} is being removed.`,
    unreachable: (remote: string) => `${remote} has not answered.`,
    overdue: (remote: string) => `The next backup to ${remote} is overdue.`,
  },
  later: "Later changes follow with the next backup.",
  history: (time: string, size: string) => `The backup reaches back to ${time}. Its history takes ${size}.`,
  noPoint: (remote: string) =>
    `The latest changes are not backed up: the uploads to ${remote} fail or make no progress.`,
  sharesDisk: "The backup is on the data's own disk or machine, and would be lost with it.",
  needsKey: "A restore needs the encryption key, which no backup contains.",
  noFiles: (remote: string) => `The last backup to ${remote} has none of the files.`,
  missing: {
    excluded: counted("en", "# file had no remote at the last backup.", "# files had no remote at the last backup."),
    waiting: counted(
      "en",
      "# file had not been uploaded at the last backup.",
      "# files had not been uploaded at the last backup.",
    ),
    unavailable: counted("en", "# file has no usable copy on a remote.", "# files have no usable copy on a remote."),
    versions: counted("en", "# earlier version is missing.", "# earlier versions are missing."),
  },
};
type Labels = typeof en;

const pt: Labels = {
  title: "Backup",
  none: "Sem backup",
  damaged: "Backup danificado",
  empty: "Nada para copiar",
  partial: counted("pt", "# arquivo sem backup", "# arquivos sem backup"),
  complete: (time) => `Com backup até ${time}`,
  reasons: {
    pending: (remote) => `Aguardando o próximo backup em ${remote}.`,
    damaged: (remote) => `${remote} perdeu dados desde o último backup.`,
    foreign: (remote) => `${remote} está em posse de outro cluster.`,
    rehearsal: (remote) => `Este ensaio apenas lê ${remote}.`,
    refused: (remote) => `${remote} nega o acesso.`,
    draining: (remote) => `${remote} está sendo removido.`,
    unreachable: (remote) => `${remote} não respondeu.`,
    overdue: (remote) => `O próximo backup em ${remote} está atrasado.`,
  },
  later: "Alterações posteriores entram no próximo backup.",
  history: (time, size) => `O backup permite voltar até ${time}. O histórico ocupa ${size}.`,
  noPoint: (remote) => `As últimas alterações estão sem backup: os envios para ${remote} falham ou não avançam.`,
  sharesDisk: "O backup está no próprio disco ou na própria máquina dos dados, e se perderia com ele.",
  needsKey: "A restauração precisa da chave de criptografia, que nenhum backup contém.",
  noFiles: (remote) => `O último backup em ${remote} não tem nenhum dos arquivos.`,
  missing: {
    excluded: counted(
      "pt",
      "# arquivo não tinha remoto no último backup.",
      "# arquivos não tinham remoto no último backup.",
    ),
    waiting: counted(
      "pt",
      "# arquivo não tinha sido enviado no último backup.",
      "# arquivos não tinham sido enviados no último backup.",
    ),
    unavailable: counted(
      "pt",
      "# arquivo não tem cópia utilizável em um remoto.",
      "# arquivos não têm cópia utilizável em um remoto.",
    ),
    versions: counted("pt", "Falta # versão anterior.", "Faltam # versões anteriores."),
  },
};

export const backupStatusLabels = { en, pt };

interface BackupText {
  readonly headline: string;
  /** Sentences that say why, and what is missing. May be empty. */
  readonly details: string;
  readonly needsAttention: boolean;
}

export function backupNeedsAttention({ state, reason, sharesDisk }: BackupStatusJson): boolean {
  return state === "none" || state === "partial" || reason !== undefined || sharesDisk === true;
}

/** Why the last backup on the remote `name` does not count, if a newer one can change that. */
export function doubtAbout(name: string, { backup }: ClusterStatusJson): "pending" | "damaged" | undefined {
  const reason = backup?.remote?.toLowerCase() === name.toLowerCase() ? backup.reason : undefined;
  return reason === "pending" || reason === "damaged" ? reason : undefined;
}

/** The history on the cluster's backup, or else on the remote to restore from. Undefined while no backup counts. */
export function backupHistory({ backup, remotes = [] }: ClusterStatusJson) {
  if (backup === undefined || backup.state === "none") return undefined;
  return (remotes.find((each) => each.backup && !each.draining) ?? remotes.find(({ name }) => name === backup.remote))
    ?.history;
}

export function backupText(
  backup: BackupStatusJson,
  labels: Labels,
  timeText: (iso: string) => string,
  status?: ClusterStatusJson,
): BackupText {
  const { state, until, remote = "", missing } = backup;
  const reason = backup.reason === "foreign" && isRehearsalOf(status, remote) ? "rehearsal" : backup.reason;
  const details = (["excluded", "waiting", "unavailable", "versions"] as const)
    .filter((kind) => missing[kind] > 0)
    .map((kind) => labels.missing[kind](missing[kind]));
  if (reason !== undefined && reason !== "no-remote") details.unshift(labels.reasons[reason](remote));
  if (state === "none" && reason === undefined && details.length === 0) details.push(labels.noFiles(remote));
  if (state === "complete") details.unshift(labels.later);
  if (backup.sharesDisk === true) details.unshift(labels.sharesDisk);
  if (backup.needsEncryptionKey === true) details.push(labels.needsKey);
  const headlines = {
    none: reason === "damaged" ? labels.damaged : labels.none,
    empty: labels.empty,
    partial: labels.partial(missing.excluded + missing.waiting + missing.unavailable),
    complete: labels.complete(until === undefined ? "" : timeText(until)),
  };
  return {
    headline: headlines[state],
    details: details.join(" "),
    needsAttention: backupNeedsAttention(backup),
  };
}
