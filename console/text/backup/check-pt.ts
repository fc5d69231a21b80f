/** The Portuguese strings of the backup's check. */

import { counted } from "../../format.ts";
import type { checkBackupEn } from "./check-en.ts";

const pointsText = (points: number) => `${counted(points, "ponto")} de recuperação`;

export const checkBackupPt: typeof checkBackupEn = {
  start: "Verificar backup",
  stop: "Parar a verificação",
  help: "Lê o backup inteiro. O provedor pode cobrar pelo download.",
  running: "Verificando o backup. Mantenha esta aba aberta.",
  progress: (read, total) => `Lido: ${read} de cerca de ${total}.`,
  verdicts: {
    passed: (time) => `A verificação de ${time} não encontrou danos.`,
    damaged: (time) => `A verificação de ${time} encontrou danos.`,
    unfinished: (time) => `A verificação de ${time} não terminou.`,
    incomplete: (time) => `A verificação de ${time} não conseguiu ler tudo.`,
    empty: (time) => `A verificação de ${time} não encontrou nenhum ponto de recuperação.`,
  },
  read: (files, size, points) => `Ela leu ${counted(files, "arquivo")} (${size}) e ${pointsText(points)}.`,
  unfinished:
    "O restante não foi verificado. A verificação acaba quando falha ou é parada, e quando sua aba é fechada ou recarregada.",
  damagedFiles: (files) =>
    `${counted(files, "arquivo estava danificado ou ausente", "arquivos estavam danificados ou ausentes")} no backup. O servidor copia de novo os que ainda tem. Depois, verifique outra vez.`,
  damagedPoints:
    "Partes de pontos de recuperação estavam danificadas ou ausentes. Escolha “Fazer backup agora”. Para ver os pontos que restam:",
  lost: (files, points) =>
    `${counted(files, "arquivo não pode", "arquivos não podem")} voltar de ${pointsText(points)}.`,
  suchAs: (names) => `Afetados: ${names}.`,
  toName: "Para ver os nomes e as datas:",
  skipped: (other) =>
    `Não foi possível ler backups em ${other}, então os arquivos de que só eles precisam não foram verificados. Para ver o motivo:`,
};
