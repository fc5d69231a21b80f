/** Portuguese UI strings for a bucket's versioning, lifecycle rules and subscriptions. Part of `rules-pt.ts`. */

import { count } from "../format.ts";
import type { BucketConfigText } from "./bucket-config-en.ts";

const counted = (amount: number, one: string, many: string) =>
  amount === 0 ? `Nenhuma ${one}` : `${count(amount)} ${amount === 1 ? one : many}`;

export const bucketConfigPt: BucketConfigText = {
  more: "Mais configurações",
  policy: "Quem pode fazer o quê aqui, em JSON",
  add: "Adicionar",
  remove: "Remover",
  removes: (item) => `Será removida: “${item}”`,
  summary: {
    unless: (value) => `${value}, exceto:`,
    bothLimits: (age, idle) => `Descartados após ${age}, ou se parados por ${idle}`,
    suspended: (period) => `As versões do S3 existentes têm um prazo de ${period}`,
  },
  scope: {
    files: (filters) => (filters === "" ? "Todos os arquivos" : `Arquivos ${filters}`),
    prefix: (prefix) => `que começam com ${prefix}`,
    suffix: (suffix) => `que terminam com ${suffix}`,
    tag: (tag) => `com a tag ${tag}`,
    larger: (size) => `maiores que ${size}`,
    smaller: (size) => `menores que ${size}`,
  },
  versions: {
    none: "Não mantidas",
    all: "Todas, sem prazo",
    newest: (versions) => (versions === 1 ? "A mais recente" : `As ${count(versions)} mais recentes`),
    atMost: (newest, period) => `${newest}, por no máximo ${period}`,
    keepNewest: "Manter as mais recentes",
    number: "Número de versões",
    ofEachFile: "de cada arquivo, além da atual",
    hourly: "As versões a mais são excluídas cerca de uma vez por hora.",
    becomes: (before, after) => `Versões anteriores de agora em diante: “${after}” em vez de “${before}”.`,
  },
  versioning: {
    title: "Versionamento do S3",
    help: "Mantém os arquivos excluídos e substituídos como versões do S3, que programas S3 podem listar e ler.",
    states: { off: "desativado", enabled: "ativado", suspended: "suspenso" },
    enable: "Ativar",
    suspend: "Suspender",
    cautions: {
      enabled:
        "Ativa o versionamento do S3, que pode ser suspenso, mas não desativado. Suas versões contam para a cota, e ficam mesmo com o disco cheio. As que já estão na lixeira ficam até o fim do prazo da lixeira.",
      suspended: "As versões do S3 existentes ficam. Arquivos novos não terão versões do S3.",
    },
  },
  lifecycle: {
    title: "Outras regras de ciclo de vida",
    count: (rules) => counted(rules, "regra", "regras"),
    help: "Preencha ao menos uma ação para a regra, e deixe o resto vazio. O arquivo atual não conta entre suas versões do S3. As regras são aplicadas cerca de uma vez por hora, e versões a mais podem ficar até lá.",
    more: "Mais filtros e ações",
    disabled: "Desativada",
    fields: {
      keepsNewest: "Versões do S3 a manter de cada arquivo",
      deleteVersionsAfterDays: "Excluir versões do S3 após (dias)",
      deleteAfterDays: "Excluir arquivos atuais após (dias)",
      prefix: "Só nomes que começam com (como logs/)",
      largerThanBytes: "Só maiores que (bytes)",
      smallerThanBytes: "Só menores que (bytes)",
      deleteOnDate: "Excluir arquivos atuais a partir de (UTC)",
      endUploadsAfterDays: "Descartar envios inacabados após (dias)",
      storageClass: "Mover para (um remoto, ou REPLICAS_2)",
      afterDays: "Mover após (dias)",
      deleteLoneMarkers: "Remover marcadores de exclusão que não ocultam nenhuma versão",
      id: "Nome da regra",
      enabled: "A regra está ativada",
    },
    tag: {
      add: "Filtrar por uma tag",
      key: (number) => `Nome da tag ${number}`,
      value: (number) => `Valor da tag ${number}`,
    },
    does: {
      expire: (period) => `excluir após ${period}`,
      expireOn: (day) => `excluir a partir de ${day}`,
      keep: (versions) => `manter ${counted(versions, "versão do S3", "versões do S3")}`,
      expireOthers: (period) => `excluir as outras após ${period}`,
      expireVersions: (period) => `excluir versões do S3 após ${period}`,
      markers: "remover marcadores de exclusão que não ocultam nenhuma versão",
      uploads: (period) => `descartar envios inacabados após ${period}`,
      transition: (target, period) => `mover para ${target} após ${period}`,
    },
    problems: {
      number: "Informe dias, versões e bytes como números inteiros, só com dígitos.",
      transition: "Para mover arquivos, informe para onde e após quantos dias.",
      "read-only":
        "Esta regra desativada tem partes que o console não pode mostrar. Altere-a com um programa S3, ou remova-a.",
    },
    fromNowOn: (rule) => `De agora em diante, isto acontece sem perguntar. ${rule}`,
    noHistory: "Este bucket não mantém versões anteriores, por isso os arquivos excluídos não podem ser restaurados.",
    noVersions: "O versionamento está desativado. Ative-o, ou o bucket não terá versões do S3 para manter.",
  },
  events: {
    title: "Eventos",
    count: (subscriptions) => counted(subscriptions, "assinatura", "assinaturas"),
    help: "Avisa um programa das mudanças de agora em diante, por exemplo para que ele gere miniaturas. Os filtros diferenciam maiúsculas de minúsculas.",
    noWebhooks: "Um administrador precisa antes adicionar um webhook na página Cluster",
    webhook: "Webhook",
    when: "Enviar um evento quando houver",
    created: "criação ou alteração",
    removed: "exclusão",
    prefix: "Só nomes que começam com (como novos/)",
    suffix: "Só nomes que terminam com (como .jpg)",
    tell: (webhook, events) => `avisar ${webhook} quando houver ${events}`,
    noEvents: "Escolha ao menos um evento.",
    noWildcards: "Os filtros não têm curingas. Escreva .jpg, e não *.jpg.",
  },
};
