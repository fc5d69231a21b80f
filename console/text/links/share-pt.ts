/** Portuguese UI strings for making, listing and ending links to folders. Part of `pt.ts`. */

import { bytes } from "../../format.ts";
import type { FolderLinksText } from "./share-en.ts";

export const folderLinksPt: FolderLinksText = {
  title: "Links para pastas",
  help: "Para criar um, escolha Compartilhar ou Pedir arquivos em uma pasta. Links para arquivos avulsos não são listados.",
  none: "Não há links para pastas.",
  existing: "Links para esta pasta e suas subpastas",
  view: {
    open: "Compartilhar",
    title: (folder) => `Compartilhar ${folder}`,
    detail:
      "Qualquer pessoa com o link pode ver e baixar os arquivos desta pasta e de suas subpastas, inclusive os que você adicionar depois.",
    until: (time) => `Qualquer pessoa com este link pode ver e baixar os arquivos até ${time}.`,
    kind: "Mostra arquivos",
  },
  upload: {
    open: "Pedir arquivos",
    title: (folder) => `Pedir arquivos para ${folder}`,
    detail:
      "Qualquer pessoa com o link pode enviar arquivos para esta pasta, mas não vê nenhum. Cada visita ganha uma subpasta própria.",
    until: (time) => `Qualquer pessoa com este link pode enviar arquivos até ${time}.`,
    kind: "Recebe arquivos",
  },
  durations: { 1: "1 dia", 7: "1 semana", 30: "30 dias", 90: "90 dias", 365: "1 ano" },
  limit: "Limite para todos os envios",
  invalidLimit: "Digite um valor maior que zero, como 10 ou 1,5.",
  create: "Criar link",
  shownOnce: "Copie-o agora: ele é mostrado só desta vez.",
  onlyThisMachine:
    "Este endereço só funciona nesta máquina. Para outras pessoas, troque-o pelo nome do servidor, ou defina DEPOSITO_CONSOLE_URL no servidor.",
  folder: "Pasta",
  kind: "Tipo",
  madeBy: "Criado por",
  received: "Recebido",
  receivedOf: (received, limit) => `${bytes(received)} de ${bytes(limit)}`,
  end: "Revogar",
  endLink: (id) => `Revogar o link ${id}`,
  endTitle: (folder) => `Revogar este link para ${folder}?`,
  endDetail:
    "O link deixa de funcionar imediatamente, e suas transferências em andamento param. Nenhum arquivo é apagado.",
};
