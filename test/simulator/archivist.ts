import { DepositoError } from "../../node/base/errors.ts";
import type { BlobId, NodeId } from "../../node/base/ids.ts";
import type { Command } from "../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import type { FileAttributes, FileRecord } from "../../node/catalog/model/types.ts";
import type { RulesChange } from "../../node/catalog/tables/rules.ts";
import { entryOf } from "../../node/catalog/versions/read-history.ts";
import type { Grant } from "../../node/service/request/grant.ts";
import type { Service } from "../../node/service/service.ts";
import { versionRefOf } from "../../node/service/versions/list-versions.ts";
import { bytesOf, callDoor } from "./client.ts";
import { mustBeKept } from "./kept-content.ts";
import { orderThrough } from "./ordering.ts";
import { SeededChance } from "./seeded-chance.ts";
import { noPreconditions, SimulatedClient } from "./simulated-client.ts";
import type { World } from "./world.ts";

const folder = "vault/";
const name = parseFileName(`${folder}a`);
const elsewhere = parseFileName("elsewhere");
const patienceMs = 30_000;
const lookEveryMs = 200;
/** Later than any clock of these worlds shows. */
const until = 1e14;
const locks: readonly FileAttributes[] = [{ isHeld: true }, { retention: { mode: "compliance", until } }];
const versioned: RulesChange = { hasLocks: true, s3Versions: "enabled", keepFormerMs: 500, removeAfterMs: null };
const unversioned: RulesChange = { hasLocks: null, s3Versions: null, keepFormerMs: null };
const rules = [versioned, unversioned, { s3Versions: "suspended" }, { removeAfterMs: 1 }] as const;

/**
 * A client with S3's versions and locks. What it has locked outlives all that it, its rules and operators can order, and the faults that
 * leave a copy.
 */
export class Archivist {
  readonly #world: World;
  readonly #random: SeededChance;
  #client: SimulatedClient | undefined;
  /** The values of locked versions that were acknowledged. */
  readonly #locked = new Map<BlobId, string>();
  #sent = 0;

  constructor(world: World) {
    this.#world = world;
    this.#random = new SeededChance(world.plan.seed, "archivist");
  }

  async run(isOver: () => boolean): Promise<void> {
    const { timeline, nodes } = this.#world;
    const random = this.#random;
    const client = await SimulatedClient.register(this.#world, random, isOver);
    this.#client = client;
    if (client === undefined) return;
    while (!isOver() && !(await isRuled(client, versioned))) await timeline.pause(lookEveryMs);
    for (; !isOver(); await timeline.pause(random.between(50, 600))) {
      const lot = random.next();
      const door = random.pick(nodes).id;
      if (lot < 0.5) await this.#deposit(client, door, random.pick([...locks, {}, {}]));
      else if (lot < 0.6) await isRuled(client, random.pick(rules));
      else if (lot < 0.65 && this.#locked.size > 0) await this.#removeClient(client, door);
      else await this.#attack(client, door, (commands) => [random.pick(commands)]);
    }
  }

  /** When all is quiet, everything is tried. */
  async attackAll(door: NodeId | undefined): Promise<void> {
    const client = this.#client;
    if (client === undefined || door === undefined) return;
    // Without the nodes that are lost the group may go by older rules still, which disable no client.
    const endMs = this.#world.timeline.nowMs + patienceMs;
    while (!(await this.#enable(client, door))) {
      if (this.#world.timeline.nowMs > endMs) return;
      await this.#world.timeline.pause(lookEveryMs);
    }
    if (!(await isRuled(client, versioned, door))) return;
    for (const lock of locks) await this.#deposit(client, door, lock);
    await isRuled(client, unversioned, door);
    await this.#attack(client, door, (commands) => commands);
  }

  /** Some time later. */
  async judge(): Promise<void> {
    const client = this.#client;
    if (client === undefined) return;
    for (const [blobId, value] of this.#locked)
      await mustBeKept(this.#world, client, {
        check: "LocksHold",
        what: `the locked version ${blobId} of ${name}`,
        value,
        find: async (service, grant) => {
          const found = (await versionsBy(service, grant)).find(({ blob }) => blob.blobId === blobId);
          if (found === undefined) throw new DepositoError("file-not-found", "it is no version any more");
          return await service.versions.retrieve(grant, versionRefOf(found));
        },
      });
    this.#world.coverage.count("versions locked", this.#locked.size);
  }

  async #deposit(client: SimulatedClient, door: NodeId, attributes: FileAttributes): Promise<void> {
    this.#sent += 1;
    const value = `archive-${this.#world.plan.seed}-${this.#sent}`;
    const answer = await client.deposit({ name, bytes: bytesOf(value), door, metadata: { attributes } });
    if (answer.type === "done" && locks.includes(attributes)) this.#locked.set(answer.value.record.blob.blobId, value);
  }

  /** Orders some of the commands that would end the newest versions, or their locks. */
  async #attack(
    client: SimulatedClient,
    door: NodeId,
    chosen: (commands: readonly Command[]) => readonly Command[],
  ): Promise<void> {
    const { hosts, timeline } = this.#world;
    const answer = await client.ask(versionsBy, door);
    if (answer.type !== "done" || answer.value.length === 0) return;
    const newest = answer.value.slice(0, locks.length);
    const at = hosts.doors.get(door)?.process.clock.wallMs() ?? 0;
    for (const command of chosen(newest.flatMap((version) => attacksOn(version, newest[0], at)))) {
      orderThrough(this.#world, door, command);
      await timeline.pause(lookEveryMs / 10);
    }
  }

  /** An operator's way to remove all that a client has. It is disabled by that. */
  async #removeClient(client: SimulatedClient, door: NodeId): Promise<void> {
    const { clientId } = client.credentials;
    await callDoor(this.#world, door, (service) => service.removeClient(clientId));
    await this.#enable(client, door);
  }

  async #enable({ credentials }: SimulatedClient, door: NodeId): Promise<boolean> {
    const enabled = { isDisabled: false };
    const answer = await callDoor(this.#world, door, (service) => service.editClient(credentials.clientId, enabled));
    return answer.type === "done";
  }
}

function attacksOn(version: FileRecord, now: FileRecord | undefined, at: number): readonly Command[] {
  const { clientId, name: standsAs } = version;
  const { position } = entryOf(version);
  const change = { clientId, name: standsAs, preconditions: noPreconditions, at, bypassesGovernance: true } as const;
  const edit = { type: "edit", ...change, replicas: undefined, contentType: undefined, ranking: [] } as const;
  return [
    { ...edit, newName: elsewhere },
    { ...edit, attributes: { retention: { mode: "governance", until: 0 } } },
    { ...edit, newName: name, replaces: now?.blob.blobId },
    { type: "remove", ...change, isPermanent: true },
    { type: "remove", ...change },
    { type: "remove-entry", clientId, name, entry: { type: "version", position }, at, bypassesGovernance: true },
  ];
}

async function isRuled(client: SimulatedClient, change: RulesChange, door?: NodeId): Promise<boolean> {
  return (await client.ask((service, grant) => service.rules.set(grant, folder, change), door)).type === "done";
}

/** The file as it is now, and its former versions, the newest first. */
async function versionsBy(service: Service, grant: Grant): Promise<readonly FileRecord[]> {
  const all = { of: { name }, onlyRemoved: false, after: undefined, limit: 1000 };
  return (await service.versions.list({ grant, ...all })).versions.map(({ record }) => record);
}
