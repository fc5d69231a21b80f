/** Brazilian Portuguese UI strings for keys, clients and the "what if" panel. Translates `access-en.ts`. */

import { bytes, count, percent } from "../format.ts";
import type { AccessText } from "./access-en.ts";
import { administratorsPt } from "./administrators-pt.ts";
import { groupsPt } from "./groups-pt.ts";
import { policiesPt } from "./policies-pt.ts";
import { publishingPt } from "./publish-pt.ts";
import { usersPt } from "./users-pt.ts";

export const accessPt: AccessText = {
  publishing: publishingPt,
  administrators: administratorsPt,
  users: usersPt,
  groups: groupsPt,
  policies: policiesPt,
  consoleAddress: "Console",
  whatIf: {
    title: "E se alguns nós ficarem fora do ar?",
    choose: "Selecione nós para ver quais arquivos ficariam inacessíveis.",
    hostedRemote: (name) => `O remoto ${name} está no mesmo disco ou na mesma máquina, e também ficaria inacessível.`,
    noMajority: "O cluster perderia a maioria. Uploads e downloads falhariam até que votantes suficientes voltassem.",
    noKey: "Os uploads e downloads falhariam. Nenhum nó restante tem a chave de criptografia.",
    noVoterWithKey: "Os eventos e os remotos parariam. Nenhum votante restante tem a chave de criptografia.",
    noWrites: "Os uploads falhariam. Restariam poucos nós ativos com espaço livre para o número padrão de réplicas.",
    unreachable: (files) =>
      `${files === 1 ? "1 arquivo ficaria inacessível" : `${count(files)} arquivos ficariam inacessíveis`}. Se nenhum destes nós voltasse, haveria perda de dados.`,
    atRisk: (files) =>
      `${files === 1 ? "1 arquivo ficaria" : `${count(files)} arquivos ficariam`} com apenas uma réplica.`,
    noImpact: "Todos os arquivos continuariam disponíveis, e nenhum ficaria em risco.",
    folder: "Pasta",
    unreachableColumn: "Inacessíveis",
    atRiskColumn: "Em risco",
  },

  title: "Chaves",
  help: "Dê a cada programa a sua própria chave, só com os direitos de que ele precisa.",
  connection: { endpoint: "Endpoint", region: "Região", pathStyle: "Path style", on: "ativado" },
  limited: "Você entrou com esta chave, que não pode criar outras chaves.",
  none: "Ainda não há chaves.",
  name: "Chave",
  ofUser: (user) => `Chave de ${user}`,
  ofKey: (key) => `Pertence à chave ${key}`,
  ownHelp:
    "Crie uma chave para cada programa seu, para que nenhum precise da sua senha. Uma chave nunca tem mais direitos do que você.",
  rootUser: "Usuário root",
  adminChoice: "Administrador: também gerencia usuários, senhas e chaves, define regras e publica",
  rights: {
    read: "somente leitura",
    add: "ler e adicionar arquivos",
    replace: "ler, adicionar e substituir, sem excluir",
    write: "ler, gravar e excluir",
    full: "tudo, inclusive regras e publicação",
    none: "sem acesso",
  },
  folder: "Pasta",
  allFiles: "todos os arquivos",
  expires: "Expira",
  never: "nunca",
  lastUsed: "Último uso",
  unused: "nunca",
  usedRecently: "agora mesmo",

  create: "Criar chave",
  writesAll:
    "Esta chave pode ler, substituir e excluir os arquivos de todos os buckets. Para limitá-la, indique uma pasta acima.",
  createDetail: "O segredo é exibido apenas uma vez, na próxima etapa.",
  label: "Nome",
  expiryOptions: { "": "Nunca", 1: "Em 1 dia", 7: "Em 7 dias", 30: "Em 30 dias", 365: "Em 1 ano" },
  created: "Chave criada",
  createdHelp: "Salve o segredo agora. Ele não será exibido novamente.",
  keyId: "ID da chave de acesso",
  generatedId: "Deixe vazio para gerar um",
  secret: "Segredo",
  secretSaved: "Já salvei",
  programs: {
    title: "Configurar um programa S3",
    commandsFor: (program) => `Comandos para ${program}`,
    help: "Cole estas linhas em um shell como bash ou zsh. Elas salvam a chave e depois listam seus arquivos.",
    noS3: "Este nó não oferece S3, então não há configurações para aws, rclone ou mc.",
  },

  remove: "Remover",
  removeKey: (name) => `Remover a chave ${name}?`,
  removeKeyDetail:
    "A chave deixa de funcionar imediatamente. As requisições em andamento são interrompidas, e os links compartilhados com ela deixam de funcionar.",

  clients: "Clientes",
  clientsHelp:
    "Um usuário compartilha as suas pastas. Um cliente é para quem precisa de nomes de arquivo e cota próprios: um não vê os arquivos do outro.",
  addClient: "Adicionar cliente",
  clientAdded: "Repasse estes dados agora: o segredo não será exibido novamente. Eles servem como usuário e senha.",
  client: "Cliente",
  files: "Arquivos",
  size: "Tamanho",
  state: "Status",
  states: { active: "ativo", disabled: "desativado" },
  disable: "Desativar",
  enable: "Ativar",
  removeClient: (name) => `Remover o cliente ${name}?`,
  removeClientDetail: (files, size) =>
    `Isso exclui permanentemente o cliente, suas chaves e ${files === 1 ? "1 arquivo" : `${count(files)} arquivos`} (${bytes(size)}). A lixeira e as versões do S3 também são excluídas.`,
  clientHasGrown:
    "Nada foi removido, porque o cliente armazenou mais desde que esta janela foi aberta. Confira os novos números acima. Se continuarem a crescer, desative o cliente primeiro.",
  removing: (left) => `Arquivos restantes: ${count(left)}`,

  quota: {
    title: "Cota",
    none: "nenhuma",
    used: (quota, fraction) => `${bytes(quota)}, ${percent(fraction)} em uso`,
    edit: (name) => `Cota de ${name}`,
    detail: (used) =>
      `Este cliente usa ${bytes(used)}. Cada arquivo e versão S3 conta uma vez, qualquer que seja o número de réplicas.`,
    unit: "Unidade",
    save: "Salvar",
    invalid: "Informe um número maior que 0, como 500 ou 1,5. Deixe em branco para não ter cota.",
    unlimited: "Sem cota, o cliente pode usar todo o espaço livre.",
    remaining: (size) => `O cliente pode adicionar ${bytes(size)}.`,
    exceeded: (size) =>
      `O cliente excede esta cota em ${bytes(size)}. Seus arquivos são mantidos, mas ele só poderá adicionar outros depois de liberar espaço.`,
  },

  invite: {
    title: "Convidar máquina",
    detail: "Você recebe uma linha para executar na nova máquina. Ela então entra neste cluster e armazena réplicas.",
    expiryOptions: { 3600: "Em 1 hora", 86400: "Em 1 dia", 604800: "Em 7 dias" },
    create: "Criar convite",
    created: "Convite criado",
    paste: (until) =>
      `Execute esta linha na nova máquina, com um diretório vazio no lugar de /data. Ela vale uma vez, até ${until}.`,
    command: "Comando para a nova máquina",
    keepSecret: "Quem a executar primeiro ganha controle total do cluster; envie-a como uma senha.",
    needsTls: "O cluster usa HTTPS. Coloque public.crt e private.key da nova máquina no diretório de --certs-dir.",
    mustReach: (addresses) =>
      `A nova máquina precisa alcançar ${addresses} e ser alcançável em sua própria porta de nós.`,
    localOnly: (addresses) =>
      `O cluster escuta apenas em ${addresses}, então nenhuma outra máquina pode entrar. Para mudar isso, reinicie os servidores em um endereço da sua rede.`,
  },
};
