/** The Brazilian Portuguese translation of the command line's messages in `english.ts`. */

import { counted } from "../../client/display/counted.ts";
import { stateLabels } from "../../client/display/state-labels.ts";
import { portugueseBuckets } from "./buckets.ts";
import { portugueseEncryptionKeys } from "./encryption-keys.ts";
import type { Texts } from "./english.ts";
import { portugueseFind } from "./find.ts";
import { portugueseFolderLinks } from "./folder-links.ts";
import { portugueseFromBackup } from "./from-backup.ts";
import { portugueseGroups } from "./groups.ts";
import { portugueseJoining } from "./joining.ts";
import { portugueseLending } from "./lending.ts";
import { portugueseLocal } from "./local.ts";
import { portugueseMirrors } from "./mirrors.ts";
import { portugueseNotifications } from "./notifications.ts";
import { portuguesePlainFiles } from "./plain-files.ts";
import { portuguesePolicies } from "./policies.ts";
import { portugueseRemotes } from "./remotes.ts";
import { portugueseTrace } from "./trace.ts";
import { portugueseUsers } from "./users.ts";
import { portugueseWebhooks } from "./webhooks.ts";

const untrusted = "o certificado não é confiável; informe o certificado da CA com --ca";

export const portuguese: Texts = {
  locale: "pt",
  ...stateLabels.pt,
  prompts: () => import("@inquirer/i18n/pt"),
  labels: { error: "erro:", hint: "dica:", warning: "aviso:" },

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
  waitForbidden: (name) => `${name} foi guardado, mas esta chave não pode confirmar as suas réplicas`,
  waitForbiddenHint: 'não use --wait, ou peça a um administrador o direito "get" nesse local',
  waitTimedOutHint:
    "a operação continua em segundo plano; deposito status mostra o que falta, e basta repetir o comando para voltar a aguardar",
  wouldCopy: (size, nodes) => `copiaria ${size} para ${nodes}`,
  wouldFree: (size, nodes) => `liberaria ${size} em ${nodes}`,
  wouldWaitFor: (nodes) =>
    `nenhuma réplica pode ser criada em ${nodes} agora: não há resposta, e nenhum outro nó serve`,
  wouldLackSource: (files) =>
    `nenhuma réplica de ${files === 1 ? "1 arquivo" : `${files} arquivos`} pode ser criada agora, porque nenhuma está legível`,
  wouldNotFit: (node, wanted, free) =>
    `${node} receberia ${wanted}, mas tem espaço para cerca de ${free}: um arquivo cuja réplica não cabe em nenhum nó mantém o seu número`,
  filesLackReplicas: (folder, files) =>
    `${folder} (faltam réplicas de ${files === 1 ? "1 arquivo" : `${files} arquivos`})`,
  wouldChangeNothing: "não mudaria nada",
  watching: (folder, endpoint) => `acompanhando a pasta ${folder} por ${endpoint}; pressione Ctrl-C para parar`,
  changesMissed: (endpoint) => `a conexão com ${endpoint} terminou: as alterações não aparecem até que ela volte`,
  quotaUsed: (used, quota) => `${used} da cota de ${quota} em uso`,
  usedByS3Versions: (size) => `${size} por versões do S3`,
  nameTakenHint: "escolha outro nome, ou pergunte ao dono sobre o arquivo existente",
  overQuotaHint:
    "deposito rm --forever exclui arquivos e suas versões; um operador pode aumentar a cota com deposito client set --quota",
  noSpaceOrQuotaHint:
    "deposito rm --forever exclui arquivos e suas versões; um operador pode aumentar a cota ou adicionar um nó",
  findings: {
    same: "igual",
    different: "diferente",
    "not-deposited": "não depositado",
    "not-compared": "não comparado",
  },
  notComparedWithout: {
    cluster:
      "o nó não tem a chave de criptografia de alguns arquivos; guarde os originais e peça a um operador que execute: deposito encryption status",
    customer: "para comparar um arquivo com chave do cliente (SSE-C), baixe-o pelo S3 com essa chave",
  },
  checkSummary: (same, different, missing, unsafe, notCompared) =>
    `${same} iguais, ${different} diferentes, ${missing} não depositados${unsafe === 0 ? "" : `, ${unsafe} iguais, mas não seguros`}${notCompared === 0 ? "" : `, ${notCompared} não comparados`}`,
  failureSummary: (count) => (count === 1 ? "1 falha:" : `${count} falhas:`),
  would: {
    copy: "copiaria",
    recount: "mudaria as réplicas",
    remove: "removeria",
    move: "moveria",
    replace: "substituiria",
  },
  syncSummary: (copied, same) =>
    `${copied === 1 ? "1 arquivo copiado" : `${copied} arquivos copiados`}, ${same} sem mudança`,
  syncPlanSummary: (copied, removed, same) =>
    `copiaria ${copied} e removeria ${counted(removed, "arquivo")}; ${same} sem mudança`,
  syncNewer: {
    kept: "mais recente, mantido",
    wouldKeep: "manteria o mais recente",
    refused: (name) => `${name} é mais recente que o arquivo que o substituiria, e foi mantido`,
    refusedHint: "acrescente --update para pular os mais recentes, ou --force para substituí-los",
    changed: (name) => `${name} mudou durante a sincronização, e foi mantido`,
    changedHint: "repita o comando para compará-lo de novo",
  },
  syncCounts: {
    newer: (count) => `${count} ${count === 1 ? "mais recente" : "mais recentes"} no destino`,
    removed: (count) => `${count} ${count === 1 ? "removido" : "removidos"}`,
    recounted: (count) => `${count} com número de réplicas alterado`,
    failed: (count) => `${count} com falha`,
  },
  notRenewed:
    "esta chave só permite adicionar; por isso, arquivos inalterados mantêm a idade usada pelas regras, e --replicas não é registrado para eles",
  nothingDeleted: "nada foi excluído, porque alguns arquivos não puderam ser lidos ou copiados",
  noFiles: (paths) => `não há arquivos em ${paths}`,
  takenAsDestination: (folder, option) =>
    `${folder} não foi encontrado como origem, portanto é o destino; ${option} indica isso explicitamente`,
  appPathSkipped: (path) =>
    `ignorado: ${path} contém dados do próprio deposito; informe esse caminho explicitamente para incluí-lo`,
  earlierVersion: "versão anterior",
  unfinishedUpload: "parte de um upload incompleto",
  remedies: {
    wait: "a replicação está em andamento; verifique novamente mais tarde",
    "add-node":
      "não há nós suficientes para receber réplicas: adicione um nó, libere espaço ou reduza o número de réplicas",
    "return-node":
      "inicie os nós parados; deposito status mostra quais são. Se todos têm endereços novos, execute deposito invite DIR --moved",
    "return-key": "nenhum nó em execução tem a chave de criptografia; deposito status mostra o que fazer",
    refill: "a restauração com --on-demand deixou os dados no remoto, como esperado",
    "return-remote": "um remoto que guarda uma réplica não pode ser lido; deposito status mostra seu último erro",
    deposit:
      "nenhum nó consegue ler os dados: envie o arquivo novamente com deposito put. Se deposito status --jobs mostrar que um disco não pode ser lido, corrija isso antes, e o arquivo volta",
  },
  willReplace: (paths) =>
    `${paths.length === 1 ? "Este arquivo local tem conteúdo diferente" : `Estes ${paths.length} arquivos locais têm conteúdo diferente`}: ${paths.slice(0, 5).join(", ")}${paths.length > 5 ? ", …" : ""}. ${paths.length === 1 ? "Ele será substituído" : "Eles serão substituídos"}.`,
  clientRemoval: (client, files, size) =>
    `O cliente ${client} será removido com ${files === 1 ? "seu arquivo" : `todos os seus ${files} arquivos`}, ${size}. Esta ação não pode ser desfeita.`,
  fileOrFolder: (file, folder) =>
    `deposito rm ${file} remove o arquivo, deposito rm -r ${folder} remove a pasta e --force remove ambos sem pedir confirmação`,

  progress: {
    files: (done, all) => `${done}/${all} arquivos`,
    remaining: (time) => `faltam ${time}`,
    reading: "lendo o arquivo local",
    syncing: "replicando",
    changingCounts: "alterando os números",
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
    hostedRemote: (name) => `o remoto ${name} está no mesmo disco ou na mesma máquina, e também ficaria indisponível`,
    noMajority:
      "o cluster perderia o quórum: nenhum arquivo poderia ser depositado ou recuperado até que um votante voltasse",
    noKey: "as leituras e gravações parariam: nenhum nó restante tem a chave de criptografia",
    noVoterWithKey: "os eventos e os remotos parariam: nenhum votante restante tem a chave de criptografia",
    noWrites: "as gravações parariam: restariam poucos nós ativos com espaço livre para o número padrão de réplicas",
    unreachable: (count) =>
      `${count === 1 ? "1 arquivo ficaria indisponível" : `${count} arquivos ficariam indisponíveis`}, com perda definitiva se nenhum destes voltasse`,
    atRisk: (count) => `${count === 1 ? "1 arquivo ficaria" : `${count} arquivos ficariam`} com apenas uma réplica`,
    lost: (count) => `${count === 1 ? "1 arquivo já está perdido" : `${count} arquivos já estão perdidos`}`,
    nothing: "todos os arquivos continuariam disponíveis, e nenhum ficaria em risco",
  },
  jobs: {
    states: { idle: "ociosa", running: "em execução", retrying: "aguardando nova tentativa", standby: "só no líder" },
    left: (count) => (count === 1 ? "falta 1" : `faltam ${count}`),
    noResponse: (node) => `${node} não respondeu, por isso faltam as suas tarefas; veja deposito status`,
  },
  columns: {
    node: "nó",
    job: "tarefa",
    progress: "progresso",
    lastError: "último erro",
    replica: "réplica",
    verified: "verificada",
    role: "papel",
    zone: "zona",
    machine: "máquina",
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
    ends: "expira",
    lastUsed: "último uso",
    unreachable: "indisponíveis",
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
    deleted: "excluídos após",
    versions: "versões mantidas",
    uploads: "uploads mantidos",
    lock: "bloqueio",
    encryption: "criptografia",
    since: "desde",
    until: "até",
    keptUntil: "mantida até",
    file: "arquivo",
    user: "usuário",
    parentKey: "chave de origem",
    link: "link",
    kind: "tipo",
    received: "recebido",
    madeBy: "criada por",
    group: "grupo",
    members: "membros",
    policy: "política",
    users: "usuários",
    groups: "grupos",
    except: "exceto",
    policies: "políticas",
    rights: "direitos",
  },
  now: "agora",
  lockedUntil: (time) => `bloqueada até ${time}`,
  locked: "bloqueada",
  legalHold: "sob retenção legal",
  keptAsLockedVersion: (lock) => `mantido como versão anterior, ${lock}`,
  lockedNotRemoved: (what, lock) => `não foi possível remover ${what}: a versão está ${lock}`,
  versionOf: (name, version) => `a versão ${version} de ${name}`,
  replicasAfterAge: (replicas, age) => `${replicas} após ${age}`,
  wouldDelete: (files, size) => `excluiria ${files === 1 ? "1 arquivo" : `${files} arquivos`}, ${size}`,
  wouldChangeReplicas: (files, copied, freed) =>
    `alteraria o número de réplicas de ${files === 1 ? "1 arquivo" : `${files} arquivos`}: ${copied} a copiar, ${freed} a liberar`,
  replicaChangeSummary: (files, copied, freed) =>
    `alterando o número de réplicas de ${files === 1 ? "1 arquivo" : `${files} arquivos`}: ${copied} a copiar, ${freed} a liberar`,
  find: portugueseFind,
  plainFiles: portuguesePlainFiles,
  wouldKeepCount: (files) =>
    `${counted(files, "arquivo manteria", "arquivos manteriam")} o número de réplicas, que foi definido explicitamente ou é anterior às regras`,
  wouldAffectNone: (files) =>
    files === 1 ? "o único arquivo não seria alterado agora" : `nenhum dos ${files} arquivos seria alterado agora`,
  wouldDeleteVersions: (count, size) =>
    `excluiria permanentemente ${count === 1 ? "1 versão" : `${count} versões`}, ${size}`,
  wouldShortenVersions: (count) =>
    `${count === 1 ? "1 versão expiraria" : `${count} versões expirariam`} antes do prazo atual`,
  wouldAbortUploads: (count) => `cancelaria ${count === 1 ? "1 upload incompleto" : `${count} uploads incompletos`}`,
  wouldExpireEarlier:
    "a regra de uma pasta acima passaria a valer, e excluiria arquivos ou cancelaria uploads mais cedo",
  lockStays: "o bloqueio de uma pasta, e o versionamento S3 que o acompanha, nunca podem ser desativados",
  complianceBindsAll: "até o fim de um bloqueio compliance, ninguém pode apagar o arquivo: nem você, nem um operador",
  versionsDeletedPermanently: (count) =>
    `${count === 1 ? "1 versão anterior seria excluída" : `${count} versões anteriores seriam excluídas`} permanentemente.`,
  wouldRevert: (name, version, replaced) =>
    `restauraria ${name} para a versão ${version}${replaced === undefined ? "" : `, substituindo a versão ${replaced}`}`,
  plannedReverts: {
    head: (time) => `voltaria a ${time}:`,
    reverted: (count) => (count === 1 ? "1 arquivo seria restaurado" : `${count} arquivos seriam restaurados`),
    deleted: (count) =>
      count === 1 ? "1 arquivo posterior seria excluído" : `${count} arquivos posteriores seriam excluídos`,
    laterNames: (count) =>
      count === 1
        ? "1 nome posterior seria removido (um arquivo renomeado dentro da pasta volta ao nome antigo; um arquivo novo ou movido de outra pasta seria excluído e mantido no histórico)"
        : `${count} nomes posteriores seriam removidos (arquivos renomeados dentro da pasta voltam aos nomes antigos; arquivos novos ou movidos de outra pasta seriam excluídos e mantidos no histórico)`,
  },
  historyIncomplete: (time) =>
    `o histórico só está completo a partir de ${time}: podem faltar arquivos excluídos antes disso, e não é possível listá-los`,
  movedVersionUnavailable: (name, version) =>
    `a versão ${version} de ${name} foi movida e não existe mais no destino, ou esta chave não tem acesso a ela`,
  movedTo: (time, name) => `movido ${time} para ${name}`,
  publicChanges: {
    becomesPublic: (name) => `${name} agora é público: qualquer pessoa pode lê-lo`,
    mayBecomePublic: (name) => `${name} pode ter ficado público: veja deposito publish`,
    becomesListed: (name) => `qualquer pessoa agora pode ver o nome ${name} em uma lista pública`,
    stopsBeingPublic: (name) => `${name} deixou de ser público`,
    mayStopBeingPublic: (name) => `${name} pode ter deixado de ser público: isso depende da sua ACL`,
  },
  filesLeft: (folder) => `ainda há arquivos em ${folder}, talvez guardados nesse meio-tempo: repita o comando`,
  rulesMoved: (from, to) => `as regras de ${from} passaram para ${to}`,
  rulesStay: {
    "restricted-key": (from) =>
      `as regras de ${from} ficam para trás, porque esta chave não pode alterar regras: peça que sejam definidas com deposito rule set`,
    "destination-has-files": (from, to) =>
      `as regras de ${from} ficam para trás, porque ${to} já tem arquivos: veja deposito rule ls`,
    "destination-has-rules": (from, to) =>
      `as regras de ${from} ficam para trás, porque ${to} tem regras próprias: veja deposito rule ls`,
    "source-has-files": (from, to) =>
      `${to} recebeu as regras de ${from}, que as mantém enquanto tiver arquivos ou envios inacabados: repita o comando para concluir`,
    "source-has-versions": (from, to) =>
      `${to} recebeu as regras de ${from}, que as mantém para que suas versões S3 ainda expirem: deposito rule remove encerra isso`,
    "too-many-rules": (from) =>
      `as regras de ${from} ficam para trás, porque uma cópia delas excederia o limite de regras: veja deposito rule ls`,
    "s3-settings": (from) =>
      `o versionamento, o bloqueio, a política, a criptografia ou a configuração de ciclo de vida S3 de ${from} fica para trás, porque pertence ao bucket: veja deposito rule ls`,
  },
  deletedEarlier: (folder, days) =>
    `no novo nome, a regra de ${folder} apaga arquivos após ${days} d, mais cedo do que antes: mude isso com deposito rule set`,
  revertWouldPublish: (from, name) => `esta versão é de ${from}, e ficaria pública como ${name}`,
  revertLeavesRules: (folder) =>
    `as regras de ${folder} não acompanham seus arquivos, porque uma reversão não move regras: para desfazer uma renomeação com as regras, use deposito mv`,
  earlierNameHint: (name) => `deposito history ${name} lista as versões sob os nomes anteriores, e --to restaura uma`,
  restoredLater: (time) => `${time}, restaurado depois`,
  unpublishParentHint: (folder) => `deposito unpublish ${folder} torna privada essa pasta e todo o seu conteúdo`,
  unpublishedSubfolder: (folder) => `também deixou de ser pública  ${folder}`,
  stillPublic: (folder) => `${folder} continua pública`,
  nothingWasPublic: (folder) => `nada em ${folder} era público`,
  invalidPublicName: (folder) => `${folder} não pode ser usado como nome público`,
  invalidPublicNameHint: "adicione --as NOME, com 3 a 63 letras minúsculas, dígitos, pontos e hifens",
  keepVersionsHint: (folder) => `para manter versões, crie uma regra: deposito rule set ${folder} --versions 7d`,
  versionsAreKeptHint: (name) =>
    `deposito history ${name} mostra as versões mantidas; já existe uma regra para versões`,
  seeRulesHint:
    "as versões só são mantidas se uma regra exigir; para ver as regras, execute deposito rule ls como administrador",
  revertToVersionHint: (name) => `deposito history ${name} lista as versões; escolha uma com --to`,
  fromBackup: portugueseFromBackup,
  undoRevert: (name, time) => `para desfazer: deposito revert ${name} --as-of ${time}`,
  revertsFolderOnly: (name) =>
    `${name} é tanto uma pasta quanto um arquivo; este comando se aplica à pasta. Para o arquivo, use deposito revert ${name} --to VERSÃO`,
  reverts: {
    head: (time) => `voltou a ${time}:`,
    reverted: (count) => (count === 1 ? "1 arquivo foi restaurado" : `${count} arquivos foram restaurados`),
    deleted: (count) =>
      count === 1 ? "1 arquivo posterior foi excluído" : `${count} arquivos posteriores foram excluídos`,
    laterNames: (count) =>
      count === 1
        ? "1 nome posterior foi removido (um arquivo renomeado dentro da pasta voltou ao nome antigo; um arquivo novo ou movido de outra pasta foi excluído e permanece no histórico)"
        : `${count} nomes posteriores foram removidos (arquivos renomeados dentro da pasta voltaram aos nomes antigos; arquivos novos ou movidos de outra pasta foram excluídos e permanecem no histórico)`,
    unchanged: (count) => (count === 1 ? "1 arquivo sem mudança" : `${count} arquivos sem mudança`),
    lost: (count) =>
      count === 1
        ? "1 arquivo não foi restaurado: a versão anterior não existe mais ou está ilegível, ou a versão atual seria perdida"
        : `${count} arquivos não foram restaurados: as versões anteriores não existem mais ou estão ilegíveis, ou as versões atuais seriam perdidas`,
    busy: (count) =>
      count === 1
        ? "1 arquivo não foi restaurado, porque foi alterado durante a restauração"
        : `${count} arquivos não foram restaurados, porque foram alterados durante a restauração`,
  },
  publishing: {
    example: (name, link) => `${name}, por exemplo ${link}`,
    noFrontPage: (folder) =>
      `Cada arquivo em ${folder} tem um link, mas a pasta não. Para ter um, acrescente --list, ou --index com uma página que exista.`,
    noPage:
      "A URL da própria pasta não mostra nenhuma página sem --list ou uma página de --index. Acrescente o nome de um arquivo para ter o link dele.",
    guessedAddress:
      "Você acessa o servidor por um proxy ou mapeamento de porta, então este link pode ter o endereço errado. Um operador pode definir MINIO_SERVER_URL (s3.url) com o endereço S3 público.",
    noS3: "Nenhum nó tem S3 ativado, então a pasta ainda não está acessível.",
  },
  publicAccess: {
    title: "público",
    all: "todos os arquivos",
    some: "alguns arquivos",
    none: "nenhum arquivo",
    list: "a lista de nomes",
    exceptions: "com exceções",
    write: "qualquer pessoa pode gravar",
  },
  explicitCount: (count) => `${count} (explícito: nenhuma regra o altera)`,
  followedCount: (count) => `${count} (de uma regra ou do padrão; uma regra pode alterá-lo)`,
  notVerifiedYet: "na criação",
  roles: { leader: "líder", voter: "votante", storage: "armazenamento", learner: "aprendiz" },
  memberships: {
    voter: "é votante",
    learner: "é aprendiz e está se sincronizando",
    leaving: "sairá quando suas réplicas forem movidas para outros nós ou abandonadas",
    removed: "foi removido",
  },
  clientStates: { active: "ativo", disabled: "desativado" },
  draining: "está movendo suas réplicas para outros nós e continua no cluster",
  drained: "não tem mais réplicas e continua no cluster",
  nodeChanged: "tem as novas configurações",
  machineIsUp: (name) => `nenhum nó se chama ${name}, e a máquina ${name} ainda está ativa`,
  machineIsUpHint: (name) =>
    `para abrir mão dos dados dela mesmo assim: deposito node remove machine:${name} --accept-data-loss`,
  drainBlocked: (node) => `${node} tem réplicas que nenhum outro nó pode receber:`,
  allSafe: "todos os arquivos estão seguros",
  cluster: {
    withLeader: (name, leader) => `${name}: ${leader} é o líder`,
    oneServer: (name, address) => `${name}: um servidor, em ${address}`,
    space: (used, free) => `${used} em uso, ${free} livres`,
    leaderless: (name) => `${name}: sem líder`,
    votersUp: (up, voters) => `${up} de ${voters} votantes ativos`,
    onMachines: (count) => (count === 1 ? "em 1 máquina" : `em ${count} máquinas`),
    spareMachines: (count) =>
      `o quórum ${count === 0 ? "não tem máquina" : count === 1 ? "tem 1 máquina" : `tem ${count} máquinas`} de reserva`,
    files: (count) => (count === 1 ? "1 arquivo" : `${count} arquivos`),
    replicas: (present, wanted) => `${present} de ${wanted} réplicas presentes`,
    andVersions: (count, size) => `e ${count === 1 ? "1 versão anterior" : `${count} versões anteriores`} (${size})`,
    unfinishedUploads: (count, size) =>
      `${count === 1 ? "1 upload em partes incompleto" : `${count} uploads em partes incompletos`} (${size})`,
    abortsIdleUploads: (age) =>
      `um upload em partes é cancelado após ${age} sem receber partes, a menos que o bucket tenha seu próprio prazo`,
    encryptsAll: (kind) => `todos os arquivos novos são criptografados (${kind})`,
    encryptsByRule: "arquivos novos só são criptografados se a regra da pasta ou a requisição pedir",
    keepsIdleUploads:
      "uploads em partes parados são mantidos, a menos que o bucket tenha um prazo; para cancelá-los: deposito settings --idle-uploads 7d",
    certificate: (day, node) => `o próximo certificado a expirar é o do nó ${node}, em ${day}`,
  },
  noLeader: "não há líder no momento",

  loggedIn: (clientId, endpoints, profile) =>
    `Você é o cliente ${clientId} em ${endpoints.join(", ")} (perfil ${profile}).`,
  secretSaved: (file) => `O segredo está em ${file}, que só você pode ler.`,
  saveRecoveryHint: (profile) =>
    `Sem o segredo deste cliente, você perde o acesso aos seus arquivos. Execute deposito profile recovery ${profile} e guarde a saída em outro lugar.`,
  recoveryInvalidated:
    "A saída anterior de deposito profile recovery não funciona mais. Execute o comando novamente e guarde a saída em outro lugar.",
  onlySecret: (clientId, files, size) =>
    `só este perfil tem o segredo necessário para acessar ${files === 1 ? "o arquivo" : `os ${files} arquivos`} (${size}) do cliente ${clientId}`,
  perhapsOnlySecret: (clientId) =>
    `só este perfil tem o segredo do cliente ${clientId}, e o cluster não pôde confirmar se esse cliente tem arquivos`,
  onlySecretHint: (profile) =>
    `deposito profile recovery ${profile} mostra um comando que restaura o acesso; --force remove o perfil sem pedir confirmação`,
  registrationClosed: "só operadores podem registrar clientes neste cluster",
  registrationClosedHint:
    "use --user com seu nome ou o usuário root, ou --client-id com um cliente criado por um operador; deposito login URL --operator solicita o token de administração",
  wrongToken: "o cluster rejeitou este token de administração; o perfil salvo não foi alterado",
  wrongTokenHint:
    "o token é o valor de adminToken na configuração de cada nó, ou de DEPOSITO_ADMIN_TOKEN nos segredos do nó",
  renewTokenHint: "execute deposito login --operator para salvar o novo token de administração",
  wrongVariableHint: (name) => `a variável ${name} tem um valor incorreto: corrija-a ou remova-a para usar o perfil`,
  noCurrentProfile: "nenhum perfil está selecionado",
  noCurrentProfileHint: (names) => `execute deposito profile use NOME com um destes perfis: ${names.join(", ")}`,
  profileOverridden: (profile) => `DEPOSITO_PROFILE ainda seleciona ${profile} neste shell; remova a variável`,
  previousProfileRenamed: (clientId, profile) =>
    `O cliente anterior ${clientId} continua disponível com --profile ${profile}`,
  questions: {
    secret: "Segredo do cliente",
    adminToken: "Token de administração",
    keyId: "Usuário",
    password: "Senha",
    keySecret: "Segredo da nova chave",
  },
  benchStarted: (parallel, size, seconds) =>
    `${parallel} requisições simultâneas, ${size} por arquivo, ${seconds} s por operação`,

  consent: {
    question: "Continuar?",
    needsForce: "nada foi alterado; para aceitar isso, acrescente --force",
    declined: "cancelado",
  },
  interrupted: "interrompido",
  uploadPaused: (name) => `o nó mantém o upload parcial de ${name} por um dia; repita o comando para retomar`,
  partialDownloadKept: (name, kept, size) =>
    `o download parcial de ${name} (${kept} de ${size}) é mantido por um dia; repita o comando para retomar`,
  reasons: {
    ECONNREFUSED: "conexão recusada",
    ECONNRESET: "conexão interrompida",
    UND_ERR_SOCKET: "conexão encerrada",
    ENOTFOUND: "host não encontrado",
    EAI_AGAIN: "falha temporária de DNS",
    EHOSTUNREACH: "host inacessível",
    ENETUNREACH: "rede inacessível",
    ETIMEDOUT: "tempo de conexão esgotado",
    UND_ERR_CONNECT_TIMEOUT: "tempo de conexão esgotado",
    ERR_SSL_WRONG_VERSION_NUMBER: "o servidor usa http, não https",
    CERT_HAS_EXPIRED: "o certificado expirou",
    ERR_TLS_CERT_ALTNAME_INVALID: "o certificado é de outro host",
    DEPTH_ZERO_SELF_SIGNED_CERT: untrusted,
    SELF_SIGNED_CERT_IN_CHAIN: untrusted,
    UNABLE_TO_GET_ISSUER_CERT_LOCALLY: untrusted,
    UNABLE_TO_VERIFY_LEAF_SIGNATURE: untrusted,
  },
  retryingAfterRefusal: (endpoint, reason) =>
    `${endpoint} não pode atender à requisição agora: ${reason}; tentando novamente`,
  tryingNextNode: (endpoint, reason) => `${endpoint} não responde (${reason}); tentando o próximo nó`,
  retryingSoon: (endpoint, reason) => `${endpoint} não responde (${reason}); tentando novamente`,
  invalidCaFile: (path, reason) => `${path} não é um arquivo de certificado de CA válido: ${reason}`,
  noCertificate: "o arquivo não contém um certificado PEM",
  noResponse: (tried) => `nenhum nó respondeu: ${tried}`,
  localPathNotFound: (path) => `${path} não existe nesta máquina`,
  noFilesUnder: (prefix) => `não há arquivos em ${prefix}`,
  partialListing: (prefix) => `você só pode listar parte de ${prefix}, então outros arquivos ali ficam de fora`,
  partialListingHint: "indique uma pasta que você possa listar por inteiro, ou peça esse direito ao dono",
  noFilesAtAll: "nenhum arquivo foi depositado ainda",
  everythingHint: "deposito get . recupera tudo",
  noFilesUnderHint: "deposito ls lista seus arquivos",
  needsRecursive: (prefix) => `${prefix} é uma pasta; para removê-la, use --recursive`,
  needsRecursiveHint: (prefix) => `deposito rm --recursive ${prefix}`,
  emptyInput: (name, size) => `a entrada padrão estava vazia, por isso ${name} (${size}) não foi substituído`,
  emptyInputHint: (name) => `o comando antes do pipe falhou? deposito put /dev/null --name ${name} esvazia o arquivo`,
  folderLinks: portugueseFolderLinks,
  linksEnded:
    "seus links foram revogados, exceto os assinados com a própria senha ou segredo, como fazem os programas S3",
  linkExpiresEarly: (time) => `o link expira em ${time}, junto com a chave que você está usando`,
  plaintextLink: (url) => `o link apontaria para ${url}, sem passar pelo proxy TLS do cluster`,
  plaintextLinkHint: "um operador pode definir s3.url no arquivo de configuração com o endereço S3 do proxy",
  notLoggedIn: "você não fez login em nenhum cluster",
  notLoggedInHint:
    "execute deposito login com o endereço do console, como http://127.0.0.1:9001, ou deposito dev para iniciar um cluster local",
  proxySizeHint: "aumente o limite do proxy: no nginx, client_max_body_size 0",
  clientAdded: (clientId) =>
    `O cliente ${clientId} foi adicionado. Envie esta linha ao dono como uma senha: o segredo é mostrado só desta vez.`,
  quotaNotSet: (clientId) =>
    `o cliente foi adicionado, mas talvez sem a cota: execute deposito client remove ${clientId} e adicione-o de novo`,
  needsOperator: "este comando exige o token de administração ou a chave root do cluster",
  needsOperatorHint: "defina DEPOSITO_ADMIN_TOKEN ou salve o token com deposito login --operator",
  noProfile: (name) => `o perfil ${name} não existe`,
  noProfileHint: (names) => (names.length === 0 ? "deposito login cria um" : `perfis disponíveis: ${names.join(", ")}`),
  cannotPrompt: (variable) => `${variable} não está definida, e não há terminal para solicitar o valor`,
  cannotPromptHint: (variable) => `defina ${variable} ou execute o comando em um terminal`,
  rotateAgainHint:
    "execute deposito profile rotate novamente: a última tentativa ficou sem resposta, e o segredo pode já ter sido alterado",

  hints: {
    unreachable: "verifique o endereço e se há um nó em execução nele; deposito profile show lista os endereços",
    unauthenticated:
      "execute deposito login novamente, com --user ou --client-id; um operador pode gerar uma nova senha ou um novo segredo",
    forbidden:
      "peça a um administrador se a chave não tiver permissão; comandos de operador exigem DEPOSITO_ADMIN_TOKEN ou, na maioria, a chave root ou um administrador",
    "file-not-found": "deposito ls lista seus arquivos",
    "invalid-name": "deposito ls lista os nomes existentes; deposito put --name salva o arquivo com outro nome",
    "no-such-route": "o nó é mais antigo que este programa, ou o servidor não é um nó do deposito",
    "unexpected-answer": "verifique se o endereço é o da API de um nó, e não o da porta S3 ou de outro servidor",
    "node-not-found": "deposito status mostra os nós",
    "precondition-failed": "deposito stat mostra o estado atual do arquivo",
    "file-too-large": "limits.maxFileBytes na configuração do cluster define o limite",
    "digest-mismatch": "os dados foram corrompidos ou alterados durante a transferência; tente novamente",
    "size-mismatch": "o arquivo mudou durante a leitura; tente novamente",
    "replicas-out-of-range": "deposito status mostra quantos nós há, e deposito rule ls mostra as regras",
    "too-many-requests": "aguarde um pouco ou envie menos requisições simultâneas",
    "no-quorum":
      "tente de novo em instantes; se persistir, deposito status com o token de administração mostra os nós parados ou atrasados",
    "file-lost": "envie o arquivo novamente com deposito put; deposito stat mostra os metadados dele",
    "not-enough-nodes":
      "deposito status mostra os nós e remotos parados; um depósito pode funcionar com menos réplicas",
    "not-enough-space": "reduza o número de réplicas, remova arquivos ou peça a um operador que adicione um nó",
    "internal-error": "isto é um bug; procure o id da requisição no log do nó",
  },

  init: {
    machines: "Endereços das máquinas, como 10.0.0.1 10.0.0.2 10.0.0.3",
    serviceManager: "Como os nós serão iniciados?",
    serviceManagers: {
      systemd: "systemd",
      compose: "Docker, com um arquivo compose",
      none: "de outra forma: gerar apenas a configuração",
    },
    noTerminal: "não há terminal para solicitar os dados",
    startHint: (known) => `adicione --start com um destes valores: ${known}`,
    invalidHost: (host) => `${host} precisa ser um nome de host ou um endereço IP, sem porta`,
    wildcardAddress: "use endereços pelos quais as máquinas possam ser acessadas, não um endereço curinga",
    duplicateHost: "cada máquina executa um nó; informe cada uma apenas uma vez",
    invalidHostCount:
      "informe um número ímpar de máquinas, no mínimo três, pois a maioria precisa estar ativa; deposito node add adiciona outras depois",
    filesExist: (paths) => `estes arquivos já existem: ${paths}`,
    filesExistHint: "escolha outra pasta com --out",
    written: (folder, files) => `Arquivos gravados em ${folder}: ${files}.`,
    ports: (clients, nodes) =>
      `Em cada máquina, libere as portas ${clients} para os clientes e a porta ${nodes} para as outras máquinas.`,
    copy: (where) => `Copie a pasta para cada máquina e execute nela estes comandos, ${where}:`,
    where: {
      systemd: (version) => `como root, com o deposito ${version} instalado`,
      compose: (version) =>
        `com a imagem que "docker build --tag deposito:${version} ." cria em um clone do repositório`,
      none: (version) => `com o deposito ${version} instalado, como o usuário proprietário de /var/lib/deposito`,
    },
    on: (host) => `em ${host}`,
    onceRunning:
      "Quando todos os nós estiverem em execução, registre o primeiro cliente. O comando solicita o DEPOSITO_ADMIN_TOKEN de secrets.env:",
    furtherClients: 'Só operadores podem registrar clientes ("registration": "admin" em cluster.json).',
  },

  buckets: portugueseBuckets,
  users: portugueseUsers,
  groups: portugueseGroups,
  policies: portuguesePolicies,
  optOutConfirmed: "A pasta fica fora do backup, que mantém os arquivos bloqueados que já tem.",
  encryptionKeys: portugueseEncryptionKeys,
  joining: portugueseJoining,
  nodePrune: {
    blobs: (count, size) => `${count === 1 ? "1 blob" : `${count.toLocaleString("pt")} blobs`} (${size})`,
    nothing: "nada foi posto de lado",
    rulesResume: "As regras das pastas voltam a valer, a menos que outro nó restaurado ainda as suspenda.",
    wouldDelete: (blobs) => `apagaria ${blobs}`,
    deleting: (blobs) => `apagando ${blobs} em segundo plano`,
    risk: "Podem ser as únicas cópias de arquivos gravados depois do backup restaurado, mesmo de arquivos bloqueados.",
  },
  lending: portugueseLending,
  local: portugueseLocal,
  remotes: portugueseRemotes,
  mirrors: portugueseMirrors,
  trace: portugueseTrace,
  notifications: portugueseNotifications,
  webhooks: portugueseWebhooks,
  menu: {
    role: "Executar como",
    server: "servidor",
    serverDescription: "armazenar arquivos nesta máquina",
    client: "cliente",
    clientDescription: "depositar e recuperar arquivos",
    quit: "sair",
    port: "Porta",
    portTaken: (port) => `A porta ${port}, ${port + 100} ou ${port + 200} está em uso; escolha outra`,
    integerRange: (from, to) => `Digite um número inteiro de ${from} a ${to}`,
    starting: "Iniciando …",
    serving: (url) => `O servidor está disponível em ${url}. Pressione Ctrl-C para encerrá-lo.`,
    dataLocation: (folder, secrets) =>
      `Os arquivos e o log estão em ${folder}. Os segredos estão em ${secrets}, que só você pode ler.`,
    localOnly: (config) => `Só esta máquina pode acessá-lo. Para permitir outras, altere api.host em ${config}.`,
    stopping: "Encerrando …",
    serverExited: (log) => `O servidor encerrou inesperadamente; veja ${log}`,
    host: "Host",
    clientId: "Usuário ou identificador do cliente, para reconectar (vazio: novo cliente)",
    clientIdWithDefault: "Usuário ou identificador do cliente, para reconectar (-: novo cliente)",
    invalidClientId: "Digite um identificador como 1b4e28ba-2fa1-4d11-883f-0016d3cca427",
    needsOperator: "Só um operador pode registrar um cliente aqui. As credenciais são usadas uma vez e não são salvas.",
    operator: "Usuário root ou administrador (vazio: usar o token de administração)",
    notOperator: "nenhum cliente foi registrado: as credenciais estão erradas ou não são de um operador",
    notOperatorHint: "use o usuário root e a senha que o primeiro servidor do cluster mostrou ao ser criado",
    newClient: (clientId) => `Você é o cliente ${clientId}. Use este identificador para se reconectar.`,
    knownClient: (clientId) => `Bem-vindo de volta, cliente ${clientId}.`,
    action: "O que deseja fazer?",
    deposit: "depositar um arquivo",
    retrieve: "recuperar um arquivo",
    change: "alterar a quantidade de réplicas",
    list: "listar arquivos",
    path: "Caminho do arquivo (vazio: voltar)",
    noFile: "Arquivo não encontrado",
    name: "Nome do arquivo",
    nameOrBack: "Nome do arquivo (vazio: voltar)",
    whichFile: "Qual arquivo?",
    unlistedFile: "(digitar um nome: nem todos os arquivos estão na lista)",
    back: "(voltar)",
    saveTo: "Caminho ou pasta onde salvar",
    replicas: "Quantidade de réplicas",
    invalidReplicas: "Digite um número inteiro, 1 ou mais",
    tooFewServers: (max, invite, join) =>
      `Cada réplica precisa de um servidor próprio, então o máximo por ora é ${max}.\n` +
      `Para adicionar um, escolha "${invite}" no menu de um servidor,\nou execute deposito invite. Depois inicie um servidor em outro menu e escolha\n"${join}".`,
    sizeAndHash: (size, sha256) => `Tamanho ${size}, hash ${sha256}`,
    overwrite: (path) => `${path} já existe. Substituir?`,
    nothing: "Você ainda não depositou nenhum arquivo.",
    bye: "Até logo.",
  },
};
