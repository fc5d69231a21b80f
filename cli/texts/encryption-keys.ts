/** The texts of the key commands of `deposito encryption`, in both languages. */

export const englishEncryptionKeys = {
  notSetUp: "The cluster has no encryption key. Give every server the line that deposito encryption generate prints.",
  current: (keys: string) => `Encrypted files need the key ${keys}.`,
  lost: (keys: string) => `Earlier files need ${keys}. To read them again, put it in DEPOSITO_OTHER_ENCRYPTION_KEY.`,
  rotating: "A rotation is under way. When all nodes have the new key, finish it: deposito encryption rotate",
  rotated: (before: string, after: string) => `The key was rotated. Before: ${before}. Now: ${after}.`,
  notRotated: (keys: string) => `Nothing was rotated: the cluster needs ${keys}, as it did before. Keep all your keys.`,
  whyNotRotated:
    "Unless an earlier run finished the rotation, the nodes were not started with the new key. " +
    "docker compose restart keeps the old variables: use docker compose up -d.",
  unneeded: (keys: string) => `The nodes no longer need ${keys}. Remove that key from DEPOSITO_OTHER_ENCRYPTION_KEY.`,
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
  erasure: { none: "-", waiting: "not erased", pending: "not erased", done: "erased" },
  erasing:
    "Some disks may still hold plain bytes, or open with a previous key. Erasing needs every node up: see deposito status --jobs",
  notCovered:
    '"erased" does not cover files that are still plain, blobs that a restore has set aside, backups, remotes, nodes that are not listed, or the digests in stored responses and waiting events.',
  or: " or ",
  head: ["NODE", "KEY", "OTHER KEY", "STATE"],
  states: { ok: "ok", down: "down", none: "no key", wrong: "wrong key", waiting: "waiting" },
};

export const portugueseEncryptionKeys: typeof englishEncryptionKeys = {
  notSetUp:
    "O cluster não tem chave de criptografia. Dê a cada servidor a linha que deposito encryption generate imprime.",
  current: (keys) => `Os arquivos criptografados exigem a chave ${keys}.`,
  lost: (keys) => `Arquivos anteriores exigem ${keys}. Para lê-los de novo, defina-a em DEPOSITO_OTHER_ENCRYPTION_KEY.`,
  statusHint: "deposito encryption status mostra qual chave cada nó tem",
  rotating:
    "Há uma rotação em andamento. Quando todos os nós tiverem a nova chave, conclua-a: deposito encryption rotate",
  rotated: (before, after) => `A chave foi trocada. Antes: ${before}. Agora: ${after}.`,
  notRotated: (keys) => `Nada foi trocado: o cluster exige ${keys}, como antes. Guarde todas as suas chaves.`,
  whyNotRotated:
    "A menos que uma execução anterior tenha concluído a rotação, os nós não foram iniciados com a nova chave. " +
    "docker compose restart mantém as variáveis antigas: use docker compose up -d.",
  unneeded: (keys) => `Os nós não precisam mais de ${keys}. Remova essa chave de DEPOSITO_OTHER_ENCRYPTION_KEY.`,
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
  erasure: { none: "-", waiting: "não apagados", pending: "não apagados", done: "apagados" },
  erasing:
    "Alguns discos ainda podem ter bytes sem criptografia, ou abrir com uma chave anterior. Apagá-los exige todos os nós no ar: veja deposito status --jobs",
  notCovered:
    '"apagados" não inclui arquivos ainda sem criptografia, blobs postos de lado por uma restauração, backups, remotos, nós fora da lista, nem os hashes em respostas guardadas e eventos pendentes.',
  or: " ou ",
  head: ["NÓ", "CHAVE", "OUTRA CHAVE", "ESTADO"],
  states: { ok: "ok", down: "fora do ar", none: "sem chave", wrong: "chave errada", waiting: "aguardando" },
};
