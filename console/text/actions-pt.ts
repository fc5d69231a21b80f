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
  bucketsStay:
    "Estas pastas estão vazias, mas ficam porque têm configurações ou são buckets S3. Redefina as configurações ou remova-as com uma ferramenta S3, como aws s3 rb:",
  invalidName: "Um nome não pode ser “.” ou “..”, nem conter “/”.",
  moveWarnings: {
    becomesPublic: "O destino é público, por isso qualquer pessoa poderá ler estes arquivos.",
    mayBecomePublic: "Parte do destino é pública, por isso estes arquivos podem ficar visíveis para qualquer pessoa.",
    becomesListed: "Qualquer pessoa pode listar o destino e verá os nomes destes arquivos.",
    stopsBeingPublic: "Estes arquivos deixarão de ser públicos, e seus links públicos não funcionarão mais.",
    mayStopBeingPublic:
      "Alguns destes arquivos podem deixar de ser públicos, e seus links públicos não funcionarão mais.",
    publicationStays:
      "Uma publicação não acompanha a pasta. Ela fica com o nome antigo e vale para os arquivos guardados ali depois. A página Regras a lista.",
  },
  rulesStay: {
    "restricted-key": "As regras da pasta ficam com o nome antigo, porque esta chave não pode alterar regras.",
    "destination-has-files": "As regras da pasta ficam com o nome antigo, porque o destino já tem arquivos.",
    "destination-has-rules": "As regras da pasta ficam com o nome antigo, porque o destino tem regras próprias.",
    "old-node": "As regras da pasta ficam com o nome antigo, porque este nó é antigo demais para movê-las.",
    "source-has-files":
      "O nome antigo também mantém as regras da pasta, porque ainda há arquivos ou envios inacabados ali.",
    "old-level":
      "O nome antigo também mantém as regras da pasta. Até a atualização do cluster terminar, removê-las poderia apagar versões anteriores.",
    "source-has-versions": "O nome antigo também mantém as regras da pasta, para que as versões S3 ali ainda expirem.",
    "too-many-rules":
      "As regras da pasta ficam com o nome antigo, porque uma cópia delas excederia o limite de regras.",
    "s3-settings":
      "O versionamento, os bloqueios e as configurações de ciclo de vida do S3 pertencem ao bucket e ficam com o nome antigo.",
  },
  picker: {
    title: "Escolher pasta",
    browse: "Procurar",
    choose: "Escolher",
    path: "Caminho do destino",
    subfolders: (folder) => `Pastas em ${folder}`,
    filter: "Filtrar pastas",
    none: "Não há pastas aqui.",
    truncated: (shown) => `Mostrando as primeiras ${count(shown)}. Use o filtro para encontrar as outras.`,
    moveHere: "Mover para cá",
    detail: "Abra a pasta de destino. Arquivos existentes com o mesmo nome não serão substituídos.",
  },
  onlyFolders: {
    selected: (number) => `${folders(number)} ${number === 1 ? "selecionada" : "selecionadas"}`,
    deleteTitle: (number) => `Excluir ${folders(number)}?`,
    moveTitle: (number) => `Mover ${folders(number)}`,
  },
  emptyFolders: (number) => (number === 1 ? "1 pasta vazia" : `${count(number)} pastas vazias`),
  batched: "enviando",
  unreadable: "Não é possível ler o arquivo. Ele pode ter sido alterado ou excluído após a escolha. Escolha-o de novo.",
};
