/** The texts of the problems that only mirrors have. */

import { type InState, stateOf } from "./stores.ts";

type Mirror = InState & { readonly mirror: string };

const en = {
  problems: {
    "mirror-behind": (values: Mirror) =>
      `The mirror ${values.mirror} has lacked the newest recovery point for longer than its --warn-after. It is ${stateOf("en", values)}.`,
    "mirror-damaged": ({ mirror, points }: Mirror & { readonly points: number }) =>
      `The mirror ${mirror} has recovery points that may be damaged (${points}). The server repairs them once the backup and the mirror both work.`,
    "mirror-archived": ({ mirror }: Mirror) =>
      `The mirror ${mirror} has objects in an archive class, where a restore cannot read them. The server does not upload them again.`,
    "mirror-promotion-stalled": ({ mirror }: Mirror) => `The promotion of the mirror ${mirror} does not advance.`,
  },
  steps: {
    "free-mirror-space": () => "Give the mirror more space. It needs as much space as the backup.",
    "remove-foreign-mirror": () => "If another server is to keep the store, forget it here, which deletes nothing.",
    "replace-mirror": ({ remote }: { readonly remote: string }) =>
      `Add a store elsewhere with “deposito remote add NAME ADDRESS --mirror”, and then run “deposito remote remove ${remote}”.`,
    "check-mirror-copying": () => "Check that the backup answers, and the rate limits of the backup and the mirror.",
    "repeat-promotion": () => "See what the promotion waits for.",
    "cancel-promotion": () => "To keep the present backup, cancel the promotion.",
    "replace-dead-backup": () =>
      "If the backup is gone for good, make its mirror the backup. The command first names the points that the mirror lacks.",
  },
};

const pt: typeof en = {
  problems: {
    "mirror-behind": (values) =>
      `O espelho ${values.mirror} está sem o último ponto de recuperação há mais tempo que seu --warn-after. Ele está ${stateOf("pt", values)}.`,
    "mirror-damaged": ({ mirror, points }) =>
      `O espelho ${mirror} tem pontos de recuperação que podem estar danificados (${points}). O servidor os repara quando o backup e o espelho funcionarem.`,
    "mirror-archived": ({ mirror }) =>
      `O espelho ${mirror} tem objetos em uma classe de arquivamento, onde uma restauração não os lê. O servidor não os envia de novo.`,
    "mirror-promotion-stalled": ({ mirror }) => `A promoção do espelho ${mirror} não avança.`,
  },
  steps: {
    "free-mirror-space": () => "Dê mais espaço ao espelho. Ele precisa de tanto espaço quanto o backup.",
    "remove-foreign-mirror": () => "Se outro servidor deve ficar com o destino, esqueça-o aqui, o que não apaga nada.",
    "replace-mirror": ({ remote }) =>
      `Adicione um destino em outro lugar com “deposito remote add NOME ENDEREÇO --mirror”, e então execute “deposito remote remove ${remote}”.`,
    "check-mirror-copying": () => "Verifique se o backup responde, e os limites de taxa do backup e do espelho.",
    "repeat-promotion": () => "Veja o que a promoção aguarda.",
    "cancel-promotion": () => "Para manter o backup atual, cancele a promoção.",
    "replace-dead-backup": () =>
      "Se o backup não existe mais, faça do espelho o backup. O comando primeiro lista os pontos que faltam ao espelho.",
  },
};

export const mirrorTexts = { en, pt };
