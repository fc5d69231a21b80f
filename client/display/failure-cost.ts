/** Says in one line what the loss of one disk or one machine would cost, for the console and the command line. */

import type { DomainCostJson, FailureCostJson } from "../wire/health.ts";
import type { ClusterStatusJson } from "../wire.ts";
import { shownFileCount } from "./file-count.ts";
import { statusSizeText } from "./sizes.ts";

const en = {
  counting: "The files are still being counted, so the cost of losing a disk or machine is not known yet.",
  nothing: "Losing any one disk or machine costs nothing.",
  noDisk: "losing any one disk costs nothing",
  machine: (name: string) => `losing the machine ${name}`,
  disk: (node: string) => `losing the disk of ${node}`,
  remote: (name: string) => `losing the remote ${name}`,
  files: (count: number) => (count === 1 ? "1 file" : `${count.toLocaleString("en")} files`),
  versions: (count: number) => (count === 1 ? "1 file version" : `${count.toLocaleString("en")} file versions`),
  loses: (files: string) => `would lose ${files}`,
  stops: "would stop the cluster",
  stopsServer: "would stop the server",
  losesAndStops: (files: string) => `would lose ${files} and stop the cluster`,
  losesKey: "(no other node has the encryption key)",
  losesVoterWithKey: "would stop events and remotes (no other voter has the encryption key)",
  stopsWrites: "would stop writes",
  losesAndStopsWrites: (files: string) => `would lose ${files} and stop writes`,
};
export type FailureCostLabels = typeof en;

const pt: FailureCostLabels = {
  counting: "Os arquivos ainda estão sendo contados; o custo da perda de um disco ou de uma máquina não é conhecido.",
  nothing: "A perda de um disco ou de uma máquina qualquer não custa nada.",
  noDisk: "a perda de um disco qualquer não custa nada",
  machine: (name) => `a perda da máquina ${name}`,
  disk: (node) => `a perda do disco de ${node}`,
  remote: (name) => `a perda do remoto ${name}`,
  files: (count) => (count === 1 ? "1 arquivo" : `${count.toLocaleString("pt")} arquivos`),
  versions: (count) => (count === 1 ? "1 versão de arquivo" : `${count.toLocaleString("pt")} versões de arquivos`),
  loses: (files) => `custaria ${files}`,
  stops: "pararia o cluster",
  stopsServer: "pararia o servidor",
  losesAndStops: (files) => `custaria ${files} e pararia o cluster`,
  losesKey: "(nenhum outro nó tem a chave de criptografia)",
  losesVoterWithKey: "pararia os eventos e os remotos (nenhum outro votante tem a chave de criptografia)",
  stopsWrites: "impediria as gravações",
  losesAndStopsWrites: (files) => `custaria ${files} e impediria as gravações`,
};

export const failureCostLabels = { en, pt };

/** Whether all nodes are the disks of one `deposito server`, so that it does not matter which of them leads or votes. */
export function areOneServer(nodes: ClusterStatusJson["nodes"]): boolean {
  return (
    nodes.length === 1 || new Set(nodes.map(({ machine, api }) => `${machine} ${api.host} ${api.port}`)).size === 1
  );
}

/** That a single server stops with its machine goes without saying. */
export function forOneServer(labels: FailureCostLabels): FailureCostLabels {
  return { ...labels, stops: labels.stopsServer, losesAndStops: labels.loses };
}

/** Names the machines and disks that `notable` picks, and the worst remote. */
export function failureCostText(
  { costsNothing, isExact, machines, disks, remotes = [] }: FailureCostJson,
  status: Pick<ClusterStatusJson, "nodes" | "files" | "formerVersions" | "sizesRounded">,
  labels: FailureCostLabels,
  locale: string,
): string {
  const [worst] = machines;
  const [remote] = remotes;
  if (!isExact || (worst ?? remote) === undefined) return costsNothing ? labels.nothing : labels.counting;
  // The counts include noncurrent versions, and may then exceed the number of files.
  const versions = status.formerVersions?.count ?? 0;
  const label = versions > 0 ? labels.versions : labels.files;
  // They also include folder markers. If everything would be lost, say the number that is shown beside this text.
  const shown = shownFileCount(status) + versions;
  const countText = (files: number) => label(files === status.files.total + versions && shown > 0 ? shown : files);
  const lossOf = ({ files, bytes, stopsCluster, stopsWrites, losesVoterWithKey }: DomainCostJson) => {
    if (files === 0 && losesVoterWithKey === true) return labels.losesVoterWithKey;
    if (files === 0) return stopsCluster ? labels.stops : labels.stopsWrites;
    // A client sees rounded sizes, in which small ones are zero.
    const lost = bytes === 0 ? countText(files) : `${countText(files)} (${statusSizeText(bytes, status, locale)})`;
    if (stopsCluster) return labels.losesAndStops(lost);
    return stopsWrites === true ? labels.losesAndStopsWrites(lost) : labels.loses(lost);
  };
  const effectOf = (cost: DomainCostJson) =>
    cost.losesKey === true ? `${lossOf(cost)} ${labels.losesKey}` : lossOf(cost);
  // To name only one of several that cost the same would suggest that the others may fail.
  const clausesOf = (domains: readonly DomainCostJson[], subject: (names: string) => string) =>
    [...new Set(notable(domains).map(effectOf))].map((effect) => {
      const names = domains.filter((domain) => effectOf(domain) === effect).map(({ name }) => name);
      return `${subject(new Intl.ListFormat(locale, { type: "disjunction" }).format(names))} ${effect}`;
    });
  const clauses = clausesOf(machines, labels.machine);
  if (worst !== undefined && status.nodes.filter(({ machine }) => machine === worst.name).length > 1) {
    if (disks.length === 0) clauses.push(labels.noDisk);
    clauses.push(...clausesOf(disks, labels.disk));
  }
  if (remote !== undefined) clauses.push(`${labels.remote(remote.name)} ${effectOf(remote)}`);
  const sentence = clauses.join("; ");
  return `${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}.`;
}

/** The worst domain, each one that stops the cluster, and the worst one that stops only writes. */
function notable(domains: readonly DomainCostJson[]): readonly DomainCostJson[] {
  const picked = [domains[0], domains.find(({ stopsCluster, stopsWrites }) => stopsWrites === true && !stopsCluster)];
  return domains.filter((domain) => domain.stopsCluster || picked.includes(domain));
}
