/** The Brazilian Portuguese UI strings of the section on encryption. Translates `encryption-en.ts`. */

import { encryptionKeyTexts } from "../../../client/display/encryption-keys.ts";
import { plainFilesTexts } from "../../../client/display/plain-files.ts";
import type { encryptionEn } from "./encryption-en.ts";

export const encryptionPt: typeof encryptionEn = {
  title: "Criptografia",
  keys: encryptionKeyTexts.pt,
  plain: plainFilesTexts.pt,
  table: "Chaves de criptografia",
  columns: { node: "Nó", state: "Estado", key: "Chave", otherKey: "Outra chave" },
  erasure: "Dados antigos",
  existing: "Arquivos existentes",
  existingHelp:
    "Ativar a criptografia nas configurações de um bucket ou pasta afeta só os novos arquivos. Esta tarefa criptografa os anteriores.",
  counting: "Contando os arquivos…",
  start: "Criptografar os arquivos",
  startDetail: "Eles são criptografados em segundo plano e mantêm ids, datas, ETags e bloqueios.",
  running: "A tarefa está em andamento. Ela continua se você fechar esta página.",
  progress: "Progresso desde que você abriu esta seção",
  stop: "Parar de criptografar",
};
