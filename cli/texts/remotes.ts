/** The texts of `deposito remote`, and those of `deposito rule` about remotes, in both languages. */

export const englishRemotes = {
  notSet: (variable: string) => `${variable} is not set`,
  notSetHint: "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to a key that may write, read, list and delete there",
  sessionToken: "AWS_SESSION_TOKEN is set, but temporary credentials would expire while the cluster needs them",
  sessionTokenHint: "use a permanent access key, and unset AWS_SESSION_TOKEN",
  added: (name: string, address: string) => `added the remote ${name} at ${address}`,
  recoveryKey: (key: string) => `recovery key: ${key}`,
  keepKey:
    "This key is shown only once. Keep it outside the cluster: if the nodes are lost, nothing else opens the remote.",
  nextStep: (name: string) => `To put replicas there, a client runs: deposito rule set FOLDER/ --remote ${name}`,
  none: "There are no remotes. An operator adds one with deposito remote add.",
  columns: ["name", "state", "address", "files", "size", "to upload", "rate limit", "backups"],
  states: { active: "active", draining: "draining" },
  every: (age: string, kept: number) => `every ${age}, keep ${kept}`,
  nothingToChange: (name: string) => `nothing to change for ${name}`,
  nothingToChangeHint: "deposito remote set --help lists the settings",
  verified: (name: string, files: number, size: string) => `${name}: ${files} files are intact, ${size} read`,
  damaged: (name: string, files: number) => `${name}: ${files} files are damaged or missing there`,
  damagedHint: "the cluster uploads them again from its nodes; deposito status --files lists those that it cannot",
  removed: (name: string) => `${name}  removed`,
  draining: (name: string, files: number, size: string) =>
    `${name}  draining: ${files} files, ${size}, return to the nodes`,
  wouldDrain: (files: number, size: string) => `${files} files, ${size}, would return to the nodes`,
  kept: (name: string) => `${name}  active`,
  space: (needed: string, free: string) => `the nodes need ${needed} for them, and have ${free} free`,
  noSpace: "the nodes lack the space, so the drain cannot finish: add a node or delete files",
  namedBy: (count: number) => `${count} folder rules name this remote:`,
  lost: (files: number) => `${files} files had no other replica, and are lost`,
  wouldLose: (files: number) => `${files} files have no other replica, and would be lost`,
  confirmLoss: "Give up the remote and these files?",
  column: "remote",
  wouldUpload: (files: number, size: string) => `would copy ${files} files and versions, ${size}, to a remote`,
  wouldReturn: (files: number, size: string) => `would take ${files} files and versions, ${size}, off a remote`,
  wouldBeCold: (files: number, size: string) =>
    `${files} files and versions, ${size}, would lie only on the remote: if it loses them, they are gone`,
  coldRule: (name: string) => `With 1 replica, a file lies only on ${name}, and is unreadable while ${name} is down.`,
};

export const portugueseRemotes: typeof englishRemotes = {
  notSet: (variable) => `${variable} não está definida`,
  notSetHint:
    "defina AWS_ACCESS_KEY_ID e AWS_SECRET_ACCESS_KEY com uma chave que possa gravar, ler, listar e apagar lá",
  sessionToken:
    "AWS_SESSION_TOKEN está definida, mas credenciais temporárias expirariam enquanto o cluster precisa delas",
  sessionTokenHint: "use uma chave de acesso permanente e remova AWS_SESSION_TOKEN",
  added: (name, address) => `remoto ${name} adicionado em ${address}`,
  recoveryKey: (key) => `chave de recuperação: ${key}`,
  keepKey:
    "Esta chave é mostrada só uma vez. Guarde-a fora do cluster: se os nós forem perdidos, só ela abre o remoto.",
  nextStep: (name) => `Para pôr réplicas lá, um cliente executa: deposito rule set PASTA/ --remote ${name}`,
  none: "Não há remotos. Um operador adiciona um com deposito remote add.",
  columns: ["nome", "estado", "endereço", "arquivos", "tamanho", "a enviar", "limite de taxa", "backups"],
  states: { active: "ativo", draining: "esvaziando" },
  every: (age, kept) => `a cada ${age}, mantém ${kept}`,
  nothingToChange: (name) => `nada a alterar em ${name}`,
  nothingToChangeHint: "deposito remote set --help lista as configurações",
  verified: (name, files, size) => `${name}: ${files} arquivos íntegros, ${size} lidos`,
  damaged: (name, files) => `${name}: ${files} arquivos estão danificados ou ausentes lá`,
  damagedHint: "o cluster os envia de novo a partir dos nós; deposito status --files lista os que não puder enviar",
  removed: (name) => `${name}  removido`,
  draining: (name, files, size) => `${name}  esvaziando: ${files} arquivos, ${size}, voltam para os nós`,
  wouldDrain: (files, size) => `${files} arquivos, ${size}, voltariam para os nós`,
  kept: (name) => `${name}  ativo`,
  space: (needed, free) => `os nós precisam de ${needed} para eles e têm ${free} livres`,
  noSpace: "falta espaço nos nós, então o esvaziamento não pode terminar: adicione um nó ou apague arquivos",
  namedBy: (count) => `${count} regras de pastas indicam este remoto:`,
  lost: (files) => `${files} arquivos não tinham outra réplica e foram perdidos`,
  wouldLose: (files) => `${files} arquivos não têm outra réplica e seriam perdidos`,
  confirmLoss: "Abrir mão do remoto e destes arquivos?",
  column: "remoto",
  wouldUpload: (files, size) => `copiaria ${files} arquivos e versões, ${size}, para um remoto`,
  wouldReturn: (files, size) => `tiraria ${files} arquivos e versões, ${size}, de um remoto`,
  wouldBeCold: (files, size) =>
    `${files} arquivos e versões, ${size}, ficariam só no remoto: se ele os perder, não há outra cópia`,
  coldRule: (name) =>
    `Com 1 réplica, um arquivo fica só em ${name} e não pode ser lido enquanto ${name} estiver fora do ar.`,
};
