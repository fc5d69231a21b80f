/** The texts of an outdated backup, and of what a restore leaves to decide. */

import { sizeText } from "../sizes.ts";

type Pause = { readonly until: string };
type Blobs = { readonly node: string; readonly blobs: number; readonly bytes: number };

const en = {
  problems: {
    "backup-outdated": () =>
      "Existing files were encrypted, and no metadata backup was made since. An earlier backup cannot bring them back from the nodes.",
    "rules-paused": ({ until }: Pause) =>
      `After the restore, expiry, eviction and replica count changes by folder rules pause until ${until.slice(0, 10)}.`,
    "blobs-set-aside": ({ node, blobs, bytes }: Blobs) =>
      `Set aside on ${node}: ${blobs.toLocaleString("en")} ${blobs === 1 ? "blob" : "blobs"} (${sizeText(bytes, "en")}) that the restored backup does not know. While the node is stopped, deposito salvage with --blobs-to writes such blobs out as files.`,
  },
  steps: {
    "back-up-metadata": () => "When the job has ended or is stopped, run deposito backup DIR --out FILE on a server.",
    "review-rules": () => "Review the rules.",
    "restore-newer-backup": () => "Restore a newer backup to get their files back.",
    "prune-nodes": () => "Delete the blobs that are set aside, and end the pause of the rules.",
  },
};

const pt: typeof en = {
  problems: {
    "backup-outdated": () =>
      "Arquivos existentes foram criptografados, e nenhum backup dos metadados foi feito depois. Um backup anterior não consegue recuperá-los dos nós.",
    "rules-paused": ({ until }) =>
      `Após a restauração, a expiração, a remoção antecipada de versões e as mudanças no número de réplicas pelas regras das pastas ficam suspensas até ${until.slice(0, 10)}.`,
    "blobs-set-aside": ({ node, blobs, bytes }) =>
      `Postos de lado em ${node}: ${blobs.toLocaleString("pt")} ${blobs === 1 ? "blob" : "blobs"} (${sizeText(bytes, "pt")}) que o backup restaurado não conhece. Com o nó parado, deposito salvage com --blobs-to grava esses blobs como arquivos.`,
  },
  steps: {
    "back-up-metadata": () =>
      "Quando a tarefa terminar ou for parada, execute deposito backup DIR --out ARQUIVO em um servidor.",
    "review-rules": () => "Revise as regras.",
    "restore-newer-backup": () => "Restaure um backup mais recente para recuperar seus arquivos.",
    "prune-nodes": () => "Apague os blobs postos de lado e encerre a pausa das regras.",
  },
};

export const restoreTexts = { en, pt };
