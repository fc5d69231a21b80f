/** The state of the encryption keys in words, for the console and the command line. */

import type { EncryptionKeysJson } from "../wire/encryption-keys.ts";

export type NodeKeys = EncryptionKeysJson["nodes"][number];
type Backups = NonNullable<EncryptionKeysJson["earlierBackups"]>[number];

const en = {
  notSetUp: "The cluster has no encryption key. Give every server the line that deposito encryption generate prints.",
  current: (keys: string) => `Encrypted files need the key ${keys}.`,
  lost: (keys: string) => `Earlier files need ${keys}. To read them again, put it in DEPOSITO_OTHER_ENCRYPTION_KEY.`,
  rotating: "A rotation is under way. When all nodes have the new key, finish it: deposito encryption rotate",
  erasure: { none: "-", waiting: "not erased", pending: "not erased", done: "erased" },
  erasing:
    "Some disks may still hold plain bytes, or open with a previous key. Erasing needs every node up: see deposito status --jobs",
  notCovered:
    '"erased" does not cover files that are still plain, blobs that a restore has set aside, backups, remotes, nodes that are not listed, or the digests in stored responses and waiting events.',
  backups: {
    span: ({ remote, oldestAt, newestAt }: Backups) => `The backups on ${remote} from ${oldestAt} to ${newestAt}`,
    unknown: (remote: string) => `The unknown backups on ${remote}`,
    prune: (remote: string) => `Only this command ends them: deposito remote prune ${remote}`,
    needKey: (keys: string) => `need the key ${keys}. Keep a copy of that key until they expire.`,
    mayNeedKey: "may need a previous key. Keep a copy of each previous key until they expire.",
    holdPlain:
      "may hold the plain bytes of files that were encrypted later. The recovery key opens those until the backups expire.",
    forget: (command: string) => `To remove these and all older backups now: ${command}`,
  },
  or: " or ",
  states: { ok: "ok", down: "down", none: "no key", wrong: "wrong key", waiting: "waiting" },
};

const pt: typeof en = {
  notSetUp:
    "O cluster não tem chave de criptografia. Dê a cada servidor a linha que deposito encryption generate imprime.",
  current: (keys) => `Os arquivos criptografados exigem a chave ${keys}.`,
  lost: (keys) => `Arquivos anteriores exigem ${keys}. Para lê-los de novo, defina-a em DEPOSITO_OTHER_ENCRYPTION_KEY.`,
  rotating:
    "Há uma rotação em andamento. Quando todos os nós tiverem a nova chave, conclua-a: deposito encryption rotate",
  erasure: { none: "-", waiting: "não apagados", pending: "não apagados", done: "apagados" },
  erasing:
    "Alguns discos ainda podem ter bytes sem criptografia, ou abrir com uma chave anterior. Apagá-los exige todos os nós no ar: veja deposito status --jobs",
  notCovered:
    '"apagados" não inclui arquivos ainda sem criptografia, blobs postos de lado por uma restauração, backups, remotos, nós fora da lista, nem os hashes em respostas guardadas e eventos pendentes.',
  backups: {
    span: ({ remote, oldestAt, newestAt }) => `Os backups em ${remote} de ${oldestAt} a ${newestAt}`,
    unknown: (remote) => `Os backups desconhecidos em ${remote}`,
    prune: (remote) => `Só este comando os remove: deposito remote prune ${remote}`,
    needKey: (keys) => `exigem a chave ${keys}. Guarde uma cópia dessa chave até que expirem.`,
    mayNeedKey: "podem exigir uma chave anterior. Guarde uma cópia de cada chave anterior até que expirem.",
    holdPlain:
      "podem ter os bytes originais de arquivos criptografados depois. A chave de recuperação os abre até que os backups expirem.",
    forget: (command) => `Para remover agora esses backups e todos os mais antigos: ${command}`,
  },
  or: " ou ",
  states: { ok: "ok", down: "fora do ar", none: "sem chave", wrong: "chave errada", waiting: "aguardando" },
};

export const encryptionKeyTexts = { en, pt };

export function keyText(key: NodeKeys["key"]): string {
  return key === null ? "-" : `${key.name} (${key.fingerprint})`;
}

export function nodeKeyState({ isUp, key, opens }: NodeKeys, { keys }: EncryptionKeysJson): keyof typeof en.states {
  if (!isUp || key === null) return isUp ? "none" : "down";
  if (keys.length === 0) return "waiting";
  return opens ? "ok" : "wrong";
}

/** Says which keys the files and the backups need, and whether a rotation is under way. */
export function neededKeyLines(state: EncryptionKeysJson, texts: typeof en): readonly string[] {
  const [current, ...earlier] = state.keys.map(({ openedBy }) => openedBy).toReversed();
  if (current === undefined) return [texts.notSetUp];
  const either = (keys: readonly NodeKeys["key"][]) => keys.map(keyText).join(texts.or);
  const lost = earlier.filter(
    (keys) => !keys.some((key) => current.some((one) => one.fingerprint === key.fingerprint)),
  );
  return [
    texts.current(either(current)),
    ...lost.map((keys) => texts.lost(either(keys))),
    ...(current.length > 1 ? [texts.rotating] : []),
    ...earlierBackupLines(state, "earlier-key", texts),
  ];
}

/** Whether any node has had old data to erase. */
export function hasErasure({ nodes }: EncryptionKeysJson): boolean {
  return nodes.some(({ erasure }) => erasure !== "none");
}

/** Says what the nodes' erasure has not reached. */
export function erasureLines(state: EncryptionKeysJson, texts: typeof en): readonly string[] {
  const { nodes } = state;
  return [
    ...(nodes.some(({ erasure }) => erasure === "pending") ? [texts.erasing] : []),
    ...(nodes.some(({ erasure }) => erasure === "done") ? [texts.notCovered] : []),
    ...earlierBackupLines(state, "plain-files", texts),
  ];
}

/** Names the backups on remotes that have this reason, and the command that removes them. */
export function earlierBackupLines(
  { earlierBackups }: EncryptionKeysJson,
  reason: Backups["reason"],
  { backups: texts, or }: typeof en,
): readonly string[] {
  return earlierBackups
    .filter((backups) => backups.reason === reason)
    .map((backups) => {
      const { remote, keys, newestAt, hasLaterPoint } = backups;
      const need = keys.length === 0 ? texts.mayNeedKey : texts.needKey(keys.map(keyText).join(or));
      const fact = reason === "plain-files" ? texts.holdPlain : need;
      if (newestAt === undefined) return [texts.unknown(remote), fact, texts.prune(remote)].join(" ");
      const forget = `deposito remote forget ${remote} --before ${new Date(Date.parse(newestAt) + 1).toISOString()}`;
      const command = hasLaterPoint ? forget : `deposito remote backup ${remote} --wait && ${forget}`;
      return [texts.span(backups), fact, texts.forget(command)].join(" ");
    });
}
