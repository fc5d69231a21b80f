/**
 * A client that uses S3 versioning and object locks. A locked version must survive every command from the client, its
 * rules or an operator, and every fault that leaves a copy.
 */

import { DepositoError } from "../../../node/base/errors.ts";
import type { BlobId, NodeId } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import type { FileAttributes, FileRecord } from "../../../node/catalog/model/types.ts";
import type { RulesChange } from "../../../node/catalog/tables/rules.ts";
import { entryOf } from "../../../node/catalog/versions/read-history.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import type { Service } from "../../../node/service/service.ts";
import { versionRefOf } from "../../../node/service/versions/list-versions.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";
import { assertContentKept } from "./assert-content-kept.ts";
import { bytesOf, callNode } from "./call-node.ts";
import { proposeVia } from "./propose-via.ts";
import { noPreconditions, SimulatedClient } from "./simulated-client.ts";

const folder = "vault/";
const name = parseFileName(`${folder}a`);
const otherName = parseFileName("elsewhere");
const enableTimeoutMs = 30_000;
const pollIntervalMs = 200;
/** Later than any simulated clock gets. */
const until = 1e14;
const locks: readonly FileAttributes[] = [{ isHeld: true }, { retention: { mode: "compliance", until } }];
const versioned: RulesChange = { hasLocks: true, s3Versions: "enabled", restorableMs: 500, removeAfterMs: null };
const unversioned: RulesChange = { hasLocks: null, s3Versions: null, restorableMs: null };
const rules = [versioned, unversioned, { s3Versions: "suspended" }, { removeAfterMs: 1 }] as const;

export class ObjectLockClient {
  readonly #world: World;
  readonly #random: SeededRandom;
  #client: SimulatedClient | undefined;
  /** The values of locked versions that were acknowledged. */
  readonly #locked = new Map<BlobId, string>();
  #sent = 0;

  constructor(world: World) {
    this.#world = world;
    this.#random = new SeededRandom(world.plan.seed, "archivist");
  }

  async run(isDone: () => boolean): Promise<void> {
    const { timeline, nodes } = this.#world;
    const random = this.#random;
    const client = await SimulatedClient.register(this.#world, random, isDone);
    this.#client = client;
    if (client === undefined) return;
    while (!isDone() && !(await trySetRules(client, versioned))) await timeline.sleep(pollIntervalMs);
    for (; !isDone(); await timeline.sleep(random.between(50, 600))) {
      const roll = random.next();
      const coordinator = random.pick(nodes).id;
      if (roll < 0.5) await this.#deposit(client, coordinator, random.pick([...locks, {}, {}]));
      else if (roll < 0.6) await trySetRules(client, random.pick(rules));
      else if (roll < 0.65 && this.#locked.size > 0) await this.#removeClient(client, coordinator);
      else await this.#tryRemovals(client, coordinator, (commands) => [random.pick(commands)]);
    }
  }

  /** Tries every removal command, after the faults have healed. */
  async tryAllRemovals(coordinator: NodeId | undefined): Promise<void> {
    const client = this.#client;
    if (client === undefined || coordinator === undefined) return;
    const deadlineMs = this.#world.timeline.nowMs + enableTimeoutMs;
    while (!(await this.#enable(client, coordinator))) {
      if (this.#world.timeline.nowMs > deadlineMs) return;
      await this.#world.timeline.sleep(pollIntervalMs);
    }
    if (!(await trySetRules(client, versioned, coordinator))) return;
    for (const lock of locks) await this.#deposit(client, coordinator, lock);
    await trySetRules(client, unversioned, coordinator);
    await this.#tryRemovals(client, coordinator, (commands) => commands);
  }

  /** Checks that all locked versions are readable. Call it some time after `tryAllRemovals`. */
  async verify(): Promise<void> {
    const client = this.#client;
    if (client === undefined) return;
    for (const [blobId, value] of this.#locked)
      await assertContentKept(this.#world, client, {
        check: "LocksHold",
        what: `the locked version ${blobId} of ${name}`,
        value,
        find: async (service, grant) => {
          const found = (await listVersions(service, grant)).find(({ blob }) => blob.blobId === blobId);
          if (found === undefined) throw new DepositoError("file-not-found", "the version is not listed");
          return await service.versions.retrieve(grant, versionRefOf(found));
        },
      });
    this.#world.coverage.count("versions locked", this.#locked.size);
  }

  async #deposit(client: SimulatedClient, coordinator: NodeId, attributes: FileAttributes): Promise<void> {
    this.#sent += 1;
    const value = `archive-${this.#world.plan.seed}-${this.#sent}`;
    const response = await client.deposit({ name, bytes: bytesOf(value), coordinator, metadata: { attributes } });
    if (response.type === "done" && locks.includes(attributes))
      this.#locked.set(response.value.record.blob.blobId, value);
  }

  /** Proposes the selected commands that would delete the newest versions or release their locks. */
  async #tryRemovals(
    client: SimulatedClient,
    coordinator: NodeId,
    select: (commands: readonly Command[]) => readonly Command[],
  ): Promise<void> {
    const { hosts, timeline } = this.#world;
    const response = await client.call(listVersions, coordinator);
    if (response.type !== "done" || response.value.length === 0) return;
    const newest = response.value.slice(0, locks.length);
    const at = hosts.apis.get(coordinator)?.process.clock.wallMs() ?? 0;
    for (const command of select(newest.flatMap((version) => removalCommandsFor(version, newest[0], at)))) {
      proposeVia(this.#world, coordinator, command);
      await timeline.sleep(pollIntervalMs / 10);
    }
  }

  /** Tries to remove the client and all its files, as an operator. This disables the client, so it is enabled again. */
  async #removeClient(client: SimulatedClient, coordinator: NodeId): Promise<void> {
    const { clientId } = client.credentials;
    await callNode(this.#world, coordinator, (service) => service.removeClient(clientId));
    await this.#enable(client, coordinator);
  }

  async #enable({ credentials }: SimulatedClient, coordinator: NodeId): Promise<boolean> {
    const enabled = { isDisabled: false };
    const response = await callNode(this.#world, coordinator, (service) =>
      service.editClient(credentials.clientId, enabled),
    );
    return response.type === "done";
  }
}

function removalCommandsFor(version: FileRecord, current: FileRecord | undefined, at: number): readonly Command[] {
  const { clientId, name: storedName } = version;
  const { position } = entryOf(version);
  const change = { clientId, name: storedName, preconditions: noPreconditions, at, bypassesGovernance: true } as const;
  const edit = { type: "edit", ...change, replicas: undefined, contentType: undefined, ranking: [] } as const;
  return [
    { ...edit, newName: otherName },
    { ...edit, attributes: { retention: { mode: "governance", until: 0 } } },
    { ...edit, newName: name, replaces: current?.blob.blobId },
    { type: "remove", ...change, isPermanent: true },
    { type: "remove", ...change },
    { type: "remove-entry", clientId, name, entry: { type: "version", position }, at, bypassesGovernance: true },
  ];
}

async function trySetRules(client: SimulatedClient, change: RulesChange, coordinator?: NodeId): Promise<boolean> {
  return (await client.call((service, grant) => service.rules.set(grant, folder, change), coordinator)).type === "done";
}

/** The current and noncurrent versions of the file, newest first. */
async function listVersions(service: Service, grant: Grant): Promise<readonly FileRecord[]> {
  const query = { of: { name }, onlyRemoved: false, after: undefined, limit: 1000 };
  return (await service.versions.list({ grant, ...query })).versions.map(({ record }) => record);
}
