/** Portuguese UI strings for the Buckets page and *Free space*. Part of `pt.ts`. */

import { spaceLabels } from "../../../client/display/space.ts";
import { bytes, counted } from "../../format.ts";
import type { bucketsEn } from "./buckets-en.ts";

export const bucketsPt: typeof bucketsEn = {
  space: spaceLabels.pt,
  columns: { bucket: "Bucket", space: "Espaço", backup: "Backup" },
  none: "Ainda não há buckets.",
  outside: "Arquivos fora de buckets",
  deleted: "Excluído",
  notInS3: "Fora do S3",
  addUp: "Somar todos os buckets",
  folderRules: "Regras de outras pastas",
  earlierTake: (size) => `As versões anteriores de arquivos excluídos e substituídos ocupam ${bytes(size)}.`,
  free: {
    action: "Liberar espaço",
    title: (folder) => `Liberar espaço em ${folder}`,
    counting: "Contando o que seria excluído",
    amount: {
      versions: (amount, size) => `${counted(amount, "versão anterior", "versões anteriores")} (${bytes(size)})`,
      uploads: (amount, size) => `${counted(amount, "envio inacabado", "envios inacabados")} (${bytes(size)})`,
    },
    effect: {
      versions: "Isso inclui a lixeira. Arquivos excluídos e substituídos não poderão mais ser restaurados.",
      uploads: "Um programa que ainda está enviando pode ter de recomeçar.",
    },
    choose: "Escolha o que excluir. Os arquivos atuais ficam.",
    nothing: "Não há nada a excluir.",
    confirm: "Excluir definitivamente",
    stop: "Parar",
    deleted: (amount) => `Excluído: ${amount}.`,
    locked: (amount) => `${counted(amount, "versão bloqueada fica", "versões bloqueadas ficam")}.`,
    newer: (amount) =>
      `${counted(amount, "chegou ou mudou depois da prévia, e ficou", "chegaram ou mudaram depois da prévia, e ficaram")}.`,
    interrupted:
      "Isto não terminou, e pode ter excluído mais do que o mostrado. Abra Liberar espaço de novo para ver o que resta.",
  },
};
