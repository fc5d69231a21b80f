/** The console's Brazilian Portuguese UI strings. Translates `en.ts`. */

import { stateLabels } from "../../client/display/state-labels.ts";
import { bytes, count } from "../format.ts";
import { accessPt } from "./access-pt.ts";
import type { Text } from "./en.ts";
import { filesPt } from "./files-pt.ts";

export const pt: Text = {
  name: "Português",
  ...stateLabels.pt,
  appTitle: "deposito",
  skipToContent: "Ir para o conteúdo",
  close: "Fechar",
  cancel: "Cancelar",
  copy: "Copiar",
  copied: "Copiado",
  loading: "Carregando",
  requestId: "ID da requisição",
  helpLink: "Saiba mais",

  nav: { label: "Principal", cluster: "Cluster", files: "Arquivos", access: "Acesso", api: "API" },
  access: accessPt,
  connection: {
    connecting: "Conectando",
    live: (node) => `Conectado a ${node}`,
    noResponse: "Sem resposta",
    refused: "Não está pronto",
    lost: "Este nó não está respondendo.",
    staleData: "Os dados exibidos podem estar desatualizados.",
    others: "Abra o console em outro nó:",
  },
  preferences: {
    theme: "Tema",
    themes: { system: "Sistema", light: "Claro", dark: "Escuro" },
    language: "Idioma",
  },

  signIn: {
    title: "Armazenamento replicado. Escolha quantas réplicas cada arquivo tem e veja onde elas estão.",
    client: "Cliente",
    operator: "Operador",
    clientId: "ID do cliente",
    secret: "Segredo",
    adminToken: "Token de administrador",
    submit: "Entrar",
    clientHelp: "Gerencie seus arquivos. Com o usuário root e sua senha, você também entra como operador.",
    operatorHelp: "Gerencie o cluster. Use o adminToken da configuração do cluster.",
    register: "Criar cliente",
    registerHelp: "Ainda não tem um ID de cliente?",
    registered: "Cliente criado",
    registeredHelp:
      "Salve o segredo em um local seguro. Ele não será exibido novamente, e sem ele você não acessa seus arquivos.",
    secretSaved: "Já salvei, continuar",
    label: "Nome",
    labelHelp: "Opcional. Ajuda a identificar este cliente.",
    wrongClient: "ID do cliente ou segredo incorreto.",
    wrongToken: "Token de administrador incorreto.",
    closedRegistration:
      "Somente operadores podem criar clientes neste cluster. Entre como operador ou peça a um deles.",
    storage: "Suas credenciais são mantidas só até você fechar esta aba e são enviadas apenas aos nós deste cluster.",
  },
  session: {
    anonymous: "Cliente",
    operator: "Operador",
    files: (files, size) => `${count(files)} ${files === 1 ? "arquivo" : "arquivos"}, ${bytes(size)}`,
    signOut: "Sair",
    signOutTitle: "Sair com uploads em andamento?",
    signOutDetail: "Os uploads não concluídos serão cancelados.",
    addClient: "Entrar também como cliente",
    addOperator: "Entrar também como operador",
    expired: "Sua sessão foi encerrada porque as credenciais não são mais válidas.",
  },

  health: {
    empty: "Nenhum arquivo armazenado ainda.",
    fullyReplicated: (files) =>
      files === 1
        ? "1 arquivo está totalmente replicado."
        : `Todos os ${count(files)} arquivos estão totalmente replicados.`,
    replicating: (replicas) => (replicas === 1 ? "Criando 1 réplica." : `Criando ${count(replicas)} réplicas.`),
    short: (files) =>
      files === 1 ? "1 arquivo tem réplicas faltando." : `${count(files)} arquivos têm réplicas faltando.`,
    atRisk: (files) =>
      files === 1 ? "1 arquivo está com apenas uma réplica." : `${count(files)} arquivos estão com apenas uma réplica.`,
    lost: (files) =>
      files === 1
        ? "1 arquivo foi perdido. Envie-o novamente."
        : `${count(files)} arquivos foram perdidos. Envie-os novamente.`,
    unreadable: (files) =>
      files === 1
        ? "1 arquivo está inacessível no momento."
        : `${count(files)} arquivos estão inacessíveis no momento.`,
    down: (nodes, howMany) => (howMany === 1 ? `${nodes} está fora do ar.` : `${nodes} estão fora do ar.`),
    noLeader: "O cluster está sem líder. Uploads e downloads estão indisponíveis.",
    noLeaderDetail: "A eleição de um líder exige a maioria dos votantes. Inicie os nós que estão fora do ar.",
    leads: (node, term) => `Líder: ${node} (mandato ${count(term)})`,
    nodesUp: (up, all) => `${count(up)} de ${count(all)} nós no ar`,
    upgradePending: (nodes) => `Atualização em andamento: falta atualizar ${nodes}`,
    counting: "Contando os arquivos",
    colocated: (files) =>
      `${files === 1 ? "1 arquivo tem" : `${count(files)} arquivos têm`} réplicas na mesma máquina.`,
    unplaced: (replicas) => `Nenhum nó disponível para ${count(replicas)} ${replicas === 1 ? "réplica" : "réplicas"}`,
  },
  unsafe: {
    title: "Arquivos que precisam de atenção",
    drainBlocked: (node) => `Arquivos que impedem o esvaziamento de ${node}`,
    file: "Arquivo",
    state: "Status",
    size: "Tamanho",
    replicas: "Réplicas",
    first: (shown) => `Exibindo os primeiros ${count(shown)}. Execute “deposito status --files” para listar todos.`,
  },
  totals: {
    label: "Totais",
    files: "Arquivos",
    replicas: "Réplicas",
    ofWanted: (wanted) => `de ${count(wanted)}`,
    short: "Com réplicas faltando",
    atRisk: "Em risco",
    stored: "Em uso",
    free: (free) => `${bytes(free)} livres`,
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
    stored: (used) => `${used} em uso`,
    free: (free) => `${free} livres`,
    full: "cheio",
    replicas: "Réplicas",
    toCreate: (replicas) => `${count(replicas)} a criar`,
    toDelete: (replicas) => `${count(replicas)} a excluir`,
    behind: "Atraso do log",
    entries: (entries) => (entries === 1 ? "1 entrada" : `${count(entries)} entradas`),
    upToDate: "nenhum",
    leads: "n/a",
    sync: "Gravação do log",
    longest: (time) => `máx. ${time}`,
    verified: "Verificado",
    since: (when) => `verificação mais antiga ${when}`,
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
    perSecond: (rate) => `${rate} req/s`,
    peak: (rate) => `pico ${rate}`,
    median: (time) => `mediana ${time}`,
    p99: (time) => `p99 ${time}`,
    idle: "sem requisições",
  },
  events: {
    title: "Eventos",
    none: "Os eventos do cluster aparecerão aqui.",
    leader: (node, term) => `${node} é o líder (mandato ${count(term)})`,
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
    disconnected: "Conexão perdida",
  },
  ...filesPt,
  shortcuts: {
    title: "Atalhos",
    views: "Ir para Cluster, Arquivos",
    deposit: "Enviar arquivos",
    move: "Navegar pela lista",
    open: "Abrir",
    space: "Espaço",
    select: "Selecionar um arquivo",
    range: "Selecionar um intervalo",
    selectAll: "Selecionar tudo",
    delete: "Excluir selecionados",
    close: "Fechar ou limpar a seleção",
    help: "Mostrar atalhos",
  },
  problems: {
    unreachable: "Este nó não está respondendo.",
    digest: "Os dados foram corrompidos na transferência. Tente novamente.",
    unexpected: "Algo deu errado.",
  },
};
