/** The texts of the problems that only one node can see: other stores, copies, blank voters and unused disks. */

import type { FeatureTexts } from "./types.ts";

type Named<Name extends string> = Readonly<Record<Name, string>>;
type Nodes = { readonly nodes: readonly string[] };

export const alertTexts: FeatureTexts = {
  en: {
    problems: {
      "other-store": ({ machine = "a listed machine" }: Partial<Named<"machine">>) =>
        `Another store runs on ${machine}. A file that is written to one store is missing in the other.`,
      "rival-store": ({ node }: Named<"node">) => `Two stores claim the address of ${node}, and share no new changes.`,
      "node-duplicated": ({ node }: Named<"node">) =>
        `Two processes run as ${node}. One has a copy of the other's directory.`,
      "node-rolled-back": ({ node }: Named<"node">) =>
        `${node} runs on an older copy of its directory, which lacks changes.`,
      "voters-blank": ({ nodes }: Nodes) =>
        `${nodes.join(", ")} came back empty. An empty machine has no vote, and cannot join without a majority.`,
      "voters-damaged": ({ nodes }: Nodes) =>
        `No leader can be elected: ${nodes.join(", ")} lost acknowledged log entries.`,
      "node-refused": ({ node, reason }: Named<"node" | "reason">) => `The other nodes refuse ${node}: ${reason}.`,
      "listed-machine-refuses": ({ machine }: Named<"machine">) =>
        `The listed machine ${machine} refuses this cluster, and may hold another store.`,
      "minio-still-writes": ({ path, folder }: Named<"path" | "folder">) =>
        `MinIO has written to ${path} since the import, in ${JSON.stringify(folder)}. deposito does not serve those changes.`,
      "disk-unused": ({ path, machine, reason }: Named<"path" | "machine" | "reason">) =>
        `${path} on ${machine} is not in use: ${reason}.`,
    },
    steps: {
      "merge-stores": () =>
        "Keep one store, and send clients only there. Download each other store with the command below, at its console's port, " +
        "and upload what you need with `deposito sync ./from-HOST/FOLDER FOLDER/`, which replaces files of the same name. Then stop the other stores, move the folder .deposito out " +
        'of their data directories, keep it, and start them again. "Merge stores" in docs/how-to/recovery.md also keeps metadata.',
      "separate-lists": () =>
        "To keep the stores apart, restart each with a list of only its own machines, and give each its own address for clients.",
      "stop-one-store": () =>
        'Stop the store that you do not want, and keep its directories. See "Two stores meet" in docs/how-to/recovery.md.',
      "stop-copy": () => "Stop the machine with the copy. Keep its directory if clients have written to it.",
      "mount-disks": ({ nodes }: Nodes) =>
        `Put the newest data of ${nodes.join(", ")} back: stop the server, mount its disk, and start it.`,
      "restore-cluster": () =>
        'If that data is gone for good and no other node can return, follow "Restore the cluster" in docs/how-to/recovery.md.',
      "match-secret": ({ node }: Named<"node">) =>
        `Restart ${node} with the same cluster secret and peerEncryption as the other nodes.`,
      "match-list": () =>
        "Restart that machine with this release, this list of peers, and the same root key or DEPOSITO_JOIN_SECRET.",
      "stop-minio": () =>
        "Stop MinIO. Copy out what only MinIO has, which `deposito import --remove-minio --dry-run DIR` names. Then start the server once with --import-skip changes.",
      "repair-disk": () => "Remove that cause. The server tries the disk again within a minute.",
    },
  },
  pt: {
    problems: {
      "other-store": ({ machine = "uma máquina da lista" }: Partial<Named<"machine">>) =>
        `Outro armazenamento está em execução em ${machine}. Um arquivo gravado em um deles não existe no outro.`,
      "rival-store": ({ node }: Named<"node">) =>
        `Dois armazenamentos disputam o endereço de ${node} e não compartilham novas alterações.`,
      "node-duplicated": ({ node }: Named<"node">) =>
        `Dois processos executam como ${node}. Um tem uma cópia do diretório do outro.`,
      "node-rolled-back": ({ node }: Named<"node">) =>
        `${node} usa uma cópia antiga do seu diretório, à qual faltam alterações.`,
      "voters-blank": ({ nodes }: Nodes) =>
        `O disco de ${nodes.join(", ")} voltou vazio. Uma máquina vazia não vota e não entra sem uma maioria.`,
      "voters-damaged": ({ nodes }: Nodes) =>
        `Nenhum líder pode ser eleito: faltam entradas confirmadas no log de ${nodes.join(", ")}.`,
      "node-refused": ({ node, reason }: Named<"node" | "reason">) => `Os outros nós recusam ${node}: ${reason}.`,
      "listed-machine-refuses": ({ machine }: Named<"machine">) =>
        `A máquina ${machine} da lista recusa este cluster e pode ter outro armazenamento.`,
      "minio-still-writes": ({ path, folder }: Named<"path" | "folder">) =>
        `O MinIO gravou em ${path} depois da importação, em ${JSON.stringify(folder)}. O deposito não serve essas alterações.`,
      "disk-unused": ({ path, machine, reason }: Named<"path" | "machine" | "reason">) =>
        `${path} em ${machine} não está em uso: ${reason}.`,
    },
    steps: {
      "merge-stores": () =>
        "Mantenha um armazenamento e envie os clientes só a ele. Baixe cada um dos outros com o comando abaixo, na porta do console dele, " +
        "e envie o que precisar com `deposito sync ./from-HOST/PASTA PASTA/`, que substitui arquivos de mesmo nome. Depois pare os outros, tire a pasta .deposito dos diretórios " +
        'de dados deles, guarde-a e inicie-os de novo. "Merge stores", em docs/how-to/recovery.md, também preserva os metadados.',
      "separate-lists": () =>
        "Para mantê-los separados, reinicie cada um com uma lista só das suas máquinas e dê a cada um o seu endereço para clientes.",
      "stop-one-store": () =>
        'Pare o armazenamento que você não quer e guarde os diretórios dele. Veja "Two stores meet" em docs/how-to/recovery.md.',
      "stop-copy": () => "Pare a máquina com a cópia. Guarde o diretório dela se clientes gravaram nele.",
      "mount-disks": ({ nodes }: Nodes) =>
        `Reponha os dados mais recentes de ${nodes.join(", ")}: pare o servidor, monte o disco e inicie-o.`,
      "restore-cluster": () =>
        'Se esses dados se perderam de vez e nenhum outro nó pode voltar, siga "Restore the cluster" em docs/how-to/recovery.md.',
      "match-secret": ({ node }: Named<"node">) =>
        `Reinicie ${node} com o mesmo segredo do cluster e o mesmo peerEncryption dos outros nós.`,
      "match-list": () =>
        "Reinicie essa máquina com esta versão, esta lista e a mesma chave raiz ou o mesmo DEPOSITO_JOIN_SECRET.",
      "stop-minio": () =>
        "Pare o MinIO. Copie o que só ele tem, que `deposito import --remove-minio --dry-run DIR` lista. Depois inicie o servidor uma vez com --import-skip changes.",
      "repair-disk": () => "Elimine essa causa. O servidor tenta usar o disco de novo em até um minuto.",
    },
  },
};
