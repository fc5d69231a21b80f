/** Writes data directories with many files directly, without running a cluster. */

import { randomBytes } from "node:crypto";
import { cpSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Credentials } from "../../cli/local/cluster-api.ts";
import {
  type ClientId,
  type LogIndex,
  logIndex,
  type NodeId,
  newBlobId,
  newClientId,
  newCommandId,
  newIncarnation,
  type ReplicaCount,
  term,
  writeSequence,
} from "../../node/base/ids.ts";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { applyEntries, foundingWrites, readMeta } from "../../node/catalog/apply/apply.ts";
import type { Command } from "../../node/catalog/commands/command-types.ts";
import { encodeProposal } from "../../node/catalog/commands/proposal-codec.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import type { MemberInfo } from "../../node/catalog/model/types.ts";
import { initialRole } from "../../node/catalog/placement/members.ts";
import { createFounding } from "../../node/consensus/membership/founding.ts";
import type { Entry } from "../../node/raft/types.ts";
import { openDataDirectory } from "../../node/storage/data-directory.ts";
import { systemDisk } from "../../node/storage/system/system-disk.ts";
import type { CatalogStore, DataDirectory, LogStore } from "../../node/storage/types.ts";
import type { ClusterMember } from "./cluster-member.ts";
import { SegmentWriter } from "./replicas-on-disk.ts";
import { sha256Of } from "./sha256.ts";

const entriesPerWrite = 256;
const writesPerSync = 100;
/** How many applied entries a busy node keeps in its log. */
export const logEntries = 10_000;

export interface FillOptions {
  readonly clusterName: string;
  readonly members: readonly Omit<MemberInfo, "incarnation">[];
  /** The data directories of the nodes to fill. Other members get none. */
  readonly folders: ReadonlyMap<NodeId, string>;
  /** The client that owns the files. */
  readonly owner: Credentials;
  /** How many files are deposited. */
  readonly files: number;
  /** Replicas per file, placed round robin. */
  readonly replicas: number;
  /** Whether to write the blobs too. A running node checks for them. */
  readonly withBytes: boolean;
}

/** New credentials for the owner of the files. */
export function newOwner(): Credentials {
  return { clientId: newClientId(), secret: randomBytes(16).toString("hex") };
}

/** The name of one of the files, counted from 1. */
export function filledName(number: number): string {
  return `photos/${number % 1000}/${number}.jpg`;
}

interface FilledNode {
  readonly directory: DataDirectory;
  readonly catalog: CatalogStore;
  readonly log: LogStore;
}

/** Opens the data directory of one node. */
export function openNode(path: string, nodeId: NodeId): Promise<DataDirectory> {
  return openDataDirectory({
    path,
    nodeId,
    disk: systemDisk,
    logger: silentLogger,
    readApplied: (catalog) => readMeta(catalog).applied,
  });
}

/**
 * Bootstraps the cluster on blank directories, and leaves them as after `files` deposits: the commands are applied as
 * usual, the catalog has their rows, and the log has the latest entries. Only the first node gets the catalog;
 * `fillMembers` copies it to the others. The directories stay open. The last writes and the blobs are not synced.
 */
export async function fillNodes({
  clusterName,
  members,
  folders,
  owner,
  files,
  replicas,
  withBytes,
}: FillOptions): Promise<readonly DataDirectory[]> {
  const founding = createFounding(
    clusterName,
    members.map((member) => ({ ...member, incarnation: newIncarnation() })),
  );
  const first = foundingWrites(founding);
  const nodes: FilledNode[] = [];
  const segmentWriters = new Map<NodeId, SegmentWriter>();
  for (const { id, incarnation } of founding.members) {
    const folder = folders.get(id);
    if (folder === undefined) continue;
    const directory = await openNode(folder, id);
    await directory.claim(incarnation);
    await directory.bootstrap(founding, first.writes, first.meta.applied);
    const { catalog, log } = await directory.open();
    if (catalog === undefined) throw new Error(`${folder} has no catalog`);
    if (withBytes) segmentWriters.set(id, new SegmentWriter(folder));
    nodes.push({ directory, catalog, log });
  }
  const [firstNode] = nodes;
  if (firstNode === undefined) throw new Error("there is no node to fill");
  let { meta } = first;
  const lastIndex = meta.applied.index + 1 + files;
  const logged = Math.max(meta.applied.index, lastIndex - logEntries);
  const commandAt = commandsOf(owner, founding.members, replicas as ReplicaCount, meta.applied.index);
  for (let writes = 0; meta.applied.index < lastIndex; writes++) {
    const { index } = meta.applied;
    if (index === logged) for (const { log } of nodes) await log.reset(meta.applied);
    const through = Math.min(index + entriesPerWrite, index < logged ? logged : lastIndex);
    const commands = Array.from({ length: through - index }, (_, at) => commandAt(index + 1 + at));
    const entries = commands.map((command, at) => entryOf(index + 1 + at, command));
    for (const command of commands) writeReplicas(command, segmentWriters);
    const applied = applyEntries(firstNode.catalog, meta, entries);
    const refused = applied.results.find(({ outcome }) => outcome.type === "refused");
    if (refused !== undefined) throw new Error(`refused: ${JSON.stringify(refused.outcome)}`);
    meta = applied.meta;
    // Like a real node, sync only now and then, and not at the end.
    const sync = writes % writesPerSync === 0;
    const hardState = { term: term(1), votedFor: undefined };
    if (index >= logged) await Promise.all(nodes.map(({ log }) => log.persist({ hardState, append: entries })));
    await firstNode.catalog.write(applied.writes, { sync });
  }
  for (const writer of segmentWriters.values()) writer.flush();
  return nodes.map(({ directory }) => directory);
}

/** Fills the members of a cluster that has not started yet, and closes their directories so that it can start. */
export async function fillMembers(
  members: readonly ClusterMember[],
  { owner, files, replicas }: Pick<FillOptions, "owner" | "files" | "replicas">,
): Promise<void> {
  const directories = await fillNodes({
    clusterName: "test",
    members: members.map(({ node }) => ({ ...node, ...initialRole(node.role), id: node.id as NodeId })),
    folders: new Map(members.map(({ id, dataDir }) => [id as NodeId, dataDir])),
    owner,
    files,
    replicas,
    withBytes: true,
  });
  await Promise.all(directories.map((directory) => directory.close()));
  const [first = "", ...others] = members.map(({ dataDir }) => catalogIn(dataDir));
  for (const other of others) {
    rmSync(other, { recursive: true });
    cpSync(first, other, { recursive: true });
  }
}

/** The catalog folder of a bootstrapped node. */
function catalogIn(dataDir: string): string {
  const name = readdirSync(dataDir).find((each) => each.startsWith("catalog-"));
  if (name === undefined) throw new Error(`${dataDir} has no catalog`);
  return join(dataDir, name);
}

function entryOf(index: number, command: Command): Entry {
  const data = encodeProposal({ id: newCommandId(), basis: logIndex(index - 1), command });
  return { index: logIndex(index), term: term(1), kind: "command", data };
}

/** Maps a log index to its command: the client's registration right after `foundingIndex`, and then its deposits. */
function commandsOf(
  { clientId: owner, secret }: Credentials,
  members: readonly MemberInfo[],
  replicas: ReplicaCount,
  foundingIndex: LogIndex,
): (index: number) => Command {
  const clientId = owner as ClientId;
  const secretHash = sha256Of(Buffer.from(secret));
  return (index) => {
    const at = 1_700_000_000_000;
    const number = index - foundingIndex - 1;
    if (number === 0) return { type: "register-client", clientId, secretHash, label: "filled", at };
    const name = filledName(number);
    const holders = Array.from({ length: replicas }, (_, each) => members[(number + each) % members.length]?.id);
    return {
      type: "deposit",
      clientId,
      name: parseFileName(name),
      blobId: newBlobId(),
      sizeBytes: name.length,
      sha256: sha256Of(Buffer.from(name)),
      contentType: "image/jpeg",
      replicas,
      defaultReplicas: replicas,
      copies: holders.flatMap((node) =>
        node === undefined ? [] : { node, membershipEpoch: foundingIndex, writeSequence: writeSequence(1) },
      ),
      ranking: [],
      preconditions: { ifMatch: undefined, ifNoneMatch: undefined },
      at,
    };
  };
}

/** The content of each file is its name. */
function writeReplicas(command: Command, segmentWriters: ReadonlyMap<NodeId, SegmentWriter>): void {
  if (command.type !== "deposit" || command.blobId === undefined) return;
  const { name, copies, blobId } = command;
  for (const { node, writeSequence } of copies)
    segmentWriters.get(node)?.put({ ...command, blobId, writeSequence }, Buffer.from(name));
}
