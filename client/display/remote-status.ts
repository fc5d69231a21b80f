/** The labels for a remote's status, for the console and the command line. */

import type { RemoteStatusJson } from "../wire/remote-status.ts";
import type { ClusterStatusJson } from "../wire.ts";

const en = {
  title: "Remotes",
  named: (name: string) => `${name} (remote)`,
  columns: {
    remote: "Remote",
    state: "State",
    files: "Files",
    stored: "Stored",
    backlog: "Backlog",
    lastBackup: "Metadata saved",
    lastError: "Last error",
  },
  states: {
    up: "up",
    unknown: "unknown",
    unreachable: "unreachable",
    refused: "refusing access",
    full: "full",
    foreign: "owned by another cluster",
  },
  folderStates: { unreachable: "away", full: "full or read-only" },
  standby: { following: "standby", "handing-over": "standby, handing over" },
  rehearsal: "read-only rehearsal",
  draining: "draining",
  archived: "archived",
  backupOverdue: "backup overdue",
  damaged: (files: number) => `${files.toLocaleString("en")} damaged`,
};
export type RemoteStatusLabels = typeof en;

const pt: RemoteStatusLabels = {
  title: "Remotos",
  named: (name) => `${name} (remoto)`,
  columns: {
    remote: "Remoto",
    state: "Estado",
    files: "Arquivos",
    stored: "Armazenado",
    backlog: "A enviar",
    lastBackup: "Metadados salvos",
    lastError: "Último erro",
  },
  states: {
    up: "ativo",
    unknown: "desconhecido",
    unreachable: "inacessível",
    refused: "negando acesso",
    full: "cheio",
    foreign: "em posse de outro cluster",
  },
  folderStates: { unreachable: "ausente", full: "cheio ou somente para leitura" },
  standby: { following: "reserva", "handing-over": "reserva, em transferência" },
  rehearsal: "ensaio, somente leitura",
  draining: "esvaziando",
  archived: "arquivado",
  backupOverdue: "backup atrasado",
  damaged: (files) => (files === 1 ? "1 danificado" : `${files.toLocaleString("pt")} danificados`),
};

export const remoteStatusLabels = { en, pt };

/** The names of the remotes that take replicas. Rules may still name one that is being removed. */
export function activeRemotes(remotes: readonly RemoteStatusJson[]): readonly string[] {
  return remotes.filter(({ draining }) => !draining).map(({ name }) => name);
}

export function stateLabel(labels: RemoteStatusLabels, state: RemoteStatusJson["state"], isFolder = false): string {
  return { ...labels.states, ...(isFolder && labels.folderStates) }[state];
}

/** Whether the remote is `foreign` because the cluster was restored with `--read-only`. Only its problem says so. */
export function isRehearsalOf(status: ClusterStatusJson | undefined, name: string): boolean {
  return (
    status?.problems.some(({ subject, values: { isRehearsal } }) => subject === name && isRehearsal === true) ?? false
  );
}

export function remoteStateText(
  remote: RemoteStatusJson,
  labels: RemoteStatusLabels,
  status?: ClusterStatusJson,
): string {
  const { state, draining, backupOverdue, pointStalled } = remote;
  return [
    isRehearsalOf(status, remote.name) ? labels.rehearsal : stateLabel(labels, state, remote.folder),
    remote.standby && labels.standby[remote.standby],
    draining && labels.draining,
    (backupOverdue ?? pointStalled) && labels.backupOverdue,
  ]
    .filter(Boolean)
    .join(", ");
}

/** The name of a replica's holder, which says so if it is a remote. */
export function holderText(
  { node, remote }: { readonly node: string; readonly remote?: boolean | undefined },
  labels: RemoteStatusLabels,
): string {
  return remote === true ? labels.named(node) : node;
}
