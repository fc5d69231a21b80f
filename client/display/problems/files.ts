/** The texts of the problems of files and of the encryption key. */

type Files = { readonly files: number };
type Names<Name extends string> = Readonly<Record<Name, readonly string[]>>;

const countIn = (locale: string) => (count: number, one: string, many: string) =>
  `${count.toLocaleString(locale)} ${count === 1 ? one : many}`;
const [enCount, ptCount] = [countIn("en"), countIn("pt")];

const en = {
  problems: {
    "files-lost": ({ files, keys }: Files & Partial<Names<"keys">>) =>
      `${enCount(files, "file is", "files are")} lost: ${keys === undefined ? "no intact replica is left" : "the encryption key was given up"}.`,
    "files-undecryptable": ({ files }: Files) => `No running node can decrypt ${enCount(files, "file", "files")}.`,
    "files-unreachable": ({ files }: Files) =>
      `${enCount(files, "file is", "files are")} unreachable: no replica can be read now.`,
    "files-at-risk": ({ files }: Files) =>
      `${enCount(files, "file is", "files are")} at risk, with only one readable replica.`,
    "files-short": ({ files }: Files) => `${enCount(files, "file is", "files are")} short of replicas.`,
    "files-colocated": ({ files }: Files) =>
      `${enCount(files, "file has", "files have")} replicas on the same machine.`,
    "files-counting": () => "The files are still being counted, so they are not known to be safe.",
    "versions-undecryptable": ({ files }: Files) =>
      `${enCount(files, "earlier version needs", "earlier versions need")} an encryption key that was given up.`,
    "uploads-broken": () => "Some unfinished multipart uploads have lost their data.",
    "key-unavailable": () => "S3 requests and encrypted files fail: no running node has the encryption key.",
    "node-lacks-key": ({ node, wrongKey }: { readonly node: string; readonly wrongKey?: string }) =>
      `Node ${node} has ${wrongKey === undefined ? "no encryption key" : `the wrong encryption key, ${wrongKey}`}.`,
    "encryption-waiting": () => "Encryption has not begun: it needs the same key on all nodes.",
  },
  steps: {
    "list-unsafe-files": () => "List the affected files.",
    "restore-files": () => 'Upload the files again ("Restore the files" in docs/how-to/backup.md), or delete them.',
    "return-holders": ({
      nodes,
      remotes,
      lackingKey,
      full,
    }: Names<"nodes" | "remotes"> & Partial<Names<"lackingKey" | "full">>) =>
      `Bring back ${[...nodes, ...remotes.map((name) => `the remote ${name}`)].join(", ")}.` +
      (lackingKey
        ? ` A remote needs the encryption key, so follow the advice for the nodes that lack it: ${lackingKey.join(", ")}.`
        : "") +
      (full ? ` If the number does not fall, free up space on ${full.join(", ")}.` : ""),
    "make-room": () => "If the number does not fall, add a node, free up space, or lower the files' replica count.",
    "leave-on-remote": () =>
      "This is expected after a restore with --on-demand, or a take-over without enough space: the files are read from the remote.",
    "wait-for-repair": () => "Wait: the replicas are being created.",
    "abort-uploads": () =>
      "Abort the uploads that no program will finish. aws s3api list-multipart-uploads --bucket all-files lists a client's uploads.",
    "restart-with-key": ({ nodes, keys, keep }: Names<"nodes" | "keys"> & Partial<Names<"keep">>) =>
      `Restart ${nodes.join(", ")} with the key ${keys.join(" or ")} in DEPOSITO_ENCRYPTION_KEY or MINIO_KMS_SECRET_KEY. ` +
      (keep === undefined
        ? "Keep a copy of any key that it replaces."
        : `The present key ${keep.join(", ")} opens stored files: keep it, in DEPOSITO_OTHER_ENCRYPTION_KEY.`),
    "add-earlier-key": ({ keys }: Names<"keys">) =>
      `If you find the key ${keys.join(" or ")}, restart one node with it in DEPOSITO_OTHER_ENCRYPTION_KEY.`,
    "start-over": () =>
      "If the key is lost for good, restart every node with the same new key, and start over. Keep a copy of any key that it replaces. The encrypted files stay unreadable, and the remotes must be replaced.",
  },
};

const pt: typeof en = {
  problems: {
    "files-lost": ({ files, keys }) =>
      `${ptCount(files, "arquivo está perdido", "arquivos estão perdidos")}: ${keys === undefined ? "não resta nenhuma réplica íntegra" : "a chave de criptografia foi abandonada"}.`,
    "files-undecryptable": ({ files }) => `Nenhum nó ativo consegue decifrar ${ptCount(files, "arquivo", "arquivos")}.`,
    "files-unreachable": ({ files }) =>
      `${ptCount(files, "arquivo está inacessível", "arquivos estão inacessíveis")}: nenhuma réplica pode ser lida agora.`,
    "files-at-risk": ({ files }) =>
      `${ptCount(files, "arquivo está", "arquivos estão")} em risco, com uma só réplica legível.`,
    "files-short": ({ files }) => `${ptCount(files, "arquivo está", "arquivos estão")} com réplicas a menos.`,
    "files-colocated": ({ files }) => `${ptCount(files, "arquivo tem", "arquivos têm")} réplicas na mesma máquina.`,
    "files-counting": () => "Os arquivos ainda estão sendo contados, por isso não se sabe se estão seguros.",
    "versions-undecryptable": ({ files }) =>
      `${ptCount(files, "versão anterior precisa", "versões anteriores precisam")} de uma chave de criptografia que foi abandonada.`,
    "uploads-broken": () => "Alguns envios em partes inacabados perderam os seus dados.",
    "key-unavailable": () =>
      "As requisições S3 e os arquivos criptografados falham: nenhum nó ativo tem a chave de criptografia.",
    "node-lacks-key": ({ node, wrongKey }) =>
      `O nó ${node} ${wrongKey === undefined ? "não tem chave de criptografia" : `tem a chave de criptografia errada, ${wrongKey}`}.`,
    "encryption-waiting": () => "A criptografia não começou: ela exige a mesma chave em todos os nós.",
  },
  steps: {
    "list-unsafe-files": () => "Liste os arquivos afetados.",
    "restore-files": () => 'Envie os arquivos novamente ("Restore the files" em docs/how-to/backup.md), ou exclua-os.',
    "return-holders": ({ nodes, remotes, lackingKey, full }) =>
      `Traga de volta ${[...nodes, ...remotes.map((name) => `o remoto ${name}`)].join(", ")}.` +
      (lackingKey
        ? ` Um remoto precisa da chave de criptografia, então siga a orientação para os nós que não a têm: ${lackingKey.join(", ")}.`
        : "") +
      (full ? ` Se o número não cair, libere espaço em ${full.join(", ")}.` : ""),
    "make-room": () =>
      "Se o número não cair, adicione um nó, libere espaço ou reduza o número de réplicas dos arquivos.",
    "leave-on-remote": () =>
      "Isso é esperado após uma restauração com --on-demand, ou após assumir o serviço sem espaço: os arquivos são lidos do remoto.",
    "wait-for-repair": () => "Aguarde: as réplicas estão sendo criadas.",
    "abort-uploads": () =>
      "Cancele os envios que nenhum programa vai concluir. aws s3api list-multipart-uploads --bucket all-files lista os envios de um cliente.",
    "restart-with-key": ({ nodes, keys, keep }) =>
      `Reinicie ${nodes.join(", ")} com a chave ${keys.join(" ou ")} em DEPOSITO_ENCRYPTION_KEY ou MINIO_KMS_SECRET_KEY. ` +
      (keep === undefined
        ? "Guarde uma cópia de qualquer chave que ela substitua."
        : `A chave atual ${keep.join(", ")} abre arquivos armazenados: mantenha-a, em DEPOSITO_OTHER_ENCRYPTION_KEY.`),
    "add-earlier-key": ({ keys }) =>
      `Se encontrar a chave ${keys.join(" ou ")}, reinicie um nó com ela em DEPOSITO_OTHER_ENCRYPTION_KEY.`,
    "start-over": () =>
      "Se a chave se perdeu de vez, reinicie todos os nós com a mesma chave nova e recomece. Guarde uma cópia de qualquer chave que ela substitua. Os arquivos criptografados continuam ilegíveis, e os remotos precisam ser substituídos.",
  },
};

export const fileTexts = { en, pt };
