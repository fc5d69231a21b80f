/** What the command line and the console both say about the targets of notifications. */

const en = {
  none: "Nobody is notified of problems.",
  url: "URL of the target",
  byVariable: "from DEPOSITO_NOTIFY",
  paused: "paused",
  accepted: (name: string) => `${name} accepted the test.`,
  failed: (name: string, error: string) => `The test of ${name} failed: ${error}`,
};

const pt: typeof en = {
  none: "Ninguém é notificado dos problemas.",
  url: "URL do destino",
  byVariable: "de DEPOSITO_NOTIFY",
  paused: "pausado",
  accepted: (name) => `${name} aceitou o teste.`,
  failed: (name, error) => `O teste de ${name} falhou: ${error}`,
};

export const notificationLabels = { en, pt };

export const targetExamples = [
  "smtp://USER:PASSWORD@HOST?to=ADDRESS",
  "https://ntfy.sh/TOPIC",
  "https://hooks.slack.com/services/…",
  "https://discord.com/api/webhooks/…",
  "slack+https://MATTERMOST/hooks/…",
  "https://GOTIFY/message?token=TOKEN",
  "heartbeat+https://HOST/PATH",
];
