/** The texts of the key commands of `deposito encryption`, in both languages. */

export const englishEncryptionKeys = {
  notSetUp: "The cluster has no encryption key. Give every server the line that deposito encryption generate prints.",
  current: (keys: string) => `Encrypted files need the key ${keys}.`,
  lost: (keys: string) => `Earlier files need ${keys}. To read them again, put it in DEPOSITO_OTHER_ENCRYPTION_KEY.`,
  rotating: "A rotation is under way. When all nodes have the new key, finish it: deposito encryption rotate",
  rotated:
    "No other key opens the cluster now. Remove DEPOSITO_OTHER_ENCRYPTION_KEY, but keep that key as long as you keep earlier backups.",
  startedOver: "New files can be encrypted again. Nothing was deleted.",
  statusHint: "deposito encryption status shows which key each node has",
  erasureHead: "OLD DATA",
  erasure: { none: "-", waiting: "not erased", pending: "not erased", done: "erased" },
  erasing:
    "Some disks may still hold plain bytes, or open with a previous key. Erasing needs every node up: see deposito status --jobs",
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
  rotated:
    "Nenhuma outra chave abre o cluster agora. Remova DEPOSITO_OTHER_ENCRYPTION_KEY, mas guarde essa chave enquanto guardar backups anteriores.",
  startedOver: "Novos arquivos podem ser criptografados de novo. Nada foi excluído.",
  erasureHead: "DADOS ANTIGOS",
  erasure: { none: "-", waiting: "não apagados", pending: "não apagados", done: "apagados" },
  erasing:
    "Alguns discos ainda podem ter bytes sem criptografia, ou abrir com uma chave anterior. Apagá-los exige todos os nós no ar: veja deposito status --jobs",
  or: " ou ",
  head: ["NÓ", "CHAVE", "OUTRA CHAVE", "ESTADO"],
  states: { ok: "ok", down: "fora do ar", none: "sem chave", wrong: "chave errada", waiting: "aguardando" },
};
