/** The texts of consequences for remotes, backups and their recovery points. */

import { counted } from "../counted.ts";
import { timeText } from "../format.ts";

type Points = { readonly subject: string; readonly count: number; readonly oldest: string; readonly newest: string };

const period = ({ oldest, newest }: Points, to: string): string =>
  oldest === newest ? timeText(oldest) : `${timeText(oldest)} ${to} ${timeText(newest)}`;

const en = {
  "points-deleted": (points: Points) =>
    `${counted(points.count, "recovery point")} on ${points.subject} will be deleted for good (${period(points, "to")}).`,
};

const pt: typeof en = {
  "points-deleted": (points) =>
    `Exclusão definitiva de ${counted(points.count, "ponto", "pontos")} de recuperação em ${points.subject} (${period(points, "a")}).`,
};

export const remoteConsequences = { en, pt };
