/** The Portuguese strings of the backup's check. */

import { counted } from "../../format.ts";
import type { checkBackupEn } from "./check-en.ts";

const pointsText = (points: number) => `${counted(points, "ponto")} de recuperação`;

export const checkBackupPt: typeof checkBackupEn = {
  start: "Verificar backup",
  stop: "Parar a verificação",
  help: "Lê o backup inteiro e cada espelho. O provedor pode cobrar pelo download.",
  running: "Verificando o backup. Mantenha esta aba aberta.",
  progress: (read, total) => `Lido: ${read} de cerca de ${total}.`,
  verdicts: {
    passed: (time) => `A verificação de ${time} não encontrou danos.`,
    damaged: (time) => `A verificação de ${time} encontrou danos.`,
    other: (time) => `A verificação de ${time} encontrou um ponto de recuperação que este servidor não conhece.`,
    unfinished: (time) => `A verificação de ${time} não terminou.`,
    incomplete: (time) => `A verificação de ${time} não conseguiu ler tudo.`,
    empty: (time) => `A verificação de ${time} encontrou um destino sem nenhum ponto de recuperação.`,
  },
  read: (name, files, size, points) => `${name}: leu ${counted(files, "arquivo")} (${size}) e ${pointsText(points)}.`,
  readPart: (name, files, size) => `${name}: não foi lido até o fim, só ${counted(files, "arquivo")} (${size}).`,
  noPoint: (name) => `${name} não tem nenhum ponto de recuperação válido.`,
  unfinished:
    "O restante não foi verificado. A verificação acaba quando falha ou é parada, e quando sua aba é fechada ou recarregada.",
  damage: (name, files, points) =>
    `Em ${name}, o dano atingiu ${counted(files, "arquivo atual", "arquivos atuais")} e ${pointsText(points)}. O servidor repara aquilo de que tem outra cópia.`,
  lost: (files, points) =>
    `${counted(files, "arquivo não pode", "arquivos não podem")} voltar de ${pointsText(points)}.`,
  suchAs: (names) => `Afetados: ${names}.`,
  otherPoint: (name, time) => `Uma restauração de ${name} usaria o ponto de ${time}, que não é o que o estado indica.`,
  nextStep: "Para ver o que resta, e como resolver:",
  skipped: (other) =>
    `Não foi possível ler backups em ${other}, então os arquivos de que só eles precisam não foram verificados. Para ver o motivo:`,
};
