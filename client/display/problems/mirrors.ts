/** The texts of the problems of mirrors. */

import type { MirrorStatusJson } from "../../wire/remote-status.ts";
import { remoteStatusLabels as labels, stateLabel } from "../remote-status.ts";

interface Mirror {
  readonly mirror: string;
  readonly state: MirrorStatusJson["state"];
  readonly kind?: string;
  readonly error?: string;
}

const stateOf = (language: "en" | "pt", { state, kind }: Mirror) =>
  stateLabel(labels[language], state, kind === "folder");

const en = {
  problems: {
    "mirror-failing": (values: Mirror) =>
      `The mirror ${values.mirror} is ${stateOf("en", values)}.${values.error ? ` Last error: ${values.error}` : ""}`,
    "mirror-behind": (values: Mirror) =>
      `The mirror ${values.mirror} has lacked the newest recovery point for longer than its --warn-after. It is ${stateOf("en", values)}.`,
    "mirror-damaged": ({ mirror, points }: Mirror & { readonly points: number }) =>
      `The mirror ${mirror} has recovery points that may be damaged (${points}). The server repairs them once the backup and the mirror both work.`,
    "mirror-filling": ({ mirror, percent }: { readonly mirror: string; readonly percent: number }) =>
      `The disk of the mirror ${mirror} is ${percent} % full. The mirror gets no new points once it is full.`,
    "mirror-unknown-backups": ({ mirror, backups }: { readonly mirror: string; readonly backups: number }) =>
      `The mirror ${mirror} has backups that this cluster does not know (${backups}). They are from before a restore or from a clone of this server, and may hold the only copy of files. The mirror frees no space until an operator prunes them.`,
    "mirror-promotion-stalled": ({ mirror }: Mirror) => `The promotion of the mirror ${mirror} does not advance.`,
  },
  steps: {
    "connect-mirror-disk": () => "Mount its disk, and the mirror catches up.",
    "free-mirror-space": () =>
      "Give the mirror more space, and let the server write there. It needs as much space as the backup.",
    "remove-foreign-mirror": () => "Its store is now a backup or another mirror. Forget it, which deletes nothing.",
    "check-mirror-copying": () => "Check that the backup answers, and the rate limits of the backup and the mirror.",
    "repeat-promotion": () => "See what the promotion waits for.",
    "cancel-promotion": () => "To keep the present backup, cancel the promotion.",
    "replace-dead-backup": () =>
      "If the backup is gone for good, make its mirror the backup. The command first names the points that the mirror lacks.",
  },
};

const pt: typeof en = {
  problems: {
    "mirror-failing": (values) =>
      `O espelho ${values.mirror} está ${stateOf("pt", values)}.${values.error ? ` Último erro: ${values.error}` : ""}`,
    "mirror-behind": (values) =>
      `O espelho ${values.mirror} está sem o último ponto de recuperação há mais tempo que seu --warn-after. Ele está ${stateOf("pt", values)}.`,
    "mirror-damaged": ({ mirror, points }) =>
      `O espelho ${mirror} tem pontos de recuperação que podem estar danificados (${points}). O servidor os repara quando o backup e o espelho funcionarem.`,
    "mirror-filling": ({ mirror, percent }) =>
      `O disco do espelho ${mirror} está ${percent} % cheio. Quando encher, o espelho não recebe novos pontos.`,
    "mirror-unknown-backups": ({ mirror, backups }) =>
      `O espelho ${mirror} tem backups que este cluster não conhece (${backups}). Eles são de antes de uma restauração ou de um clone deste servidor, e podem conter a única cópia de arquivos. O espelho não libera espaço até que um operador os apague.`,
    "mirror-promotion-stalled": ({ mirror }) => `A promoção do espelho ${mirror} não avança.`,
  },
  steps: {
    "connect-mirror-disk": () => "Monte o disco dele, e o espelho se atualiza.",
    "free-mirror-space": () =>
      "Dê mais espaço ao espelho, e permita que o servidor grave nele. Ele precisa de tanto espaço quanto o backup.",
    "remove-foreign-mirror": () => "Esse local agora é um backup ou outro espelho. Esqueça-o, o que não apaga nada.",
    "check-mirror-copying": () => "Verifique se o backup responde, e os limites de taxa do backup e do espelho.",
    "repeat-promotion": () => "Veja o que a promoção aguarda.",
    "cancel-promotion": () => "Para manter o backup atual, cancele a promoção.",
    "replace-dead-backup": () =>
      "Se o backup não existe mais, faça do espelho o backup. O comando primeiro lista os pontos que faltam ao espelho.",
  },
};

export const mirrorTexts = { en, pt };
