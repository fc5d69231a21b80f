/** Says what uses the space, from stored totals and the nodes' statuses. It reads no file's record. */

import { filterPaced } from "../../base/flow/pacer.ts";
import { type BucketTotals, decodeBucketTotals } from "../../catalog/tables/bucket-totals.ts";
import { prefixRange } from "../../catalog/tables/key-space.ts";
import { bucketTotalsKey, keyAfter, parseBucketKey, rangeFrom } from "../../catalog/tables/keys.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import { usableBytesOf } from "../../maintenance/disk/capacity.ts";
import type { NodeStatus } from "../../peers/streams/node-status.ts";
import type { ServiceOptions } from "../options.ts";
import { bucketTotalsFor } from "../read/bucket-usage.ts";
import type { Moment } from "../request/cleanup.ts";
import type { Grant } from "../request/grant.ts";
import { lackOf } from "../request/missing-right.ts";

type Options = Pick<ServiceOptions, "replication" | "gossip" | "clock" | "limits">;
export type SpaceOperations = ReturnType<typeof spaceOperations>;

interface FolderTotals extends BucketTotals {
  readonly folder: string;
}

export function spaceOperations(options: Options) {
  const { replication, clock } = options;
  return {
    now: (): Moment => ({ index: replication.applied, at: Math.floor(clock.wallMs()) }),
    folders: (grant: Grant, after: string | undefined, limit: number) => folderTotals(options, grant, after, limit),
    /** Only an operator may learn exact sizes of what other clients store. */
    disks: (grant: Grant) => (grant.isOperator ? diskTotals(options, grant) : undefined),
    /** Only for `deposito lend`, because it shows the disk's free space to a limited key. */
    lent: (grant: Grant, bucket: string) => lentSpace(options, grant, bucket),
  };
}

/**
 * The room that the quota and the disk leave for the bucket. Unfinished uploads count as free: otherwise each retry of
 * a file that never fits would be reported as a filling disk.
 */
function lentSpace({ replication, gossip, limits }: Options, grant: Grant, bucket: string) {
  const { bytes = 0, quotaBytes } = readClient(replication.catalog, grant.clientId) ?? {};
  const usedBytes = bucketTotalsFor(replication.catalog, grant, bucket)?.current.bytes;
  const [node] = replication.members();
  const status = node && gossip.of(node.id)?.status;
  if (quotaBytes === undefined || usedBytes === undefined || status === undefined) return undefined;
  const totalBytes = Math.max(usedBytes, Math.min(quotaBytes, bytes + usableBytesOf(status.freeBytes, limits)));
  return { freeBytes: totalBytes - usedBytes, totalBytes };
}

/**
 * The top-level folders that hold anything and that the caller may list whole.
 * @throws {DepositoError} `forbidden`
 */
async function folderTotals(
  { replication: { catalog } }: Options,
  grant: Grant,
  after: string | undefined,
  limit: number,
): Promise<{ readonly folders: readonly FolderTotals[]; readonly next: string | undefined }> {
  const prefixes = grant.narrowPrefix("");
  if (prefixes.length === 0) throw lackOf(grant, "list", "", { isPrefix: true });
  const folders: FolderTotals[] = [];
  const isShown = ({ folder }: FolderTotals) => grant.mayAlso("list", folder, { isPrefix: true });
  for (const prefix of prefixes) {
    const whole = prefixRange(Buffer.from(bucketTotalsKey(grant.clientId, prefix)));
    const range = after === undefined ? whole : rangeFrom(whole, keyAfter(bucketTotalsKey(grant.clientId, after)));
    for await (const rows of rangePages({ catalog }, range)) {
      const read = rows.map(({ key, value }) => ({ folder: parseBucketKey(key).bucket, ...decodeBucketTotals(value) }));
      folders.push(...(await filterPaced(grant.pacer, read, isShown)));
      grant.requireCurrent();
      if (folders.length > limit) return { folders: folders.slice(0, limit), next: folders[limit - 1]?.folder };
    }
  }
  return { folders, next: undefined };
}

/** What the disks hold besides one copy of the caller's own data. */
function diskTotals({ replication, gossip }: Options, { clientId }: Grant) {
  const totals = replication.totals();
  const own = readClient(replication.catalog, clientId);
  const nodes = replication.members().map(({ id }) => ({
    id,
    status: gossip.of(id)?.status,
    replicaBytes: totals.nodes.get(id)?.bytes ?? 0,
  }));
  const reported = (read: (status: NodeStatus) => number | undefined) =>
    nodes.reduce((sum, { status }) => sum + ((status && read(status)) ?? 0), 0);
  const extraBytes = nodes.reduce((sum, node) => sum + node.replicaBytes, 0) - totals.bytes;
  // A sole node has no further replica. Its blobs exceed their files by what encryption adds.
  const sealBytes = nodes.length === 1 ? Math.max(0, extraBytes) : 0;
  return {
    otherClientsBytes: Math.max(0, totals.bytes - (own?.bytes ?? 0) - (own?.noncurrent?.bytes ?? 0)),
    furtherReplicaBytes: extraBytes - sealBytes,
    resumableBytes: reported(({ overhead }) => overhead?.resumableBytes),
    setAsideBytes: reported(({ setAside }) => setAside?.bytes),
    reclaimableBytes: reported(({ overhead }) => overhead?.deadBytes),
    metadataBytes: sealBytes + reported(({ overhead }) => overhead?.metadataBytes),
    reserveBytes: reported(({ overhead }) => overhead?.ballastBytes),
    unmeasuredNodes: nodes.filter(({ status }) => status?.overhead === undefined).map(({ id }) => id),
  };
}
