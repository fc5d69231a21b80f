/** The texts of the key commands of `deposito encryption`, in both languages. */

import { encryptionKeyTexts } from "../../client/display/encryption-keys.ts";

export const englishEncryptionKeys = {
  ...encryptionKeyTexts.en,
  rotated: (before: string, after: string) => `The key was rotated. Before: ${before}. Now: ${after}.`,
  notRotated: (keys: string) => `Nothing was rotated: the cluster needs ${keys}, as it did before. Keep all your keys.`,
  whyNotRotated:
    "Unless an earlier run finished the rotation, the nodes were not started with the new key. " +
    "docker compose restart keeps the old variables: use docker compose up -d.",
  unneeded: (keys: string) => `The nodes no longer need ${keys}. Remove that key from DEPOSITO_OTHER_ENCRYPTION_KEY.`,
  neededByBackups: (keys: string) =>
    `Keep ${keys} for the backups named above. Store a copy before you take that key out of DEPOSITO_OTHER_ENCRYPTION_KEY.`,
  keepForBackups: "Keep a copy of each previous key as long as you keep earlier backups.",
  secretsLost:
    "The stored secrets need the lost key. S3 refuses the root key until a restart. Once a node has refused another access key, " +
    "use that key with the same node's HTTP API, as deposito ls does. Give each webhook its token again with deposito webhook add.",
  remoteClosed: (name: string) =>
    `The remote ${name} needs the lost key: it cannot be read, and takes no files and no backups. To resume them, ` +
    "run deposito remote add with a new name and an empty bucket or prefix, and then deposito rule set FOLDER --remote NAME. " +
    `deposito remote remove ${name} --dry-run lists its rules, and counts the files that only it holds.`,
  startedOver: "New files can be encrypted again. Nothing was deleted.",
  statusHint: "deposito encryption status shows which key each node has",
  erasureHead: "OLD DATA",
  head: ["NODE", "KEY", "OTHER KEY", "STATE"],
};

export const portugueseEncryptionKeys: typeof englishEncryptionKeys = {
  ...encryptionKeyTexts.pt,
  statusHint: "deposito encryption status mostra qual chave cada nó tem",
  rotated: (before, after) => `A chave foi trocada. Antes: ${before}. Agora: ${after}.`,
  notRotated: (keys) => `Nada foi trocado: o cluster exige ${keys}, como antes. Guarde todas as suas chaves.`,
  whyNotRotated:
    "A menos que uma execução anterior tenha concluído a rotação, os nós não foram iniciados com a nova chave. " +
    "docker compose restart mantém as variáveis antigas: use docker compose up -d.",
  unneeded: (keys) => `Os nós não precisam mais de ${keys}. Remova essa chave de DEPOSITO_OTHER_ENCRYPTION_KEY.`,
  neededByBackups: (keys) =>
    `Guarde ${keys} para os backups citados acima. Faça uma cópia antes de tirar essa chave de DEPOSITO_OTHER_ENCRYPTION_KEY.`,
  keepForBackups: "Guarde uma cópia de cada chave anterior enquanto guardar backups anteriores.",
  secretsLost:
    "Os segredos armazenados exigem a chave perdida. O S3 recusa a chave raiz até um reinício. Depois que um nó recusar outra chave de acesso, " +
    "use-a na API HTTP do mesmo nó, como faz deposito ls. Informe de novo o token de cada webhook com deposito webhook add.",
  remoteClosed: (name) =>
    `O remoto ${name} exige a chave perdida: não pode ser lido e não recebe arquivos nem backups. Para retomá-los, ` +
    "execute deposito remote add com um novo nome e um bucket ou prefixo vazio, e depois deposito rule set PASTA --remote NOME. " +
    `deposito remote remove ${name} --dry-run lista as regras dele e conta os arquivos que só ele guarda.`,
  startedOver: "Novos arquivos podem ser criptografados de novo. Nada foi excluído.",
  erasureHead: "DADOS ANTIGOS",
  head: ["NÓ", "CHAVE", "OUTRA CHAVE", "ESTADO"],
};
