/** Portuguese UI strings for creating folders, the folder picker and batched uploads. Translates `actions-en.ts`. */

import { count } from "../format.ts";
import type { ActionsText } from "./actions-en.ts";

const folders = (number: number) => (number === 1 ? "1 pasta" : `${count(number)} pastas`);

export const actionsPt: ActionsText = {
  newFolder: {
    title: "Nova pasta",
    detail: (parent) => `A pasta será criada em ${parent}.`,
    name: "Nome da pasta",
    create: "Criar",
    exists: "Já existe uma pasta com este nome. Escolha outro nome.",
  },
  showInFolder: "Mostrar na pasta",
  locks: {
    until: (time) => `Bloqueado até ${time}`,
    held: "Bloqueado por retenção legal",
    refused: "Não alterados, porque estão bloqueados:",
  },
  bucketsStay: {
    remove:
      "Estes buckets ficam, porque têm versões S3, arquivos novos ou regras de que os arquivos na lixeira precisam, ou porque você não pode excluí-los:",
    move: "Estes buckets estão vazios, mas ficam com suas configurações S3. Exclua-os se nenhum programa precisar deles:",
  },
  buckets: {
    create: "Novo bucket",
    detail: "Um bucket guarda arquivos e pastas. Os programas S3 também podem usá-lo.",
    name: "Nome do bucket",
    unlisted: "Fora do S3",
    nameRule:
      "Os programas S3 só listam um bucket se o nome tiver de 3 a 63 letras minúsculas sem acento, dígitos, pontos ou hifens, com uma letra ou um dígito em cada ponta.",
    use: (name) => `Usar ${name}`,
    renameDetail: "Os arquivos mantêm as versões anteriores. O que está na lixeira fica lá com o nome antigo.",
    merge: "Juntar à pasta existente, sem substituir os arquivos dela",
    keep: (period) => `Manter arquivos excluídos e substituídos por ${period}`,
    noTrash: "Não haverá lixeira, porque você não pode alterar regras.",
    uploadTitle: (number) => (number === 1 ? "Enviar uma pasta nova" : `Enviar ${count(number)} pastas novas`),
    uploadDetail: "Este envio cria no primeiro nível:",
    turnOn: (where, period) =>
      `Antes, ativar a lixeira para ${where}, que mantém arquivos excluídos e substituídos por ${period}`,
    everywhere: "todos os arquivos e todos os buckets",
    willBeKept: "Você poderá restaurar estes itens:",
    replaceTitle: (files) => (files === 1 ? "Substituir 1 arquivo?" : `Substituir ${count(files)} arquivos?`),
    replaceDetail:
      "Não há lixeira para estes arquivos, por isso o conteúdo atual será perdido. Esta ação não pode ser desfeita.",
    nothingLost: "Nenhum arquivo será perdido.",
    deleted:
      "Um bucket é excluído com suas configurações e seus links. Restaurar os arquivos traz de volta a lixeira, as proteções, o número de réplicas e a cota, mas não os links, o acesso público, a expiração nem o remoto.",
    staysForRules:
      "Um bucket com regras próprias permanece, com suas configurações, se os arquivos forem para a lixeira.",
  },
  invalidName: "Um nome não pode ser “.” ou “..”, nem conter “/”.",
  moveWarnings: {
    becomesPublic: "O destino é público, por isso qualquer pessoa poderá ler estes arquivos.",
    mayBecomePublic: "Parte do destino é pública, por isso estes arquivos podem ficar visíveis para qualquer pessoa.",
    becomesListed: "Qualquer pessoa pode listar o destino e verá os nomes destes arquivos.",
    stopsBeingPublic: "Estes arquivos deixarão de ser públicos, e seus links públicos não funcionarão mais.",
    mayStopBeingPublic:
      "Alguns destes arquivos podem deixar de ser públicos, e seus links públicos não funcionarão mais.",
  },
  rulesStay: {
    "restricted-key": "As regras da pasta ficam com o nome antigo, porque esta chave não pode alterar regras.",
    "destination-has-files": "As regras da pasta ficam com o nome antigo, porque o destino já tem arquivos.",
    "destination-has-rules": "As regras da pasta ficam com o nome antigo, porque o destino tem regras próprias.",
    "source-has-files":
      "O nome antigo também mantém as regras da pasta, porque ainda há arquivos ou envios inacabados ali.",
    "source-has-versions": "O nome antigo também mantém as regras da pasta, para que as versões S3 ali ainda expirem.",
    "too-many-rules":
      "As regras da pasta ficam com o nome antigo, porque uma cópia delas excederia o limite de regras.",
    "s3-settings":
      "O versionamento, os bloqueios, as políticas, a criptografia padrão e as configurações de ciclo de vida do S3 pertencem ao bucket e ficam com o nome antigo.",
  },
  picker: {
    title: "Escolher pasta",
    path: "Caminho do destino",
    subfolders: (folder) => `Pastas em ${folder}`,
    filter: "Filtrar pastas",
    none: "Não há pastas aqui.",
    truncated: (shown) => `Mostrando as primeiras ${count(shown)}. Use o filtro para encontrar as outras.`,
    copyHere: "Copiar para cá",
    numbered: (name) => `Uma cópia ao lado do original recebe um número: ${name}`,
    moveHere: "Mover para cá",
    detail: "Abra a pasta de destino. Arquivos existentes com o mesmo nome não serão substituídos.",
  },
  onlyFolders: {
    selected: (number) => `${folders(number)} ${number === 1 ? "selecionada" : "selecionadas"}`,
    deleteTitle: (number) => `Excluir ${folders(number)}?`,
    copyTitle: (number) => `Copiar ${folders(number)}`,
    moveTitle: (number) => `Mover ${folders(number)}`,
  },
  emptyFolders: (number) => (number === 1 ? "1 pasta vazia" : `${count(number)} pastas vazias`),
  batched: "enviando",
  unreadable: "Não é possível ler o arquivo. Ele pode ter sido alterado ou excluído após a escolha. Escolha-o de novo.",
};
