/** Brazilian Portuguese UI strings for access keys, clients and the "what if" panel. Translates `access-en.ts`. */

import { bytes, count } from "../format.ts";
import type { AccessText } from "./access-en.ts";
import { publishingPt } from "./publish-pt.ts";

export const accessPt: AccessText = {
  publishing: publishingPt,
  whatIf: {
    title: "E se alguns nós ficarem fora do ar?",
    choose: "Selecione nós para ver quais arquivos ficariam inacessíveis.",
    noMajority: "O cluster perderia a maioria. Uploads e downloads falhariam até que votantes suficientes voltassem.",
    unreachable: (files) =>
      `${files === 1 ? "1 arquivo ficaria inacessível" : `${count(files)} arquivos ficariam inacessíveis`}. Se nenhum destes nós voltasse, haveria perda de dados.`,
    atRisk: (files) =>
      `${files === 1 ? "1 arquivo ficaria" : `${count(files)} arquivos ficariam`} com apenas uma réplica.`,
    noImpact: "Todos os arquivos continuariam disponíveis, e nenhum ficaria em risco.",
    folder: "Pasta",
    unreachableColumn: "Inacessíveis",
    atRiskColumn: "Em risco",
  },

  title: "Chaves de acesso",
  help: "Use uma chave de acesso no lugar do ID e do segredo do cliente em qualquer aplicativo, inclusive ferramentas S3. As chaves podem ter permissões limitadas. Crie uma para cada dispositivo.",
  limited: "Você entrou com esta chave, que não pode criar outras chaves.",
  none: "Ainda não há chaves de acesso.",
  name: "Chave",
  can: "Permissões",
  rights: {
    read: "somente leitura",
    add: "ler e adicionar arquivos",
    write: "ler, gravar e excluir",
  },
  folder: "Pasta",
  allFiles: "todos os arquivos",
  expires: "Expira",
  never: "nunca",
  lastUsed: "Último uso",
  unused: "nunca",

  create: "Criar chave",
  createDetail: "O segredo é exibido apenas uma vez, na próxima etapa.",
  label: "Nome",
  folderHelp: "Por exemplo, fotos/. Deixe em branco para permitir todos os arquivos.",
  expiryOptions: { "": "Nunca", 1: "Em 1 dia", 7: "Em 7 dias", 30: "Em 30 dias", 365: "Em 1 ano" },
  created: "Chave criada",
  createdHelp: "Salve o segredo agora. Ele não será exibido novamente.",
  keyId: "ID da chave de acesso",
  secret: "Segredo",
  secretSaved: "Já salvei",

  remove: "Remover",
  removeKey: (name) => `Remover a chave ${name}?`,
  removeKeyDetail:
    "A chave deixa de funcionar imediatamente. As requisições em andamento são interrompidas, e os links compartilhados com ela deixam de funcionar.",

  clients: "Clientes",
  client: "Cliente",
  files: "Arquivos",
  size: "Tamanho",
  state: "Status",
  states: { active: "ativo", disabled: "desativado" },
  disable: "Desativar",
  enable: "Ativar",
  removeClient: (name) => `Remover o cliente ${name}?`,
  removeClientDetail: (files, size) =>
    `Isso exclui permanentemente o cliente, suas chaves e ${files === 1 ? "1 arquivo" : `${count(files)} arquivos`} (${bytes(size)}).`,
  removing: (left) => `Arquivos restantes: ${count(left)}`,
};
