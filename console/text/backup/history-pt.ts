/** The Portuguese strings about what guards the backup's history: its protection, and the question before a removal. */

import type { protectionEn, removeBackupEn } from "./history-en.ts";

export const protectionPt: typeof protectionEn = {
  choice:
    "Proteger o backup: ele guarda pelo menos 7 dias de histórico, e até um administrador precisa esperar 7 dias para encurtar ou apagar esse histórico.",
  on: (period) => `Protegido: ${period} de histórico. Encurtar ou apagar o histórico leva 7 dias.`,
  off: "Sem proteção: um administrador pode apagar o histórico de imediato. Para protegê-lo, execute:",
  shortens: (time) => `Uma configuração que guarda menos pontos de recuperação entra em vigor a partir de ${time}.`,
  ends: (time) => `A proteção termina, no mais cedo, em ${time}.`,
  toCancel: "Para cancelar isso, execute:",
};

export const removeBackupPt: typeof removeBackupEn = {
  actions: { remove: "Remover backup", keep: "Manter backup" },
  title: (name) => `Remover o backup ${name}?`,
  detail: "Os arquivos continuam no servidor, mas ficam sem backup.",
  detaches:
    "Nada é apagado lá. Com a chave de recuperação, “deposito restore” e “deposito export” ainda conseguem lê-lo.",
  keepHistory: "Para mudar o backup de lugar e manter o histórico, adicione o novo lugar como espelho, e execute:",
  hasMirrors: (names) => `O backup não pode ser removido enquanto tiver espelhos: ${names}.`,
  keepTitle: (name) => `Manter o backup ${name}?`,
  keepDetail: "A remoção para, e o backup continua. Os pontos de recuperação já apagados não voltam.",
};
