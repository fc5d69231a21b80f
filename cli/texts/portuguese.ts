import { stateLabels } from "../../client/display/state-labels.ts";
import type { Texts } from "./english.ts";

const untrusted = "o certificado dele não é confiável aqui: --ca indica um arquivo com o da autoridade dele";

/** The same in Portuguese. */
export const portuguese: Texts = {
  locale: "pt",
  ...stateLabels.pt,
  prompts: () => import("@inquirer/i18n/pt"),
  labels: { error: "erro:", hint: "dica:" },

  outcomes: {
    created: "criado",
    replaced: "substituído",
    "replicas-changed": "réplicas alteradas",
    unchanged: "sem mudança",
    retrieved: "recuperado",
    removed: "removido",
    moved: "movido",
    reverted: "restaurado",
    copied: "copiado",
  },
  replicas: (count) => (count === 1 ? "1 réplica" : `${count} réplicas`),
  partialReplicas: (present, wanted) => `${present} de ${wanted} réplicas até agora`,
  waitTimedOut: (subject, seconds) => `${subject}: não terminou em ${seconds} s`,
  waitTimedOutHint: "continua; deposito status mostra o que falta, e o mesmo comando volta a esperar",
  wouldCopy: (size, nodes) => `copiaria ${size} para ${nodes}`,
  wouldFree: (size, nodes) => `liberaria ${size} em ${nodes}`,
  wouldChangeNothing: "não mudaria nada",
  quotaUsed: (used, quota) => `${used} da cota de ${quota} estão ocupados`,
  usedByS3Versions: (size) => `${size} por versões não atuais do S3`,
  overQuotaHint:
    "deposito rm --forever apaga arquivos com as suas versões; um operador aumenta a cota com deposito client set --quota",
  noSpaceOrQuotaHint:
    "deposito rm --forever apaga arquivos com as suas versões; um operador pode aumentar a cota ou acrescentar um nó",
  findings: { same: "igual", different: "diferente", "not-deposited": "não depositado" },
  checkSummary: (same, different, missing, unsafe) =>
    `${same} iguais, ${different} diferentes, ${missing} não depositados${unsafe === 0 ? "" : `, ${unsafe} iguais mas não seguros`}`,
  failureSummary: (count) => (count === 1 ? "isto falhou:" : `estes ${count} falharam:`),
  would: { copy: "copiaria", recount: "mudaria as réplicas", remove: "removeria" },
  syncSummary: (copied, same) =>
    `${copied === 1 ? "1 arquivo copiado" : `${copied} arquivos copiados`}, ${same} iguais`,
  syncPlanSummary: (copied, removed, same) => `copiaria ${copied} e removeria ${removed} arquivos; ${same} iguais`,
  syncCounts: {
    removed: (count) => `${count} ${count === 1 ? "removido" : "removidos"}`,
    recounted: (count) => `${count} com outro número de réplicas`,
    failed: (count) => `${count} com falha`,
  },
  notRenewed:
    "esta chave só adiciona: arquivos inalterados mantêm sua idade para as regras, e --replicas não é registrado para eles",
  nothingDeleted: "nada foi apagado, porque nem tudo pôde ser lido ou copiado",
  noFiles: (paths) => `não há arquivos em ${paths}`,
  appPathSkipped: (path) =>
    `deixado de fora: ${path}, onde deposito guarda o que é seu; indicado por si mesmo, é incluído`,
  unfinishedUpload: "parte de um envio inacabado",
  remedies: {
    wait: "réplicas estão sendo feitas; veja de novo daqui a pouco",
    "add-node": "poucos nós podem receber réplicas: acrescente um, libere espaço, ou guarde menos",
    "return-node": "inicie os nós parados; deposito status os mostra",
    deposit: "nenhum nó tem mais os bytes: deposite-os de novo com deposito put",
  },
  confirmReplacing: (paths) =>
    `${paths.length === 1 ? "Este arquivo está aqui com outros bytes" : `Estes ${paths.length} arquivos estão aqui com outros bytes`}: ${paths.slice(0, 5).join(", ")}${paths.length > 5 ? ", …" : ""}. ${paths.length === 1 ? "Substituí-lo" : "Substituí-los"}?`,
  confirmRemoval: (prefix, count, file) =>
    `Remover ${file === undefined ? "" : `o arquivo ${file}, e `}${count === 1 ? "o arquivo" : `os ${count} arquivos`} em ${prefix}?`,
  confirmClientRemoval: (client, files, size) =>
    `Remover o cliente ${client} com ${files === 1 ? "seu arquivo" : `todos os seus ${files} arquivos`}, ${size}? Não há como desfazer.`,
  fileOrFolder: (file, folder) =>
    `deposito rm ${file} remove o arquivo, deposito rm -r ${folder} a pasta, e --force ambos sem perguntar`,

  progress: {
    files: (done, all) => `${done}/${all} arquivos`,
    remaining: (time) => `faltam ${time}`,
    reading: "lendo-o aqui",
    syncing: "replicando",
    replicating: (present, wanted) => `replicando ${present}/${wanted}`,
    replicasLeft: (count) => (count === 1 ? "falta 1 réplica" : `faltam ${count} réplicas`),
  },

  fields: {
    size: "tamanho",
    type: "tipo",
    version: "versão",
    created: "criado",
    updated: "alterado",
    replicas: "réplicas",
    state: "estado",
  },
  whatIf: {
    noMajority: "não restaria maioria dos votantes: nenhum arquivo poderia ser depositado ou lido até um deles voltar",
    unreachable: (count) =>
      `${count === 1 ? "1 arquivo ficaria" : `${count} arquivos ficariam`} fora de alcance, e se perderia se nenhum destes nós voltasse`,
    atRisk: (count) => `${count === 1 ? "1 arquivo ficaria" : `${count} arquivos ficariam`} com uma só réplica`,
    lost: (count) => `${count === 1 ? "1 arquivo já está perdido" : `${count} arquivos já estão perdidos`}`,
    nothing: "todo arquivo poderia ser lido, e nenhum ficaria em risco",
  },
  columns: {
    node: "nó",
    replica: "réplica",
    verified: "verificada",
    role: "papel",
    zone: "zona",
    state: "estado",
    lag: "atraso",
    replicas: "réplicas",
    used: "usado",
    free: "livre",
    address: "endereço",
    profile: "perfil",
    client: "cliente",
    label: "rótulo",
    key: "chave",
    can: "pode",
    folder: "pasta",
    ends: "termina",
    lastUsed: "último uso",
    unreachable: "fora de alcance",
    atRisk: "em risco",
    files: "arquivos",
    quota: "cota",
    withReplicas: "com réplicas",
    operation: "",
    count: "total",
    failures: "falhas",
    perSecond: "por segundo",
    rate: "taxa",
    later: "depois",
    deleted: "apagados após",
    versions: "versões por",
    uploads: "inacabados por",
    since: "desde",
    until: "até",
    keptUntil: "guardada até",
    file: "arquivo",
  },
  now: "agora",
  lockedUntil: (time) => `bloqueada até ${time}`,
  locked: "bloqueada",
  legalHold: "sob retenção legal",
  keptAsLockedVersion: (lock) => `fica como versão anterior, ${lock}`,
  lockedNotRemoved: (what, lock) => `${what} fica, ${lock}`,
  versionOf: (name, version) => `a versão ${version} de ${name}`,
  replicasAfterAge: (replicas, age) => `${replicas} após ${age}`,
  wouldDelete: (files, size) => `apagaria ${files} arquivos, ${size}`,
  wouldChangeReplicas: (files, copied, freed) =>
    `mudaria o número de réplicas de ${files} arquivos: cópias de ${copied}, ${freed} liberados`,
  replicaChangeSummary: (files, copied, freed) =>
    `${files === 1 ? "1 arquivo muda" : `${files} arquivos mudam`} de número de réplicas: cópias de ${copied}, ${freed} liberados`,
  wouldKeepCount: (files) =>
    `${files} arquivos manteriam seu número de réplicas, que foi pedido ou é de antes de haver regras`,
  wouldAffectNone: (files) => `de ${files} arquivos, nenhum mudaria agora`,
  wouldDeleteVersions: (count, size) =>
    `apagaria para sempre ${count === 1 ? "1 versão" : `${count} versões`}, ${size}`,
  wouldShortenVersions: (count) =>
    `${count === 1 ? "1 versão expiraria" : `${count} versões expirariam`} mais cedo do que agora`,
  wouldAbortUploads: (count) => `cancelaria ${count === 1 ? "1 envio inacabado" : `${count} envios inacabados`}`,
  versionsNotCounted: "pode apagar versões para sempre ou cancelar envios: este nó é antigo demais para contá-los",
  meansMinutes: (count) =>
    count === 1
      ? "1m é 1 minuto; para 1 mês escreva 30d"
      : `${count}m são ${count} minutos; para ${count} meses escreva ${30 * count}d`,
  confirmRules: "Mudar as regras?",
  versionsDeletedPermanently: (count) =>
    `${count === 1 ? "1 versão seria apagada" : `${count} versões seriam apagadas`} para sempre.`,
  wouldRevert: (name, version, replaced) =>
    `restauraria ${name} para a versão ${version}${replaced === undefined ? "" : `, substituindo a versão ${replaced}`}`,
  plannedReverts: {
    head: (time) => `voltaria a ${time}:`,
    reverted: (count) => (count === 1 ? "1 arquivo seria restaurado" : `${count} arquivos seriam restaurados`),
    deleted: (count) =>
      count === 1 ? "1 arquivo posterior seria apagado" : `${count} arquivos posteriores seriam apagados`,
    laterNames: (count) =>
      count === 1
        ? "1 nome posterior sairia (um arquivo renomeado dentro da pasta volta ao seu nome; um novo ou movido de fora seria apagado, e ficaria no histórico)"
        : `${count} nomes posteriores sairiam (arquivos renomeados dentro da pasta voltam aos seus nomes; os novos ou movidos de fora seriam apagados, e ficariam no histórico)`,
  },
  historyIncomplete: (time) =>
    `o histórico só é completo desde ${time}: podem faltar arquivos apagados antes, cujos nomes não se sabem`,
  movedVersionUnavailable: (name, version) =>
    `a versão ${version} de ${name} foi movida, e não está mais guardada no destino, ou esta chave não a alcança`,
  movedTo: (time, name) => `movido ${time} para ${name}`,
  restoredLater: (time) => `${time}, restaurado depois`,
  unpublishParentHint: (folder) => `deposito unpublish ${folder} encerra isso, com tudo o que há nela`,
  unpublishedSubfolder: (folder) => `também deixou de ser pública  ${folder}`,
  stillPublic: (folder) => `${folder} continua pública`,
  nothingWasPublic: (folder) => `nada em ${folder} era público`,
  invalidPublicName: (folder) => `${folder} não serve como nome público`,
  invalidPublicNameHint: "acrescente --as NOME, com 3 a 63 letras minúsculas, dígitos, pontos e hifens",
  keepVersionsHint: (folder) => `uma regra as guarda: deposito rule set ${folder} --versions 7d`,
  versionsAreKeptHint: (name) => `deposito history ${name} mostra o que está guardado; já vale uma regra para versões`,
  seeRulesHint:
    "versões só são guardadas onde uma regra o diz; com o segredo do próprio cliente, deposito rule ls lista as regras",
  fileRevertUnsupported: "este nó é antigo demais para restaurar um só arquivo a um momento",
  revertToVersionHint: (name) => `deposito history ${name} lista as versões dele, e --to recebe uma`,
  confirmRevert: "Restaurar? Os arquivos posteriores são apagados, e ficam no histórico.",
  undoRevert: (name, time) => `para desfazer: deposito revert ${name} --as-of ${time}`,
  revertsFolderOnly: (name) =>
    `${name} é uma pasta e um arquivo; isto vale para a pasta. Para o arquivo: deposito revert ${name} --to VERSÃO`,
  reverts: {
    head: (time) => `voltou a ${time}:`,
    reverted: (count) => (count === 1 ? "1 arquivo é o que era" : `${count} arquivos são o que eram`),
    deleted: (count) =>
      count === 1 ? "1 arquivo posterior foi apagado" : `${count} arquivos posteriores foram apagados`,
    laterNames: (count) =>
      count === 1
        ? "1 nome posterior saiu (um arquivo renomeado dentro da pasta voltou ao seu nome; um novo ou movido de fora foi apagado, e fica no histórico)"
        : `${count} nomes posteriores saíram (arquivos renomeados dentro da pasta voltaram aos seus nomes; os novos ou movidos de fora foram apagados, e ficam no histórico)`,
    unchanged: (count) => (count === 1 ? "1 arquivo sem mudança" : `${count} arquivos sem mudança`),
    lost: (count) =>
      count === 1
        ? "1 arquivo fica como está: o que era não está mais guardado, ou o que é se perderia"
        : `${count} arquivos ficam como estão: o que eram não está mais guardado, ou o que são se perderia`,
    busy: (count) =>
      count === 1
        ? "1 arquivo fica, porque mudou nesse meio-tempo"
        : `${count} arquivos ficam, porque mudaram nesse meio-tempo`,
  },
  publicAccess: {
    title: "público",
    all: "todos os arquivos",
    some: "alguns arquivos",
    none: "nenhum arquivo",
    list: "a lista de nomes",
  },
  notVerifiedYet: "quando foi feita",
  roles: { leader: "líder", voter: "votante", storage: "armazenamento", learner: "aprendiz" },
  memberships: {
    voter: "é votante",
    learner: "acompanha e se atualiza",
    leaving: "sai quando outros tiverem suas réplicas",
    removed: "foi removido",
  },
  clientStates: { active: "ativo", disabled: "desativado" },
  draining: "passa suas réplicas a outros, e continua membro",
  drained: "não tem mais réplicas, e continua membro",
  drainBlocked: (node) => `${node} guarda réplicas que nenhum outro nó pode receber:`,
  listUnsafeHint: "deposito status --files lista os arquivos que não estão seguros, e o que fazer com cada um",
  allSafe: "todos os arquivos estão seguros",
  cluster: {
    withLeader: (name, leader, term) => `${name}: ${leader} lidera, mandato ${term}`,
    leaderless: (name) => `${name}: sem líder`,
    quorum: (up, voters, spare) =>
      `${up} de ${voters} votantes ativos; ${spare === 0 ? "nenhum outro pode falhar" : `mais ${spare} podem falhar`}`,
    noQuorum: (up, voters, needed) =>
      `${up} de ${voters} votantes ativos, são necessários ${needed}: nenhum arquivo pode ser depositado ou recuperado`,
    replicas: (files, present, wanted) =>
      `${files === 1 ? "1 arquivo" : `${files} arquivos`}, ${present} de ${wanted} réplicas presentes`,
    noncurrentVersions: (count, size) =>
      `${count === 1 ? "1 versão anterior" : `${count} versões anteriores`} de ${size}`,
    short: (count) => `${count} com réplicas faltando`,
    atRisk: (count) => `${count} em risco, com uma só réplica`,
    unreadable: (count) => `${count} sem leitura possível agora`,
    lost: (count) => (count === 1 ? "1 perdido" : `${count} perdidos`),
    counting: "arquivos de nós que saíram ou voltaram ainda estão sendo contados",
    certificate: (day, node) => `o primeiro certificado dos nós termina em ${day}, o de ${node}`,
    upgradePending: (nodes) => `em atualização: ${nodes} ainda não pode seguir as regras mais novas`,
  },
  noLeader: "não há líder agora",

  loggedIn: (clientId, endpoints, profile) =>
    `Você é o cliente ${clientId} em ${endpoints.join(", ")} (perfil ${profile}).`,
  secretSaved: (file) => `O segredo está em ${file}, que só você pode ler.`,
  saveRecoveryHint: (profile) =>
    `Sem o segredo deste cliente seus arquivos não voltam: deposito profile recovery ${profile} mostra uma linha para guardar em outro lugar.`,
  recoveryInvalidated:
    "As linhas anteriores de deposito profile recovery não valem mais: guarde uma nova em outro lugar.",
  confirmProfileRemoval: (profile) => `Esquecer o perfil ${profile} mesmo assim?`,
  onlySecret: (clientId, files, size) =>
    `só o segredo neste perfil abre ${files === 1 ? "o arquivo" : `os ${files} arquivos`} (${size}) do cliente ${clientId}`,
  perhapsOnlySecret: (clientId) =>
    `só o segredo neste perfil abre os arquivos do cliente ${clientId}, e o cluster não diz agora se há algum`,
  onlySecretHint: (profile) =>
    `deposito profile recovery ${profile} mostra uma linha que os traz de volta; --force esquece o perfil sem perguntar`,
  registrationClosed: "só operadores podem registrar clientes neste cluster",
  registrationClosedHint:
    "deposito login URL --operator pede o token de administração; ou peça um cliente a um operador, e acrescente --client-id",
  wrongToken: "este não é o token de administração do cluster; o que estava guardado fica",
  wrongTokenHint: "é adminToken na configuração de cada nó, ou DEPOSITO_ADMIN_TOKEN nos segredos dele",
  renewTokenHint: "deposito login --operator recebe o novo token de administração",
  wrongVariableHint: (name) => `${name} está definida aqui, e errada: corrija-a, ou remova-a para usar o perfil`,
  noCurrentProfile: "nenhum perfil está em uso",
  noCurrentProfileHint: (names) => `deposito profile use NOME, que pode ser ${names.join(", ")}`,
  profileOverridden: (profile) => `Aqui DEPOSITO_PROFILE ainda diz ${profile}: remova a variável`,
  previousProfileRenamed: (clientId, profile) => `O cliente ${clientId} continua em --profile ${profile}`,
  questions: { secret: "Segredo deste cliente", adminToken: "Token de administração do cluster" },
  benchStarted: (parallel, size, seconds) => `${parallel} de cada vez, ${size} cada, ${seconds} s por linha`,

  interrupted: "interrompido",
  uploadPaused: (name) =>
    `o que foi enviado de ${name} fica guardado no seu nó por um dia: o mesmo comando continua a partir daí`,
  partialDownloadKept: (name, kept, size) =>
    `${kept} de ${size} ficam guardados aqui por um dia: o mesmo comando continua ${name} a partir daí`,
  reasons: {
    ECONNREFUSED: "conexão recusada",
    ECONNRESET: "conexão interrompida",
    UND_ERR_SOCKET: "conexão interrompida",
    ENOTFOUND: "host inexistente",
    EAI_AGAIN: "nome do host não pode ser consultado agora",
    EHOSTUNREACH: "host fora de alcance",
    ENETUNREACH: "rede fora de alcance",
    ETIMEDOUT: "tempo de conexão esgotado",
    UND_ERR_CONNECT_TIMEOUT: "tempo de conexão esgotado",
    ERR_SSL_WRONG_VERSION_NUMBER: "ele fala http, não https",
    CERT_HAS_EXPIRED: "o certificado dele expirou",
    ERR_TLS_CERT_ALTNAME_INVALID: "o certificado dele é de outro host",
    DEPTH_ZERO_SELF_SIGNED_CERT: untrusted,
    SELF_SIGNED_CERT_IN_CHAIN: untrusted,
    UNABLE_TO_GET_ISSUER_CERT_LOCALLY: untrusted,
    UNABLE_TO_VERIFY_LEAF_SIGNATURE: untrusted,
  },
  retryingAfterRefusal: (endpoint, reason) => `${endpoint} não pode agora: ${reason}; tentando mais um pouco`,
  tryingNextNode: (endpoint, reason) => `${endpoint} não responde (${reason}); perguntando ao próximo nó`,
  retryingSoon: (endpoint, reason) => `${endpoint} não responde (${reason}); tentando de novo por um tempo`,
  invalidCaFile: (path, reason) => `${path} não indica uma autoridade: ${reason}`,
  noCertificate: "não há nele um certificado em PEM",
  noResponse: (tried) => `nenhum nó respondeu: ${tried}`,
  localPathNotFound: (path) => `${path} não existe aqui`,
  noFilesUnder: (prefix) => `não há arquivo em ${prefix}`,
  noFilesAtAll: "nada foi depositado ainda",
  everythingHint: "deposito get . recupera tudo",
  noFilesUnderHint: "deposito ls mostra o que há",
  needsRecursive: (prefix) => `${prefix} representa tudo o que está abaixo`,
  needsRecursiveHint: (prefix) => `deposito rm --recursive ${prefix}`,
  needsForce: (prefix, count, file) =>
    `${file === undefined ? "" : `${file} é um arquivo, e `}há ${count === 1 ? "1 arquivo" : `${count} arquivos`} em ${prefix}, e aqui não há a quem perguntar`,
  clientNeedsForce: (client, files, size) =>
    `${client} tem ${files === 1 ? "1 arquivo" : `${files} arquivos`}, ${size}, e aqui não há a quem perguntar`,
  needsForceHint: "acrescente --force se devem ser removidos",
  emptyInput: (name, size) => `nada veio da entrada padrão, e ${name} tem ${size}: fica como está`,
  emptyInputHint: (name) => `o comando antes do pipe falhou? deposito put /dev/null --name ${name} esvazia o arquivo`,
  linkExpiresEarly: (time) => `o link termina com a chave que você usa, em ${time}`,
  plaintextLink: (url) => `o link levaria a ${url}, por fora do proxy que protege as conexões com este cluster`,
  plaintextLinkHint: "um operador pode indicar o endereço do proxy para S3: s3.url no arquivo de configuração",
  notLoggedIn: "nenhum cluster é conhecido aqui",
  notLoggedInHint: "deposito login http://127.0.0.1:4001, ou deposito dev para um cluster seu",
  needsOperator: "isto precisa do token de administração do cluster",
  needsOperatorHint: "defina DEPOSITO_ADMIN_TOKEN, ou guarde-o com deposito login --operator",
  noProfile: (name) => `não há perfil ${name}`,
  noProfileHint: (names) => (names.length === 0 ? "deposito login cria um" : `há ${names.join(", ")}`),
  cannotPrompt: (variable) => `${variable} não está definida, e aqui não há a quem perguntar`,
  cannotPromptHint: (variable) => `defina ${variable}, ou execute num terminal`,
  rotateAgainHint: "deposito profile rotate de novo: o último ficou sem resposta, e um nó já pode ter o novo segredo",

  hints: {
    unreachable: "o endereço está certo, e há um nó em execução? deposito profile show mostra os endereços",
    unauthenticated:
      "deposito login de novo, com --client-id se você sabe o segredo; um operador pode dar um novo ao cliente",
    forbidden:
      "o que uma chave não pode exige o segredo do próprio cliente, e o que é para operadores DEPOSITO_ADMIN_TOKEN",
    "file-not-found": "deposito ls mostra o que há",
    "invalid-name": "deposito ls mostra os nomes que há, e deposito put --name dá outro",
    "no-such-route": "o nó é mais antigo que este programa, ou é outro servidor",
    "unexpected-answer": "o endereço é o da API de um nó, e não o da porta S3 ou de outro servidor?",
    "node-busy": "uma mudança de nós está em curso; deposito status mostra o andamento",
    "node-not-found": "deposito status mostra os nós",
    "precondition-failed": "deposito stat mostra como o arquivo está agora",
    "file-too-large": "limits.maxFileBytes da configuração do cluster define o limite",
    "digest-mismatch": "os bytes foram danificados no caminho, ou mudaram: tente de novo",
    "size-mismatch": "o arquivo mudou durante a leitura: tente de novo",
    "replicas-out-of-range": "deposito status mostra quantos nós há",
    "too-many-requests": "espere um pouco, ou faça menos de cada vez",
    "no-quorum": "a maioria dos votantes precisa estar ativa; com o token de administração, deposito status os mostra",
    "file-lost": "deposite-o de novo com deposito put; deposito stat mostra o que era",
    "not-enough-nodes": "deposito status mostra os nós parados; inicie-os, ou deposite com menos réplicas",
    "not-enough-space": "peça menos réplicas, remova arquivos, ou acrescente um nó",
    "internal-error": "isto é um defeito; o log do nó diz mais sob o request-id",
  },

  init: {
    machines: "Endereços das máquinas, como 10.0.0.1 10.0.0.2 10.0.0.3",
    serviceManager: "O que inicia os nós?",
    serviceManagers: {
      systemd: "systemd",
      compose: "Docker, com um arquivo compose",
      none: "outra coisa: escrever só a configuração",
    },
    noTerminal: "não há terminal para perguntar",
    startHint: (known) => `acrescente --start, com um de ${known}`,
    invalidHost: (host) => `${host} precisa ser um nome de host ou um endereço IP, sem porta`,
    wildcardAddress: "dê os endereços em que os outros alcançam as máquinas",
    duplicateHost: "cada máquina tem um nó: dê o nome dela uma vez",
    invalidHostCount:
      "dê três máquinas, ou cinco: a maioria delas precisa funcionar. deposito node add traz outras depois",
    filesExist: (paths) => `já existe: ${paths}`,
    filesExistHint: "--out dá outra pasta",
    written: (folder, files) => `${folder} tem ${files}.`,
    ports: (clients, nodes) =>
      `Deixe os clientes alcançarem as portas ${clients} de cada máquina, e as máquinas a porta ${nodes} umas das outras.`,
    copy: (where) => `Copie a pasta para cada máquina, e nela, ${where}:`,
    where: {
      systemd: (version) => `como root, com o deposito ${version} instalado`,
      compose: (version) => `com a imagem deposito:${version}`,
      none: (version) => `com o deposito ${version} instalado, na conta dona de /var/lib/deposito`,
    },
    on: (host) => `em ${host}`,
    onceRunning:
      "Quando todas funcionarem, registre o primeiro cliente. Isto pede o DEPOSITO_ADMIN_TOKEN de secrets.env:",
    furtherClients: 'Só operadores podem registrar clientes ("registration": "admin" em cluster.json).',
  },

  menu: {
    role: "Participar como",
    server: "servidor",
    serverDescription: "guardar arquivos nesta máquina",
    client: "cliente",
    clientDescription: "depositar e recuperar arquivos",
    quit: "sair",
    port: "Porta",
    portTaken: (port) => `A porta ${port} ou ${port + 100} está ocupada; escolha outra`,
    integerRange: (from, to) => `Um número inteiro de ${from} a ${to}`,
    starting: "Iniciando …",
    serving: (url) => `O servidor responde em ${url}. Ctrl-C o encerra.`,
    dataLocation: (folder, secrets) =>
      `Os arquivos e o log estão em ${folder}; os segredos em ${secrets}, que só você pode ler.`,
    localOnly: (config) => `Só esta máquina o alcança. Para outras, mude api.host em ${config}.`,
    stopping: "Encerrando …",
    serverExited: (log) => `O servidor encerrou por si; veja ${log}`,
    host: "Host",
    clientId: "Identificador do cliente, para reconectar (vazio: novo cliente)",
    clientIdWithDefault: "Identificador do cliente, para reconectar (-: novo cliente)",
    invalidClientId: "Ele se parece com 1b4e28ba-2fa1-4d11-883f-0016d3cca427",
    newClient: (clientId) => `Você é o cliente ${clientId}. Com este identificador você pode voltar.`,
    knownClient: (clientId) => `Bem-vindo de volta, cliente ${clientId}.`,
    action: "E agora?",
    deposit: "depositar um arquivo",
    retrieve: "recuperar um arquivo",
    change: "mudar a quantidade de réplicas",
    list: "listar arquivos",
    path: "Caminho do arquivo (vazio: voltar)",
    noFile: "Não há esse arquivo aqui",
    name: "Nome do arquivo",
    nameOrBack: "Nome do arquivo (vazio: voltar)",
    replicas: "Quantidade de réplicas",
    sizeAndHash: (size, sha256) => `Tamanho ${size}, hash ${sha256}`,
    overwrite: (path) => `${path} já está aqui. Substituir?`,
    nothing: "Você ainda não depositou nada.",
    bye: "Até logo.",
  },
};
