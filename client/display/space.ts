/** Splits the used space into parts that add up, and names them, for `deposito du` and the console. */

import type { SpaceReport } from "../operations/space.ts";

const en = {
  current: "Current files",
  earlier: "Earlier versions",
  uploads: "Unfinished uploads",
  resumable: "Resumable uploads",
  others: "Other clients",
  replicas: "Further replicas",
  absent: "On a remote only, or lost",
  setAside: "Set aside by a restore",
  reclaimable: "Deleted, to be reused",
  metadata: "Metadata",
  reserve: "Reserve for a full disk",
  onDisks: "On the disks",
  total: "In all, without replicas",
  visible: "In the buckets that you may list whole",
  uncounted: "The sizes appear when all nodes are upgraded and the files are counted.",
  unmeasured: (nodes: string) => `Metadata and reserve are not known for ${nodes}.`,
};

const pt: typeof en = {
  current: "Arquivos atuais",
  earlier: "Versões anteriores",
  uploads: "Envios inacabados",
  resumable: "Envios retomáveis",
  others: "Outros clientes",
  replicas: "Réplicas adicionais",
  absent: "Só em um remoto, ou perdidos",
  setAside: "Separados por uma restauração",
  reclaimable: "Excluídos, a reutilizar",
  metadata: "Metadados",
  reserve: "Reserva para disco cheio",
  onDisks: "Nos discos",
  total: "No total, sem réplicas",
  visible: "Nos buckets que você pode listar por inteiro",
  uncounted: "Os tamanhos aparecem quando todos os nós estiverem atualizados e os arquivos, contados.",
  unmeasured: (nodes) => `Os metadados e a reserva de ${nodes} não são conhecidos.`,
};

export const spaceLabels = { en, pt };
export const spaceKinds = ["current", "earlier", "uploads"] as const;

type Part = readonly [name: Exclude<keyof typeof en, "uncounted" | "unmeasured">, bytes: number];

/** The last entry is the sum of the others. Only `absent` is negative. */
export function spaceParts({ folders, disks, isPartial }: SpaceReport): readonly Part[] {
  const own = spaceKinds.map((kind): Part => [kind, folders.reduce((sum, folder) => sum + folder[kind].bytes, 0)]);
  if (isPartial === true) return withSum("visible", own);
  if (disks === undefined) return withSum("total", own);
  const others: readonly Part[] = [
    ["resumable", disks.resumableBytes],
    ["others", disks.otherClientsBytes],
    [disks.furtherReplicaBytes < 0 ? "absent" : "replicas", disks.furtherReplicaBytes],
    ["setAside", disks.setAsideBytes],
    ["reclaimable", disks.reclaimableBytes],
    ["metadata", disks.metadataBytes],
    ["reserve", disks.reserveBytes],
  ];
  return withSum("onDisks", [...own, ...others.filter(([, bytes]) => bytes !== 0)]);
}

function withSum(name: Part[0], parts: readonly Part[]): readonly Part[] {
  return [...parts, [name, parts.reduce((sum, [, bytes]) => sum + bytes, 0)]];
}
