/** Portuguese UI strings for the guest of a link, and for a user who may only upload. Part of `pt.ts`. */

import { bytes, count, counted } from "../../format.ts";
import type { guestEn } from "./guest-en.ts";

export const guestPt: typeof guestEn = {
  until: (time) => `Este link funciona até ${time}`,
  totals: (files, size) => `${counted(files, "arquivo")}, ${bytes(size)}`,
  counting: "Contando os arquivos…",
  downloadAll: "Baixar tudo",
  sendTo: "Enviar arquivos para",
  yourName: "Seu nome (opcional)",
  left: (left, limit) => `Restam ${bytes(left)} de ${bytes(limit)}`,
  dropHere: "Solte arquivos ou pastas aqui",
  choose: "Escolher arquivos",
  unseen:
    "Você não pode ver os arquivos desta pasta. Se um envio grande for interrompido, escolha o arquivo de novo nesta aba para continuar.",
  overLimit: "Este link não tem espaço para estes arquivos. Peça a quem o enviou um link com um limite maior.",
  notOpened: "Não foi possível abrir o link",
  over: { unknown: "Este link não funciona", expired: "Este link expirou", ended: "Este link foi encerrado" },
  checkLink:
    "Ele expirou, foi encerrado ou está incompleto. Confira se você o copiou inteiro, ou peça um novo a quem o enviou.",
  askAgain: "Peça um novo a quem o enviou.",
  unsent: (files, all) => `Não enviados: ${count(files)} de ${counted(all, "arquivo")}.`,
};
