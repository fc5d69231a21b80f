/** Portuguese UI strings for the Activity page. Part of `pt.ts`. */

import { count } from "../../format.ts";
import type { activityEn } from "./activity-en.ts";

export const activityPt: typeof activityEn = {
  forbidden: "Só administradores podem ver as requisições.",
  silent: (nodes) => `Sem resposta de ${nodes}. As requisições enviadas para lá não aparecem nesta página.`,
  lastHour: "Última hora",
  charts: { requests: "Requisições", errors: "Erros", receivedBytes: "Recebido", sentBytes: "Enviado" },
  total: (amount) => `${amount} no total`,
  peak: (amount) => `até ${amount} por minuto`,
  failures: "Falhas recentes",
  help: "Falhas semelhantes ocupam uma só linha, que mostra a última. A busca pelo ID da requisição encontra as outras. Um nó esquece suas falhas ao reiniciar.",
  search: "Buscar falhas",
  none: "Nenhuma falha recente.",
  noMatch: "Nenhuma falha corresponde à busca.",
  more: (shown, all) => `Estas são as últimas ${count(shown)} de ${count(all)}. A busca encontra as outras.`,
  when: "Quando",
  who: "Quem",
  what: "O quê",
  why: "Por quê",
  repeated: (times, since) => `${count(times)} vezes desde ${since}`,
  unknownCaller: "Não identificado",
  ofClient: (client) => `cliente ${client}`,
  onNode: (node) => `nó ${node}`,
  noResponse: "Sem resposta",
  lastRefusal: "Última recusa:",
};
