/** The texts of `deposito invite`, and those with which the menu starts and joins clusters, in both languages. */

export const englishJoining = {
  paste: (until: string) =>
    `Run this line on the new machine, with an empty directory of your choice. It works once, until ${until}.`,
  keepSecret: "Whoever runs it first gets full control of the cluster, so send it like a password.",
  twoMachines:
    "A cluster of two machines needs both for every write. If you have only two, make the second a standby instead: see docs/how-to/standby.md.",
  mustReach: (addresses: string) => `The new machine must reach ${addresses}, and be reachable on its own peer port.`,
  localOnly: (addresses: string) =>
    `The cluster listens only on ${addresses}, so no other machine can join it. To change that, restart its servers on an address of your network.`,
  noServer: "found neither a login nor a running server on this machine",
  noServerHint: "name the server's directory: deposito invite DIR; or run deposito login --operator",
  moved: "If the addresses have changed, start each other machine once with this line, and with its own directory.",
  movedNeedsServer: "--moved works only on a server's own machine",
  movedNeedsServerHint: "name the server's directory: deposito invite DIR --moved",
  nothingToReset: "found no such server: nothing was deleted",
  severalClusters: "these are different clusters: name one with --cluster",
  isKept: "It is kept.",
  noDirectory: (directory: string) => `${directory} does not exist: nothing was deleted`,
  holdsNoServer: (directory: string) => `${directory} holds no server.`,
  holdsNode: (directory: string, node: string, cluster: string) =>
    `${directory} holds the node ${node} of the cluster ${cluster}.`,
  resetRisk: "Files that have no replica elsewhere will be lost.",
  hasMinioFiles:
    "MinIO's files stay. A new store there imports their old objects, users and public policies again. To join a cluster, move them away.",
  wasReset: (directory: string) => `${directory} has no data of deposito any more.`,
  menu: {
    cluster: "Cluster",
    startLocal: "start a new cluster, for this machine only",
    startShared: "start a new cluster that other machines can use and join",
    join: "join a cluster, with an invitation",
    token: "Invitation",
    invalidToken: "Paste the whole invitation, which starts with dep1",
    rootKey: (user: string, password: string) =>
      `The root user is ${user} with the password ${password}\nThey manage the cluster, and register clients from other machines.\nWrite both down: they are shown only this once.`,
    dataLocation: (folder: string) => `Its files are in ${folder}.`,
    invite: "invite another server",
    stop: "stop this server",
    invited: (until: string) => `Give this invitation to the other server's menu. It works once, until ${until}.`,
    serverExited: "The server has exited; its last message is above",
  },
};

export const portugueseJoining: typeof englishJoining = {
  paste: (until) =>
    `Execute esta linha na nova máquina, com um diretório vazio de sua escolha. Ela vale uma vez, até ${until}.`,
  keepSecret: "Quem a executar primeiro ganha controle total do cluster; envie-a como uma senha.",
  twoMachines:
    "Um cluster de duas máquinas precisa de ambas para cada gravação. Se você só tem duas, use a segunda como reserva: veja docs/how-to/standby.md.",
  mustReach: (addresses) =>
    `A nova máquina precisa alcançar ${addresses} e ser alcançável em sua própria porta de nós.`,
  localOnly: (addresses) =>
    `O cluster escuta apenas em ${addresses}, então nenhuma outra máquina pode entrar. Para mudar isso, reinicie os servidores em um endereço da sua rede.`,
  noServer: "não há login nem servidor em execução nesta máquina",
  noServerHint: "informe o diretório do servidor: deposito invite DIR; ou execute deposito login --operator",
  moved: "Se os endereços mudaram, inicie cada outra máquina uma vez com esta linha, e com seu próprio diretório.",
  movedNeedsServer: "--moved só funciona na própria máquina de um servidor",
  movedNeedsServerHint: "informe o diretório do servidor: deposito invite DIR --moved",
  nothingToReset: "não há tal servidor: nada foi apagado",
  severalClusters: "são clusters diferentes: informe um com --cluster",
  isKept: "Ele é mantido.",
  noDirectory: (directory) => `${directory} não existe: nada foi apagado`,
  holdsNoServer: (directory) => `${directory} não contém um servidor.`,
  holdsNode: (directory, node, cluster) => `${directory} contém o nó ${node} do cluster ${cluster}.`,
  resetRisk: "Arquivos sem réplica em outro lugar serão perdidos.",
  hasMinioFiles:
    "Os arquivos do MinIO ficam. Um novo armazenamento ali importa de novo os objetos, usuários e políticas públicas antigos. Para entrar em um cluster, mova-os para outro lugar.",
  wasReset: (directory) => `${directory} não tem mais dados do deposito.`,
  menu: {
    cluster: "Cluster",
    startLocal: "iniciar um novo cluster, só para esta máquina",
    startShared: "iniciar um novo cluster, aberto a outras máquinas",
    join: "entrar em um cluster, com um convite",
    token: "Convite",
    invalidToken: "Cole o convite inteiro, que começa com dep1",
    rootKey: (user, password) =>
      `O usuário root é ${user} com a senha ${password}\nEles servem para administrar o cluster e registrar clientes de outras máquinas.\nAnote os dois: eles são mostrados só desta vez.`,
    dataLocation: (folder) => `Os arquivos estão em ${folder}.`,
    invite: "convidar outro servidor",
    stop: "encerrar este servidor",
    invited: (until) => `Informe este convite no menu do outro servidor. Ele vale uma vez, até ${until}.`,
    serverExited: "O servidor encerrou; sua última mensagem está acima",
  },
};
