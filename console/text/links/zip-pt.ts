/** Portuguese UI strings for the download of a zip archive, in the console and through a link. Part of `pt.ts`. */

import { bytes, counted } from "../../format.ts";
import type { zipEn } from "./zip-en.ts";

export const zipPt: typeof zipEn = {
  preparing: "Preparando o download…",
  fetching: (share, size) => `Baixando ${share} de ${bytes(size)}`,
  waiting: "Aguardando o servidor. O download continua sozinho.",
  incomplete: "O zip foi salvo, mas não tem tudo",
  partialLink: "Este link alcança só uma parte da pasta. Os outros arquivos, se houver, ficaram de fora.",
  partialRights: "Você só pode listar uma parte do que escolheu. Os outros arquivos, se houver, ficaram de fora.",
  leftOut: (files) =>
    `Não foi possível ler ${counted(files, "arquivo")}, por falta de acesso ou porque já não ${files === 1 ? "existe" : "existem"}:`,
};
