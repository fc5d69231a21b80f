/** The texts of `deposito webhook`, in both languages. */

export const englishWebhooks = {
  none: "There are no webhooks. To add one: deposito webhook add NAME URL",
  token: "Token",
  head: ["arn", "url", "token", "defined by"],
  yes: "yes",
  byVariables: "variables",
  byCommand: "command",
  subscribeHint: (arn: string) => `To subscribe a bucket: mc event add ALIAS/BUCKET ${arn} --event put,delete`,
  listHint: "deposito webhook ls shows the webhooks, and deposito client ls the clients",
  backlogHint: "to lose those events, add --discard-backlog",
  paused: "paused",
  resumed: "resumed",
  answered: (name: string, status: number, ms: number) => `${name} answered ${status} in ${ms} ms`,
  refusedHint: "only a status from 200 to 299 counts as delivered: check the URL and the token",
};

export const portugueseWebhooks: typeof englishWebhooks = {
  none: "Não há webhooks. Para adicionar um: deposito webhook add NOME URL",
  token: "Token",
  head: ["arn", "url", "token", "definido por"],
  yes: "sim",
  byVariables: "variáveis",
  byCommand: "comando",
  subscribeHint: (arn) => `Para inscrever um bucket: mc event add ALIAS/BUCKET ${arn} --event put,delete`,
  listHint: "deposito webhook ls mostra os webhooks, e deposito client ls os clientes",
  backlogHint: "para perder esses eventos, acrescente --discard-backlog",
  paused: "pausado",
  resumed: "retomado",
  answered: (name, status, ms) => `${name} respondeu ${status} em ${ms} ms`,
  refusedHint: "só um status de 200 a 299 conta como entrega: confira a URL e o token",
};
