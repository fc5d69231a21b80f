import assert from "node:assert/strict";
import {
  type BlobId,
  type ClientId,
  type NodeId,
  newBlobId,
  newClientId,
  type ReplicaCount,
  type Sha256,
  staged,
} from "../../../node/base/ids.ts";
import type { Copy } from "../../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileRecord, TaskRow } from "../../../node/catalog/model/types.ts";
import { taskRange } from "../../../node/catalog/tables/keys.ts";
import { readFile, taskOfRow } from "../../../node/catalog/tables/read-rows.ts";
import type { Replication } from "../../../node/consensus/types.ts";
import { nextPosition } from "../../support/report-positions.ts";
import { registerClient } from "./node-disk.ts";
import type { ReplicationGroup } from "./replication-group.ts";

/** A node, as far as files are concerned. */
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

/** Files whose bytes no node has: nodes answer for them as if they had. */
export class FakeFiles {
  readonly #coordinator: CatalogNode;
  readonly #clientId: ClientId;
  #staged = 0;

  private constructor(coordinator: CatalogNode, clientId: ClientId) {
    this.#coordinator = coordinator;
    this.#clientId = clientId;
  }

  static async open(coordinator: CatalogNode): Promise<FakeFiles> {
    return new FakeFiles(coordinator, await register(coordinator));
  }

  async deposit(name: string, holders: readonly NodeId[], replicas: number, sizeBytes = 1): Promise<BlobId> {
    const blobId = newBlobId();
    const epochs = new Map(this.#coordinator.replicated.members().map(({ id, life: epoch }) => [id, epoch]));
    const copies = holders.map((node): Copy => {
      const epoch = epochs.get(node);
      assert.ok(epoch, `${node} is no member`);
      return { node, life: epoch, staged: staged(++this.#staged) };
    });
    const outcome = await this.#coordinator.replicated.propose({
      type: "deposit",
      clientId: this.#clientId,
      name: parseFileName(name),
      blobId,
      sizeBytes,
      sha256: "ab".repeat(32) as Sha256,
      contentType: undefined,
      replicas: replicas as ReplicaCount,
      defaultReplicas: 1 as ReplicaCount,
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

  /** Present holders as `n1`, missing ones as `n1?`. */
  holders(name: string): string {
    const texts = this.record(name).holders.map(({ node, state }) => (state === "present" ? node : `${node}?`));
    return texts.sort().join(" ");
  }

  /** What depots do at the end of a removal, who can prove replicas: once only doomed ones are left on `node`, they are forgotten. */
  async forgetDoomed(group: Pick<ReplicationGroup, "until">, node: NodeId): Promise<void> {
    const { replicated } = this.#coordinator;
    await group.until(`all that ${node} has is doomed`, () => {
      const rows = replicated.totals().nodes.get(node);
      return rows !== undefined && rows.doomed > 0 && rows.present + rows.missing === 0;
    });
    const epoch = replicated.members().find(({ id }) => id === node)?.life;
    assert.ok(epoch, `${node} is no member`);
    const rows = await replicated.catalog.range({ ...taskRange(node, undefined), limit: 10_000 });
    const blobIds = rows.map((row) => taskOfRow(row).blob.blobId);
    await replicated.propose({ type: "forget-replicas", node, life: epoch, blobIds });
  }

  /** From now on the node makes what it is asked for. */
  serveTasksOn(node: CatalogNode): void {
    const { replicated } = node;
    const reportMade = (row: TaskRow) => {
      if (row.state !== "missing") return;
      const report = { type: "made", blobId: row.blob.blobId, staged: staged(++this.#staged) } as const;
      const made = replicated.propose({
        type: "report-replicas",
        node: node.id,
        life: replicated.epoch,
        position: nextPosition(),
        reports: [report],
      });
      made.catch(() => undefined); // the group may be stopped while this is on its way
    };
    replicated.onLocalTasks((rows) => rows.forEach(reportMade));
    // And what was asked of it before.
    const localTasks = { ...taskRange(node.id, undefined), limit: 10_000 };
    void replicated.catalog.range(localTasks).then((rows) => rows.map(taskOfRow).forEach(reportMade));
  }
}
