/** The labels for a remote's status, for the console and the command line. */

import type { RemoteStatusJson } from "../remote-status-wire.ts";

const en = {
  title: "Remotes",
  named: (name: string) => `${name} (remote)`,
  columns: {
    remote: "Remote",
    state: "State",
    files: "Files",
    stored: "Stored",
    backlog: "Backlog",
    lastBackup: "Last backup",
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
  draining: "draining",
  backupOverdue: "backup overdue",
  damaged: (files: number) => `${files.toLocaleString("en")} damaged`,
  unknown: (name: string, objects: number, backups: number) =>
    `The remote ${name} has content that this cluster does not know (objects: ${objects.toLocaleString("en")}, backups: ${backups}). It may hold the only copy of files, and stays until an operator prunes it: see “deposito remote prune ${name} --dry-run”.`,
  contested: (name: string) =>
    `A copy or the original of this cluster has used the remote ${name} too, so the objects and backups that it may need are not deleted. If it is gone for good, run “deposito remote set ${name} --take-over”.`,
  overdue: (name: string) =>
    `The metadata backup on the remote ${name} is overdue. “deposito remote backup ${name}” writes one, or names the cause.`,
  failing: (name: string, state: string) => `The remote ${name} is ${state}.`,
  uploading: (files: number) =>
    `${files === 1 ? "1 replica is" : `${files.toLocaleString("en")} replicas are`} still to be uploaded to a remote.`,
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
    lastBackup: "Último backup",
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
  draining: "esvaziando",
  backupOverdue: "backup atrasado",
  damaged: (files) => (files === 1 ? "1 danificado" : `${files.toLocaleString("pt")} danificados`),
  unknown: (name, objects, backups) =>
    `O remoto ${name} tem conteúdo que este cluster não conhece (objetos: ${objects.toLocaleString("pt")}, backups: ${backups}). Ele pode conter a única cópia de arquivos, e fica até que um operador o apague: veja “deposito remote prune ${name} --dry-run”.`,
  contested: (name) =>
    `Uma cópia ou o original deste cluster também usou o remoto ${name}, então os objetos e backups de que possa precisar não são apagados. Se ele não existe mais, execute “deposito remote set ${name} --take-over”.`,
  overdue: (name) =>
    `O backup dos metadados no remoto ${name} está atrasado. “deposito remote backup ${name}” grava um ou indica a causa.`,
  failing: (name, state) => `O remoto ${name} está ${state}.`,
  uploading: (files) =>
    `${files === 1 ? "Falta enviar 1 réplica" : `Falta enviar ${files.toLocaleString("pt")} réplicas`} a um remoto.`,
};

export const remoteStatusLabels = { en, pt };

/** Whether the remote is not known to answer and to have a current backup. */
export function isFailing({ state, backupOverdue }: Pick<RemoteStatusJson, "state" | "backupOverdue">): boolean {
  return state !== "up" || backupOverdue === true;
}

/** The names of the remotes that take replicas. Rules may still name one that is being removed. */
export function activeRemotes(remotes: readonly RemoteStatusJson[]): readonly string[] {
  return remotes.filter(({ draining }) => !draining).map(({ name }) => name);
}

/** How many replicas are still to be uploaded, to all remotes together. */
export function backlogFiles({ remotes = [] }: { readonly remotes?: readonly RemoteStatusJson[] | undefined }): number {
  return remotes.reduce((sum, { backlog }) => sum + backlog.files, 0);
}

export function remoteStateText(remote: RemoteStatusJson, labels: RemoteStatusLabels): string {
  const { state, draining, backupOverdue } = remote;
  return [labels.states[state], draining && labels.draining, backupOverdue && labels.backupOverdue]
    .filter(Boolean)
    .join(", ");
}

/** A sentence about a remote that `isFailing`. */
export function failingRemoteText({ name, state }: RemoteStatusJson, labels: RemoteStatusLabels): string {
  return state === "up" ? labels.overdue(name) : labels.failing(name, labels.states[state]);
}

/** A sentence for each remote on which something stays because it is unknown, or a copy may need it. */
export function unknownContentLines(
  remotes: readonly RemoteStatusJson[],
  labels: RemoteStatusLabels,
): readonly string[] {
  return remotes.flatMap(({ name, unknown, contested }) => [
    ...(unknown ? [labels.unknown(name, unknown.objects, unknown.backups)] : []),
    ...(contested ? [labels.contested(name)] : []),
  ]);
}

/** The name of a replica's holder, which says so if it is a remote. */
export function holderText(
  { node, remote }: { readonly node: string; readonly remote?: boolean | undefined },
  labels: RemoteStatusLabels,
): string {
  return remote === true ? labels.named(node) : node;
}
