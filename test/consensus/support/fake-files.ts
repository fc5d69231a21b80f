/** Creates file records without blobs, so that tests can check replica placement without the service layer. */

import assert from "node:assert/strict";
import {
  type BlobId,
  type ClientId,
  type NodeId,
  newBlobId,
  newClientId,
  type ReplicaCount,
  type Sha256,
  writeSequence,
} from "../../../node/base/ids.ts";
import type { Copy } from "../../../node/catalog/commands/command-types.ts";
import { type FileName, isHidden, parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileRecord, TaskRow } from "../../../node/catalog/model/types.ts";
import { taskRange } from "../../../node/catalog/tables/keys.ts";
import { readFile, taskOfRow } from "../../../node/catalog/tables/read-rows.ts";
import type { Replication } from "../../../node/consensus/types.ts";
import { nextPosition } from "../../support/report-positions.ts";
import { registerClient } from "./node-disk.ts";

/** The parts of a node that `FakeFiles` uses. */
interface CatalogNode {
  readonly id: NodeId;
  readonly replicated: Replication;
}

const noPreconditions = { ifMatch: undefined, ifNoneMatch: undefined };

async function register(node: CatalogNode): Promise<ClientId> {
  const clientId = newClientId();
  assert.deepEqual(await node.replicated.propose(registerClient(clientId)), { type: "done" });
  return clientId;
}

/** Files whose bytes exist nowhere. Nodes report their replicas as if they had stored them. */
export class FakeFiles {
  readonly #coordinator: CatalogNode;
  readonly #clientId: ClientId;
  #writeSequence = 0;

  private constructor(coordinator: CatalogNode, clientId: ClientId) {
    this.#coordinator = coordinator;
    this.#clientId = clientId;
  }

  static async open(coordinator: CatalogNode): Promise<FakeFiles> {
    return new FakeFiles(coordinator, await register(coordinator));
  }

  /** Without `replicas`, the file gets the default count of 2. */
  async deposit(
    name: string,
    holders: readonly NodeId[],
    replicas: number | undefined,
    sizeBytes = 1,
  ): Promise<BlobId> {
    const blobId = newBlobId();
    const epochs = new Map(this.#coordinator.replicated.members().map(({ id, membershipEpoch: epoch }) => [id, epoch]));
    const copies = holders.map((node): Copy => {
      const epoch = epochs.get(node);
      assert.ok(epoch, `${node} is not a member`);
      return { node, membershipEpoch: epoch, writeSequence: writeSequence(++this.#writeSequence) };
    });
    const outcome = await this.#coordinator.replicated.propose({
      type: "deposit",
      clientId: this.#clientId,
      name: isHidden(name) ? (name as FileName) : parseFileName(name),
      blobId,
      sizeBytes,
      sha256: "ab".repeat(32) as Sha256,
      contentType: undefined,
      replicas: replicas as ReplicaCount | undefined,
      defaultReplicas: 2 as ReplicaCount,
      copies,
      ranking: [],
      preconditions: noPreconditions,
      at: 1,
    });
    assert.equal(outcome.type, "deposited", JSON.stringify(outcome));
    return blobId;
  }

  record(name: string): FileRecord {
    const record = readFile(this.#coordinator.replicated.catalog, this.#clientId, parseFileName(name));
    assert.ok(record, name);
    return record;
  }

  /** Lists present holders as `n1`, missing ones as `n1?`. */
  holders(name: string): string {
    const texts = this.record(name).holders.map(({ node, state }) => (state === "present" ? node : `${node}?`));
    return texts.sort().join(" ");
  }

  /** Makes `node` report every replica that is assigned to it as created. */
  serveTasksOn(node: CatalogNode): void {
    const { replicated } = node;
    const reportMade = (row: TaskRow) => {
      if (row.state !== "missing") return;
      const report = {
        type: "made",
        blobId: row.blob.blobId,
        writeSequence: writeSequence(++this.#writeSequence),
      } as const;
      const made = replicated.propose({
        type: "report-replicas",
        node: node.id,
        membershipEpoch: replicated.epoch,
        position: nextPosition(),
        reports: [report],
      });
      made.catch(() => undefined); // the test may stop while this is in flight
    };
    replicated.onLocalTasks((rows) => rows.forEach(reportMade));
    // Also handle the replicas that were assigned earlier.
    const localTasks = { ...taskRange(node.id, undefined), limit: 10_000 };
    void replicated.catalog.range(localTasks).then((rows) => rows.map(taskOfRow).forEach(reportMade));
  }
}
