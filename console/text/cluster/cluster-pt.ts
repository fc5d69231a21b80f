/** The Brazilian Portuguese UI strings of the Cluster page. Translates `cluster-en.ts`. */

import { count, counted } from "../../format.ts";
import type { clusterEn } from "./cluster-en.ts";
import { encryptionPt } from "./encryption-pt.ts";
import { notificationsPt } from "./notifications-pt.ts";
import { webhooksPt } from "./webhooks-pt.ts";

export const clusterPt: typeof clusterEn = {
  notifications: notificationsPt,
  webhooks: webhooksPt,
  encryption: encryptionPt,
  health: {
    problems: "Problemas",
    counts: {
      critical: (problems) => counted(problems, "problema crítico", "problemas críticos"),
      warning: (problems) => counted(problems, "aviso"),
      info: (problems) => counted(problems, "informação", "informações"),
    },
    needAttention: (problems) =>
      problems > 1
        ? `${count(problems)} problemas exigem atenção.`
        : `${problems === 0 ? "Nada" : "1 problema"} exige atenção.`,
    backupNeedsAttention: "O backup exige atenção.",
    acknowledgeLoss: "Reconhecer a perda",
    seeProblems: (problems) => (problems === 1 ? "Ver o que fazer" : `Ver os ${count(problems)} problemas`),
    empty: "Nenhum arquivo armazenado ainda.",
    fullyReplicated: (files) =>
      files === 1
        ? "1 arquivo está totalmente replicado."
        : `Todos os ${count(files)} arquivos estão totalmente replicados.`,
    storedOnce: (files) =>
      files === 1
        ? "1 arquivo está armazenado, com uma réplica."
        : `${count(files)} arquivos estão armazenados, com uma réplica cada.`,
    nodesUp: (up, all) => `${count(up)} de ${count(all)} nós no ar.`,
  },
  unsafe: {
    title: "Arquivos que precisam de atenção",
    drainBlocked: (node) => `Arquivos que impedem o esvaziamento de ${node}`,
    file: "Arquivo",
    earlier: "versão anterior",
    state: "Status",
    size: "Tamanho",
    replicas: "Réplicas",
    first: (shown) => `Exibindo os primeiros ${count(shown)}. Execute “deposito status --files” para listar todos.`,
  },
  totals: {
    files: "Arquivos",
    replicas: "Réplicas",
    ofWanted: (wanted) => `de ${count(wanted)}`,
    versions: "Versões anteriores",
    uploads: "Uploads incompletos",
    replicasWithVersions: "Réplicas de arquivos e versões",
    stored: "Dados de arquivos nos discos",
    space: "Espaço",
    free: "Livre",
    leastFree: "Livre no disco mais cheio",
  },
  nodes: {
    title: "Nós",
    leader: "líder",
    roles: { voter: "votante", storage: "armazenamento" },
    learner: "sincronizando",
    zone: (zone) => `zona ${zone}`,
    machine: (machine) => `máquina ${machine}`,
    thisNode: "este nó",
    disk: "Disco",
    node: "Nó",
    condition: "Status",
    stored: (used) => `${used} em arquivos`,
    free: (free) => `${free} livres`,
    full: "cheio",
    replicas: "Réplicas",
    toCreate: (replicas) => `${count(replicas)} a criar`,
    toDelete: (replicas) => `${count(replicas)} a excluir`,
    behind: (entries) => `${count(entries)} entradas do log atrasadas`,
    verified: "Todos os dados verificados",
    within: (time) => `há menos de ${time}`,
    lastSeen: (when) => `último contato ${when}`,
    noStatus: "Nenhum status informado ainda.",
    actionsLabel: (node) => `Ações para ${node}`,
    lead: "Tornar líder",
    drain: "Esvaziar",
    keep: "Parar de esvaziar",
    remove: "Remover",
    add: "Adicionar nó",
  },
  nodeActions: {
    lead: (node) => `Tornar ${node} o líder?`,
    leadDetail: "A transferência de liderança leva alguns milissegundos. As requisições não são interrompidas.",
    drain: (node) => `Esvaziar ${node}?`,
    drainDetail:
      "As réplicas são movidas para outros nós. O nó continua votando e atendendo requisições, mas não aceita novas réplicas até você parar o esvaziamento.",
    keep: (node) => `Parar de esvaziar ${node}?`,
    keepDetail: "O nó mantém as réplicas restantes e volta a aceitar novas.",
    remove: (node) => `Remover ${node} do cluster?`,
    removeDetail:
      "O nó deixa de votar imediatamente e é encerrado quando suas réplicas estiverem em outros nós. Ele só pode voltar como um nó novo e vazio.",
    acceptLoss: (node) => `${node} foi perdido definitivamente: aceitar a perda dos dados que só existem nele`,
    add: "Adicionar nó",
    addDetail:
      "Com deposito server, execute deposito invite em vez disso. Nos outros casos, primeiro inclua o nó na configuração do cluster e inicie-o com um diretório de dados vazio. Ele aguarda até ser adicionado aqui.",
    id: "ID do nó",
    peerHost: "Host do peer",
    peerPort: "Porta do peer",
  },
  traffic: {
    title: "Tráfego",
    deposits: "Uploads",
    retrievals: "Downloads",
    since: (time) => `desde ${time}`,
    total: (files) => `${count(files)} no total`,
    peak: (perSecond) => `até ${count(perSecond)} por segundo`,
    latency: (median) => `mediana ${median}`,
    idle: "nenhum",
  },
  events: {
    title: "Eventos",
    none: "Os eventos do cluster aparecerão aqui.",
    leader: (node) => `${node} é o líder`,
    noLeader: "O cluster está sem líder",
    up: (node) => `${node} está no ar`,
    down: (node) => `${node} está fora do ar`,
    unknown: (node) => `${node} ainda não informou seu status`,
    voter: (node) => `${node} agora é votante`,
    learner: (node) => `${node} entrou e está sincronizando`,
    leaving: (node) => `${node} está saindo`,
    removed: (node) => `${node} saiu do cluster`,
    missing: (replicas) => (replicas === 1 ? "1 réplica a criar" : `${count(replicas)} réplicas a criar`),
    fullyReplicated: "Todos os arquivos estão totalmente replicados novamente",
    stillShort: (files) =>
      files === 1
        ? "O reparo não pode continuar: 1 arquivo ainda tem réplicas faltando"
        : `O reparo não pode continuar: ${count(files)} arquivos ainda têm réplicas faltando`,
    emptying: (node, replicas) => `${node} ainda tem ${count(replicas)} réplicas`,
    emptied: (node) => `${node} está vazio`,
    files: (files) => `As réplicas de ${count(files)} arquivos mudaram`,
    file: (name, present, wanted) => `${name}: ${count(present)} de ${count(wanted)} réplicas`,
    connected: (address) => `Conectado a ${address}`,
    disconnected: "Conexão perdida",
  },
};
