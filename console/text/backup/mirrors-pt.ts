/** The Portuguese strings about the backup's mirrors. */

import { counted } from "../../format.ts";
import type { mirrorsEn } from "./mirrors-en.ts";

export const mirrorsPt: typeof mirrorsEn = {
  title: "Espelhos",
  help: "Um espelho é uma cópia do backup e do seu histórico em outro lugar. Um espelho sozinho basta para restaurar.",
  columns: { mirror: "Espelho", state: "Estado", until: "Com backup até", lastError: "Último erro" },
  named: (name) => `Espelho ${name}`,
  until: (time) => `com backup até ${time}`,
  noPoint: "sem ponto de recuperação utilizável",
  without: (files) => `sem ${counted(files, "arquivo")}`,
  overdue: "atrasado",
  emptying: "esvaziando",
  becoming: { backup: "passando a ser o backup", standby: "passando a ser a reserva" },
  add: "Adicionar espelho",
  addDetail:
    "Mantém uma cópia do backup e do seu histórico em um bucket vazio de outro serviço S3. Você não precisa de outra chave de recuperação: a do backup também abre o espelho.",
  name: "Nome",
  toDisk: "Para uma pasta ou um disco emprestado, execute:",
  added: "O espelho foi adicionado",
  addedDetail:
    "O servidor agora copia o backup para lá. Guarde o texto abaixo com a chave de recuperação: ele restaura a partir do espelho.",
  actions: { promote: "Tornar o backup", remove: "Remover" },
  promote: (name) => `Tornar ${name} o backup`,
  promoteDetail:
    "Execute este comando. O espelho e o backup trocam de lugar, e o histórico é mantido. Com --standby, um disco emprestado também passa a ser uma reserva.",
  command: "Comando",
  remove: (name) => `Remover o espelho ${name}?`,
  removeDetail:
    "O espelho deixa de receber alterações. Nada é apagado: o que foi copiado fica lá. A chave de recuperação atual o abre, e uma futura não.",
};
