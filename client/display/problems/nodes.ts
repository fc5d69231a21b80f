/** The texts of the problems of the quorum, the nodes and their disks. */

import { sizeText } from "../sizes.ts";

type Node = { readonly node: string };
type Nodes = { readonly nodes: readonly string[] };
type Host = { readonly host: string };
type Figures<Name extends string> = Readonly<Record<Name, number>>;

const en = {
  problems: {
    "no-majority": ({ up, voters, needed }: Figures<"up" | "voters" | "needed">) =>
      `Reads and writes fail: the cluster needs ${needed} of its ${voters} voters, and has ${up}.`,
    "no-leader": () => "Reads and writes fail: the cluster has no leader. An election normally ends within seconds.",
    "writes-fail": ({ needed, usable }: Figures<"needed" | "usable">) =>
      `Writes fail: a new file needs ${needed === 1 ? "1 running node" : `${needed} running nodes`} with free space, and the cluster has ${usable}.`,
    "no-spare-machine": () => "The failure of one more machine can leave the voters without a majority.",
    "node-down": ({ node }: Node) => `Node ${node} is down.`,
    "node-slow": ({ node, seenBy }: Node & { readonly seenBy: readonly string[] }) =>
      `Node ${node} is slow: it keeps ${seenBy.join(", ")} waiting much longer than other nodes do. Requests avoid it where they can.`,
    "node-unlisted": ({ node, host }: Node & Host) =>
      `${host} is not in the list of peers, but its node ${node} is still a member.`,
    "node-replaced": ({ node, successor, host }: Node & Host & { readonly successor: string }) =>
      `Node ${successor} has replaced node ${node} at ${host}, but some files are only on ${node}.`,
    "node-leaving": ({ node, replicas }: Node & Figures<"replicas">) =>
      `Node ${node} is being removed. Replicas left on it: ${replicas}.`,
    "node-draining": ({ node, replicas }: Node & Figures<"replicas">) =>
      `Node ${node} is draining. Replicas left on it: ${replicas}.`,
    "disk-full": ({ node, reserveBytes }: Node & Figures<"reserveBytes">) =>
      `The disk of ${node} is full: no more files are stored there. A node keeps ${sizeText(reserveBytes, "en")} free (limits.minFreeBytes).`,
    "disk-nearly-full": ({ node }: Node) => `The disk of ${node} is nearly full.`,
    "waiting-for-space": ({ node, jobs }: Node & { readonly jobs: readonly string[] }) =>
      `Jobs of ${node} wait for disk space, so that the trash is not evicted: ${jobs.join(", ")}.`,
    "repair-evicts-trash": ({ node }: Node) =>
      `The repair of current files nearly filled the disk of ${node}, which evicts the oldest versions from the trash.`,
    "scrub-too-slow": ({ nodes, hours }: Nodes & Figures<"hours">) =>
      `The scrub of ${nodes.join(", ")} cannot keep its schedule of two rounds in ${hours} hours.`,
  },
  steps: {
    "start-nodes": ({ nodes }: Nodes) => `Start ${nodes.join(", ")}, or repair the network connection.`,
    "check-slow-node": ({ node, kinds }: Node & { readonly kinds: readonly string[] }) =>
      kinds.includes("ping")
        ? `Check the processor load, the swapping and the network of ${node}.`
        : `Check the disk of ${node}, and the speed of its network link.`,
    "add-space": () => "Free up space on the fullest disks, or add a node.",
    "free-space": ({ nodes }: Nodes) => `Free up space on ${nodes.join(", ")}.`,
    "start-and-free-space": ({ nodes, full }: Nodes & { readonly full: readonly string[] }) =>
      `Free up space on ${full.join(", ")}, and start ${nodes.join(", ")}.`,
    "drain-node": ({ nodes }: Nodes) =>
      `Write without ${nodes.join(", ")}: new files then get fewer replicas. When it is back, repeat the command with --cancel.`,
    "cancel-drain": ({ nodes }: Nodes) => `Stop draining ${nodes.join(", ")}.`,
    "add-nodes": ({ count }: Figures<"count">) => (count === 1 ? "Add a node." : `Add ${count} nodes.`),
    "remove-nodes": ({ nodes }: Nodes) => `If the failure is permanent, remove ${nodes.join(", ")}.`,
    "replace-nodes": ({ nodes }: Nodes) =>
      `If the failure is permanent, first add a node (deposito invite), and then remove ${nodes.join(", ")}.`,
    "give-up-nodes": ({ nodes }: Nodes) => `Give up the files that are only on ${nodes.join(", ")}.`,
    "list-and-start": ({ host }: Host) => `Put ${host} back in the list of peers, and start it.`,
    "start-with-previous-disk": ({ host }: Host) => `Start ${host} with its previous disk.`,
    "recover-cluster": () =>
      'If most voters are gone for good, follow "Restore the cluster" in docs/how-to/recovery.md.',
    "raise-scrub-rate": ({ neededMiBPerSecond }: Figures<"neededMiBPerSecond">) =>
      `Raise repair.maxMiBPerSecond to more than ${neededMiBPerSecond}, or raise repair.scrubIntervalHours.`,
  },
};

const pt: typeof en = {
  problems: {
    "no-majority": ({ up, voters, needed }) =>
      `As leituras e as gravações falham: o cluster precisa de ${needed} dos seus ${voters} votantes, e tem ${up}.`,
    "no-leader": () =>
      "As leituras e as gravações falham: o cluster está sem líder. Uma eleição costuma levar segundos.",
    "writes-fail": ({ needed, usable }) =>
      `As gravações falham: um arquivo novo precisa de ${needed === 1 ? "1 nó ativo" : `${needed} nós ativos`} com espaço livre, e o cluster tem ${usable}.`,
    "no-spare-machine": () => "A falha de mais uma máquina pode deixar os votantes sem maioria.",
    "node-down": ({ node }) => `O nó ${node} está fora do ar.`,
    "node-slow": ({ node, seenBy }) =>
      `O nó ${node} está lento: ele faz ${seenBy.join(", ")} esperar muito mais do que os outros nós. As requisições o evitam quando podem.`,
    "node-unlisted": ({ node, host }) => `${host} não está na lista de pares, mas o seu nó ${node} ainda é membro.`,
    "node-replaced": ({ node, successor, host }) =>
      `O nó ${successor} substituiu o nó ${node} em ${host}, mas alguns arquivos só existem em ${node}.`,
    "node-leaving": ({ node, replicas }) => `O nó ${node} está sendo removido. Réplicas que restam nele: ${replicas}.`,
    "node-draining": ({ node, replicas }) =>
      `O nó ${node} está sendo esvaziado. Réplicas que restam nele: ${replicas}.`,
    "disk-full": ({ node, reserveBytes }) =>
      `O disco de ${node} está cheio: ele não recebe mais arquivos. Um nó mantém ${sizeText(reserveBytes, "pt")} livres (limits.minFreeBytes).`,
    "disk-nearly-full": ({ node }) => `O disco de ${node} está quase cheio.`,
    "waiting-for-space": ({ node, jobs }) =>
      `Tarefas de ${node} esperam por espaço em disco, para preservar a lixeira: ${jobs.join(", ")}.`,
    "repair-evicts-trash": ({ node }) =>
      `O reparo de arquivos atuais quase encheu o disco de ${node}, o que remove as versões mais antigas da lixeira.`,
    "scrub-too-slow": ({ nodes, hours }) =>
      `A verificação de ${nodes.join(", ")} não consegue fazer duas rodadas em ${hours} horas.`,
  },
  steps: {
    "start-nodes": ({ nodes }) => `Inicie ${nodes.join(", ")}, ou conserte a conexão de rede.`,
    "check-slow-node": ({ node, kinds }) =>
      kinds.includes("ping")
        ? `Verifique a carga do processador, o uso de swap e a rede de ${node}.`
        : `Verifique o disco de ${node} e a velocidade da sua conexão de rede.`,
    "add-space": () => "Libere espaço nos discos mais cheios, ou adicione um nó.",
    "free-space": ({ nodes }) => `Libere espaço em ${nodes.join(", ")}.`,
    "start-and-free-space": ({ nodes, full }) => `Libere espaço em ${full.join(", ")}, e inicie ${nodes.join(", ")}.`,
    "drain-node": ({ nodes }) =>
      `Grave sem ${nodes.join(", ")}: os arquivos novos terão menos réplicas. Quando ele voltar, repita o comando com --cancel.`,
    "cancel-drain": ({ nodes }) => `Pare de esvaziar ${nodes.join(", ")}.`,
    "add-nodes": ({ count }) => (count === 1 ? "Adicione um nó." : `Adicione ${count} nós.`),
    "remove-nodes": ({ nodes }) => `Se a falha for permanente, remova ${nodes.join(", ")}.`,
    "replace-nodes": ({ nodes }) =>
      `Se a falha for permanente, primeiro adicione um nó (deposito invite), e depois remova ${nodes.join(", ")}.`,
    "give-up-nodes": ({ nodes }) => `Desista dos arquivos que só existem em ${nodes.join(", ")}.`,
    "list-and-start": ({ host }) => `Recoloque ${host} na lista de pares, e inicie essa máquina.`,
    "start-with-previous-disk": ({ host }) => `Inicie ${host} com o disco anterior.`,
    "recover-cluster": () =>
      'Se a maioria dos votantes se perdeu de vez, siga "Restore the cluster" em docs/how-to/recovery.md.',
    "raise-scrub-rate": ({ neededMiBPerSecond }) =>
      `Aumente repair.maxMiBPerSecond para mais de ${neededMiBPerSecond}, ou aumente repair.scrubIntervalHours.`,
  },
};

export const nodeTexts = { en, pt };
