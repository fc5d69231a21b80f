/** The texts of the problems of webhooks. */

type Webhook = { readonly webhook: string };
type Failing = Webhook & { readonly error: string };

const en = {
  problems: {
    "webhook-stopped": ({ webhook }: Webhook) =>
      `The webhook ${webhook} is paused, because this store was restored or copied.`,
    "webhook-full": ({ webhook }: Webhook) =>
      `The backlog of the webhook ${webhook} is full, so its new events are dropped or replace failed ones.`,
    "webhook-failing": ({ webhook, error }: Failing) =>
      `The webhook ${webhook} is failing. Its events wait, and are sent again. Last error: ${error}`,
    "webhook-behind": ({ webhook }: Webhook) => `Events for the webhook ${webhook} have waited for over a minute.`,
    "webhook-filling": ({ webhook }: Webhook) => `The backlog of the webhook ${webhook} is more than half full.`,
    "webhook-paused": ({ webhook }: Webhook) =>
      `An operator has paused the webhook ${webhook}, and events wait for it.`,
  },
  steps: {
    "resume-webhook": () => "If no other store sends its events, resume it.",
    "switch-webhook-on": () => "Its variables are off or were refused. Correct them and restart, or remove it.",
    "test-webhook": () => "Check that its receiver runs and answers quickly.",
    "raise-webhook-limit": () => "Let it catch up, or repeat “deposito webhook add” with a higher --limit.",
  },
};

const pt: typeof en = {
  problems: {
    "webhook-stopped": ({ webhook }) =>
      `O webhook ${webhook} está pausado, porque este armazenamento foi restaurado ou copiado.`,
    "webhook-full": ({ webhook }) =>
      `A fila do webhook ${webhook} está cheia, então os novos eventos dele são descartados ou substituem os que falharam.`,
    "webhook-failing": ({ webhook, error }) =>
      `O webhook ${webhook} está falhando. Os eventos dele aguardam e são reenviados. Último erro: ${error}`,
    "webhook-behind": ({ webhook }) => `Há eventos esperando pelo webhook ${webhook} há mais de um minuto.`,
    "webhook-filling": ({ webhook }) => `A fila do webhook ${webhook} passou da metade do limite.`,
    "webhook-paused": ({ webhook }) => `Um operador pausou o webhook ${webhook}, e há eventos esperando por ele.`,
  },
  steps: {
    "resume-webhook": () => "Se nenhum outro armazenamento envia os eventos dele, retome-o.",
    "switch-webhook-on": () =>
      "As variáveis dele estão desligadas ou foram recusadas. Corrija-as e reinicie, ou remova-o.",
    "test-webhook": () => "Verifique se o destino está no ar e responde rápido.",
    "raise-webhook-limit": () => "Deixe a fila esvaziar, ou repita “deposito webhook add” com um --limit maior.",
  },
};

export const webhookTexts = { en, pt };
