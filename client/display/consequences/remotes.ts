/** The texts of consequences for remotes, backups and their recovery points. */

import { counted } from "../counted.ts";
import { timeText } from "../format.ts";
import { sizeText } from "../sizes.ts";

type Points = { readonly subject: string; readonly count: number; readonly oldest: string; readonly newest: string };
type Space = { readonly subject: string; readonly neededBytes: number; readonly freeBytes: number };
type Dependence = { readonly subject: string; readonly remote: string };

const period = ({ oldest, newest }: Points, to: string): string =>
  oldest === newest ? timeText(oldest) : `${timeText(oldest)} ${to} ${timeText(newest)}`;

const en = {
  "standby-ended": ({ subject, mirror }: { readonly subject: string; readonly mirror: string }) =>
    `${subject} will no longer stand by, and ${mirror} gets a point every 15 minutes. To keep a standby, add --standby.`,
  "backups-outdated": () =>
    "The metadata backups that were saved so far cannot bring back the files that this job encrypts, so a downgrade loses them too. " +
    "When the job has ended, make a new backup on a server: deposito backup DIR --out FILE",
  "folder-shares-disk": ({ subject }: { readonly subject: string }) =>
    `${subject} is on the same disk as the server's data, and would be lost with it. Is the backup's disk mounted?`,
  "store-taken": ({ subject }: { readonly subject: string }) =>
    `${subject} has been the backup or a mirror of this cluster, or of a copy of it. If that copy still uses the store, it loses it.`,
  "points-deleted": (points: Points) =>
    `${counted(points.count, "recovery point")} on ${points.subject} will be deleted for good (${period(points, "to")}).`,
  "points-lose-files": ({ subject, remote }: Dependence) =>
    `The existing recovery points on ${subject} will lose the files that lie on ${remote}.`,
  "cold-files-released": ({ subject, remote }: Dependence) =>
    `${remote} will stop keeping deleted files for the recovery points on ${subject}, which then lose those files.`,
  "nodes-may-fill": ({ subject, neededBytes, freeBytes }: Space) =>
    `The replicas from ${subject} may fill the nodes, which need up to ${sizeText(neededBytes, "en")} for them, and have ${sizeText(freeBytes, "en")} free.`,
};

const pt: typeof en = {
  "standby-ended": ({ subject, mirror }) =>
    `${subject} deixará de ser a reserva, e ${mirror} recebe um ponto a cada 15 minutos. Para manter uma reserva, acrescente --standby.`,
  "backups-outdated": () =>
    "Os backups dos metadados gravados até agora não recuperam os arquivos que esta tarefa criptografar, então voltar a uma versão anterior também os perde. " +
    "Quando a tarefa terminar, faça um novo backup em um servidor: deposito backup DIR --out ARQUIVO",
  "folder-shares-disk": ({ subject }) =>
    `${subject} está no mesmo disco que os dados do servidor, e se perderia com ele. O disco do backup está montado?`,
  "store-taken": ({ subject }) =>
    `${subject} já foi o backup ou um espelho deste cluster, ou de uma cópia dele. Se essa cópia ainda usa esse armazenamento, ela o perde.`,
  "points-deleted": (points) =>
    `Exclusão definitiva de ${counted(points.count, "ponto", "pontos")} de recuperação em ${points.subject} (${period(points, "a")}).`,
  "points-lose-files": ({ subject, remote }) =>
    `Os pontos de recuperação existentes em ${subject} perderão os arquivos que estão em ${remote}.`,
  "cold-files-released": ({ subject, remote }) =>
    `${remote} deixará de guardar arquivos excluídos para os pontos de recuperação em ${subject}, que então perdem esses arquivos.`,
  "nodes-may-fill": ({ subject, neededBytes, freeBytes }) =>
    `As réplicas de ${subject} podem encher os nós, que precisam de até ${sizeText(neededBytes, "pt")} para elas e têm ${sizeText(freeBytes, "pt")} livres.`,
};

export const remoteConsequences = { en, pt };
