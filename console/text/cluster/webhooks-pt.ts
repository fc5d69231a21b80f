/** The Brazilian Portuguese UI strings for managing webhooks. Translates `webhooks-en.ts`. */

import { webhookTexts } from "../../../client/display/problems/webhooks.ts";
import { count, milliseconds } from "../../format.ts";
import type { webhooksEn } from "./webhooks-en.ts";

export const webhooksPt: typeof webhooksEn = {
  help: "Um webhook avisa um programa quando arquivos mudam. Para enviar os eventos de um bucket, inscreva-o nas configurações do bucket.",
  add: "Adicionar webhook",
  addDetail:
    "Cada evento é enviado a esta URL em uma requisição POST. Depois, inscreva um bucket nas configurações dele.",
  name: "Nome",
  nameRule: "Até 64 letras, dígitos e sublinhados, com pontos ou hifens após o primeiro",
  url: "URL",
  token: "Token bearer (opcional)",
  more: "Mais configurações",
  limit: "Máximo de eventos na fila",
  client: "Cliente cujos buckets podem se inscrever",
  rootClient: "O cliente do usuário root",
  sameClient: "Como antes",
  replace: "Substituir webhook",
  replaces: (name) =>
    `${name} já existe. Isto substitui a URL, o token e o limite. Os eventos na fila vão para a nova URL.`,
  byVariables:
    "As variáveis de um servidor definem este webhook. Altere-as também, ou o próximo início as aplica de novo.",
  actions: { test: "Enviar evento de teste", pause: "Pausar", resume: "Retomar", remove: "Remover" },
  test: (name) => `Teste de ${name}`,
  testing: "Aguardando a resposta…",
  accepted: (status, ms) => `O evento de teste foi aceito: status ${status} em ${milliseconds(ms)}.`,
  refused: (status) =>
    `O evento de teste foi recusado com o status ${status}. Só 200 a 299 contam como entrega. Confira a URL e o token.`,
  pause: (name) => `Pausar ${name}?`,
  pauseDetail: (limit) =>
    `Os eventos aguardam até você retomá-lo. Quando a fila chegar a ${count(limit)}, eventos serão perdidos.`,
  resume: (name) => `Retomar ${name}?`,
  resumeDetail: "Os eventos na fila e os novos voltam a ser enviados.",
  stopped: webhookTexts.pt.problems["webhook-stopped"],
  stoppedAdvice: webhookTexts.pt.steps["resume-webhook"](),
  remove: (name) => `Remover ${name}?`,
  removeDetail: "As inscrições dos buckets permanecem, mas não geram eventos.",
  noneWaiting: "Não há eventos na fila.",
  discard: (events) =>
    events === 1
      ? "Descartar 1 evento na fila, que nunca será enviado"
      : `Descartar ${count(events)} eventos na fila, que nunca serão enviados`,
};
