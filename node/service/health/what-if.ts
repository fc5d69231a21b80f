/**
 * Predicts the effect of switching off a set of nodes and remotes, from the current replica placement: whether a
 * majority would remain, whether writes would go on, and which files would be at risk or unreadable.
 */

import { DepositoError } from "../../base/errors.ts";
import type { Throttle } from "../../base/flow/background-throttle.ts";
import type { NodeId } from "../../base/ids.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { RemoteId } from "../../catalog/model/remote-types.ts";
import { clusterKeyIdOf } from "../../catalog/model/seal.ts";
import { readRemotes } from "../../catalog/remotes/read-remotes.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import { listedFile } from "../../catalog/tables/listed-file.ts";
import type { Row } from "../../catalog/tables/read-rows.ts";
import {
  fileConditionOf,
  type HolderId,
  type Reachability,
  reachabilityOfHolder,
} from "../../maintenance/health/file-state.ts";
import { currentKeys, keysWithout } from "../../maintenance/health/key-state.ts";
import { currentRemotes } from "../../maintenance/health/remote-state.ts";
import {
  addRisk,
  type FilesAtRisk,
  noFilesAtRisk,
  type RiskCounter,
  riskByCondition,
} from "../../maintenance/health/risk-counter.ts";
import { throttledScan } from "../../maintenance/holder/throttled-scan.ts";
import { currentNodes } from "../file-health/file-health.ts";
import type { ServiceOptions } from "../options.ts";
import type { NodeChoiceOptions } from "../placement/choose-nodes.ts";
import type { Grant } from "../request/grant.ts";
import { scanScope } from "../request/scan-scope.ts";
import { type Forecast, forecast, type Harm, harmOfStop } from "./forecast.ts";
import { currentQuorums } from "./gather-facts.ts";
import { isLostWith } from "./store-machine.ts";

export interface WhatIfRequest {
  /** Undefined for an operator's request, which covers all files. */
  readonly grant: Grant | undefined;
  readonly nodes: readonly NodeId[];
  readonly remotes?: readonly RemoteId[];
  readonly isAborted: () => boolean;
}

/** The predicted state of the cluster without the given nodes. */
export interface WhatIf extends Forecast {
  /** The worst harm that stopping the nodes would do. Undefined if the nodes may stop. */
  readonly harm: Harm | undefined;
  /**
   * The names of the remotes that would go off with the nodes, because they lie on the nodes' disks or machines. For an
   * operator, the list includes mirrors.
   */
  readonly hostedRemotes: readonly string[];
  readonly files: FilesAtRisk;
  /** The affected files of a client by top-level folder (the name up to the first `/`). Empty for operators. */
  readonly folders: ReadonlyMap<string, FilesAtRisk>;
  /** The names of the first few files of a client that would be unreadable. */
  readonly names: readonly FileName[];
}

type Options = NodeChoiceOptions &
  Pick<ServiceOptions, "defaultReplicas" | "peerAddressOf"> & { readonly throttle: Throttle };

const maxNames = 100;

/** @throws {DepositoError} `node-not-found`, `no-quorum`; `upload-aborted` if the client disconnects */
export async function whatIf(
  options: Options,
  riskCounter: Pick<RiskCounter, "assumingDown">,
  { grant, nodes, remotes = [], isAborted }: WhatIfRequest,
): Promise<WhatIf> {
  const { replication } = options;
  const unknownNode = nodes.find((node) => !replication.members().some(({ id }) => id === node));
  if (unknownNode !== undefined)
    throw new DepositoError("node-not-found", `there is no node ${unknownNode} in the cluster`);
  const quorums = currentQuorums(options);
  const hosted = currentRemotes(replication, options.gossip)
    .flatMap((remote) => [remote, ...((grant === undefined && remote.mirrors) || [])])
    .filter((store) => isLostWith(nodes, store, quorums, options.peerAddressOf))
    .map(({ record }) => record);
  const off = new Set<HolderId>([...nodes, ...remotes, ...hosted.map(({ id }) => id)]);
  const affected =
    grant === undefined
      ? { files: await riskCounter.assumingDown(off), folders: new Map(), names: [] }
      : await clientFiles(options, off, grant, isAborted);
  // Counting can take minutes, in which another node may fail.
  const facts = { quorums: currentQuorums(options) };
  // `unreadable` includes the lost files, which no running node makes readable. Only the others speak against a stop.
  const areReadable = affected.files.unreadable === affected.files.lost;
  return {
    ...forecast(facts, nodes),
    ...affected,
    hostedRemotes: hosted.map(({ name }) => name),
    harm: harmOfStop(facts, nodes, { areReadable }),
  };
}

async function clientFiles(
  options: Options,
  off: ReadonlySet<HolderId>,
  grant: Grant,
  isAborted: () => boolean,
): Promise<Pick<WhatIf, "files" | "folders" | "names">> {
  const nodes = currentNodes(options);
  const reach = new Map<HolderId, Reachability>();
  for (const { id } of [...nodes.members, ...readRemotes(options.replication.catalog)]) {
    const now = reachabilityOfHolder(nodes, id);
    reach.set(id, now === "here" && off.has(id) ? "away" : now);
  }
  const keys = keysWithout(currentKeys(options.replication, options.gossip), off);
  let files = noFilesAtRisk;
  const folders = new Map<string, FilesAtRisk>();
  const names: FileName[] = [];
  const { clientId } = grant;
  const scope = grant.listsAnything ? scanScope(options.replication.catalog, grant, "") : undefined;
  if (scope === undefined) return { files, folders, names };
  const range = fileRange(clientId, scope.prefix, undefined);
  const scan = { range, isAborted, read: (row: Row) => listedFile(clientId, row) };
  for await (const page of throttledScan({ throttle: options.throttle, replication: scope }, scan)) {
    for (const file of page) {
      const key = keys.find(({ id }) => id === clusterKeyIdOf(file.blob));
      const counted = riskByCondition[fileConditionOf(file, (node) => reach.get(node) ?? "gone", nodes.members, key)];
      // `short` counts every file that is not safe, so this skips the healthy ones.
      if (counted.short === 0) continue;
      const { name } = file;
      files = addRisk(files, counted, 1);
      const prefix = name.slice(0, name.indexOf("/") + 1);
      folders.set(prefix, addRisk(folders.get(prefix) ?? noFilesAtRisk, counted, 1));
      if (counted.unreadable > 0 && names.length < maxNames) names.push(name);
    }
  }
  return { files, folders, names };
}
