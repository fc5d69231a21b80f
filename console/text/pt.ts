/** The console's Brazilian Portuguese UI strings. Translates `en.ts`. */

import { stateLabels } from "../../client/display/state-labels.ts";
import { count } from "../format.ts";
import { accessPt } from "./access-pt.ts";
import { actionsPt } from "./actions-pt.ts";
import { checkBackupPt } from "./backup/check-pt.ts";
import { protectionPt, removeBackupPt } from "./backup/history-pt.ts";
import { mirrorsPt } from "./backup/mirrors-pt.ts";
import { setUpBackupPt } from "./backup/set-up-pt.ts";
import { bucketsPt } from "./buckets/buckets-pt.ts";
import { activityPt } from "./cluster/activity-pt.ts";
import { clusterPt } from "./cluster/cluster-pt.ts";
import { connectPt } from "./connect/connect-pt.ts";
import type { Text } from "./en.ts";
import { filesPt } from "./files-pt.ts";
import { gridPt } from "./grid-pt.ts";
import { historyPt } from "./history-pt.ts";
import { guestPt } from "./links/guest-pt.ts";
import { folderLinksPt } from "./links/share-pt.ts";
import { zipPt } from "./links/zip-pt.ts";
import { problemsPt } from "./problems/problems-pt.ts";
import { rulesPt } from "./rules-pt.ts";
import { shellPt } from "./shell-pt.ts";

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
  lists: {
    search: (list) => `Buscar ${list.toLowerCase()}`,
    pages: (list) => `Páginas de ${list.toLowerCase()}`,
    page: (number) => `Página ${number}`,
    previous: "Anterior",
    next: "Próxima",
    chosen: (amount) => `Escolhidos ao todo: ${count(amount)}`,
    more: "e outros",
  },
  requestId: "ID da requisição",
  helpLink: "Saiba mais",

  ...shellPt,
  access: accessPt,
  connect: connectPt,
  folderLinks: folderLinksPt,
  activity: activityPt,
  setUpBackup: setUpBackupPt,
  checkBackup: checkBackupPt,
  mirrors: mirrorsPt,
  protection: protectionPt,
  removeBackup: removeBackupPt,
  rules: rulesPt,
  bucketsPage: bucketsPt,
  actions: actionsPt,
  connection: {
    connecting: "Conectando",
    connected: "Conectado",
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
    user: "Usuário",
    password: "Senha",
    userHelp: "O usuário root ou o seu nome. Um ID de cliente ou de chave também serve, com o segredo como senha.",
    withToken: "Usar o token de administrador",
    clientId: "ID do cliente",
    secret: "Segredo",
    adminToken: "Token de administrador",
    submit: "Entrar",
    operatorHelp: "Para operadores de um cluster cuja configuração tem um adminToken. Ele não dá acesso a arquivos.",
    register: "Criar cliente",
    registerHelp: "Ainda não tem uma conta?",
    registered: "Cliente criado",
    registeredHelp:
      "Salve o segredo em um local seguro. Ele não será exibido novamente, e sem ele você não acessa seus arquivos.",
    secretSaved: "Já salvei, continuar",
    label: "Nome",
    labelHelp: "Opcional. Ajuda a identificar este cliente.",
    wrongPassword: "Usuário ou senha incorretos.",
    wrongToken: "Token de administrador incorreto.",
    closedRegistration:
      "O cadastro está fechado neste cluster. Peça ao administrador que adicione você como usuário ou cliente.",
    storage:
      "Sua sessão vale em todas as abas deste navegador, por 12 horas ou até você sair. Sua senha não é armazenada.",
  },
  session: {
    anonymous: "Cliente",
    operator: "Operador",
    signOut: "Sair",
    signOutScope: "Sair encerra todas as suas sessões e as suas chaves temporárias do S3.",
    signOutTitle: "Sair com uploads em andamento?",
    signOutDetail: "Os uploads não concluídos serão cancelados.",
    signOutUnconfirmed:
      "Você saiu neste navegador, mas nenhum nó confirmou. Suas sessões em outros lugares podem durar até 12 horas. Para encerrá-las, entre e saia novamente mais tarde.",
    changePassword: "Alterar senha",
    changePasswordDetail:
      "Sua sessão continua aqui, e as demais são encerradas. Seus links para arquivos avulsos deixam de funcionar. Seus links para pastas continuam funcionando.",
    currentPassword: "Senha atual",
    repeatPassword: "Repita a nova senha",
    wrongCurrentPassword: "A senha atual está errada.",
    passwordsDiffer: "As duas senhas são diferentes.",
    passwordChanged: "Senha alterada",
    passwordChangedDetail: "Informe a nova senha nos programas S3 que usavam a antiga.",
    addClient: "Entrar também como cliente",
    addOperator: "Entrar também como operador",
    expired: "Sua sessão foi encerrada porque expirou ou porque as credenciais não são mais válidas.",
  },

  ...clusterPt,
  ...filesPt,
  ...historyPt,
  ...gridPt,
  guest: guestPt,
  zip: zipPt,
  problems: problemsPt,
};
