/** The console's Brazilian Portuguese UI strings. Translates `en.ts`. */

import { stateLabels } from "../../client/display/state-labels.ts";
import { bytes, count } from "../format.ts";
import { accessPt } from "./access-pt.ts";
import { actionsPt } from "./actions-pt.ts";
import { clusterPt } from "./cluster-pt.ts";
import type { Text } from "./en.ts";
import { filesPt } from "./files-pt.ts";
import { gridPt } from "./grid-pt.ts";
import { historyPt } from "./history-pt.ts";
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
  requestId: "ID da requisição",
  helpLink: "Saiba mais",

  ...shellPt,
  access: accessPt,
  rules: rulesPt,
  actions: actionsPt,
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
    storage:
      "Sua sessão vale em todas as abas deste navegador, por 12 horas ou até você sair. Seu segredo não é armazenado.",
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
    expired: "Sua sessão foi encerrada porque expirou ou porque as credenciais não são mais válidas.",
  },

  ...clusterPt,
  ...filesPt,
  ...historyPt,
  ...gridPt,
  problems: {
    unreachable: "Este nó não está respondendo.",
    digest: "Os dados foram corrompidos na transferência. Tente novamente.",
    overQuota: "Isto excederia sua cota. Exclua arquivos ou versões anteriores, ou peça a um operador que a aumente.",
    proxySize:
      "Um proxy na frente do servidor recusou um envio deste tamanho. Peça ao operador para aumentar o limite (no nginx, client_max_body_size).",
    uploadCutOff:
      "O envio foi interrompido, embora o servidor responda. Um proxy pode estar limitando o tamanho dos envios (no nginx, client_max_body_size).",
    unexpected: "Algo deu errado.",
  },
};
