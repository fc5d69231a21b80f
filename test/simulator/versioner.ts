import { isDeepStrictEqual } from "node:util";
import type { NodeId } from "../../node/base/ids.ts";
import { type FileName, parseFileName } from "../../node/catalog/model/names.ts";
import { modifiedAtOf } from "../../node/catalog/model/record-updates.ts";
import type { RulesChange } from "../../node/catalog/tables/rules.ts";
import type { Grant } from "../../node/service/request/grant.ts";
import type { Service } from "../../node/service/service.ts";
import { markerIdOf, parseVersionId, versionIdOf } from "../../node/service/versions/s3-version-id.ts";
import { bytesOf, callDoor } from "./client.ts";
import { SeededChance } from "./seeded-chance.ts";
import { noPreconditions, SimulatedClient } from "./simulated-client.ts";
import { must } from "./violation.ts";
import { quietLimitMs, until } from "./waiting.ts";
import type { World } from "./world.ts";

const bucket = "versioned/";
/** At the end a rule keeps nothing here, but each name has a version under legal hold. */
const held = `${bucket}held/`;
const lookEveryMs = 200;
/** Two rounds of the leader's expiry and eviction. */
const roundsMs = 22_000;

/** A line of S3's list of versions. */
interface Line {
  readonly id: string;
  readonly isMarker: boolean;
  readonly at: number;
}

/**
 * A client with a versioned bucket. It gives each name a short history, and then leaves it alone. What S3 lists of that name stays
 * as it is, with ids and times: through faults, the migration to level 4, full disks and a quota that is too small.
 */
export class Versioner {
  readonly #world: World;
  readonly #random: SeededChance;
  #client: SimulatedClient | undefined;
  /** Only names of which every change was acknowledged. */
  readonly #listed = new Map<FileName, readonly Line[]>();

  constructor(world: World) {
    this.#world = world;
    this.#random = new SeededChance(world.plan.seed, "versioner");
  }

  async run(isOver: () => boolean): Promise<void> {
    const { timeline } = this.#world;
    const random = this.#random;
    const client = await SimulatedClient.register(this.#world, random, isOver);
    this.#client = client;
    if (client === undefined) return;
    while (!isOver() && !(await this.#rule(bucket, { s3Versions: "enabled" }))) await timeline.pause(lookEveryMs);
    for (let count = 0; !isOver(); count++) {
      await this.#write(client, parseFileName(`${random.happens(0.25) ? held : bucket}${count}`));
      if (this.#listed.size > 0) await this.#compare(random.pick([...this.#listed.keys()]));
      await timeline.pause(random.between(50, 600));
    }
  }

  /** When all is quiet. */
  async judge(door: NodeId | undefined): Promise<void> {
    const world = this.#world;
    const clientId = this.#client?.credentials.clientId;
    if (clientId === undefined || door === undefined || this.#listed.size === 0) return;
    const tighten = async () =>
      (await this.#rule(held, { keepFormerMs: 1 })) &&
      (await callDoor(world, door, (service) => service.editClient(clientId, { quotaBytes: 1 }))).type === "done";
    await until(world, "a rule and a quota are set", quietLimitMs, tighten);
    await world.timeline.pause(roundsMs);
    for (const name of this.#listed.keys())
      await until(world, `the versions of ${name} are listed`, quietLimitMs, () => this.#compare(name));
    world.coverage.count("histories of S3 compared", this.#listed.size);
  }

  async #write(client: SimulatedClient, name: FileName): Promise<void> {
    const isHeld = name.startsWith(held);
    const metadata = isHeld ? { attributes: { isHeld } } : {};
    const versions = isHeld ? 1 : 2;
    for (let at = 0; at < versions; at++)
      if ((await client.deposit({ name, bytes: bytesOf(`${name}-${at}`), metadata })).type !== "done") return;
    const removed = await client.ask((service, grant) => service.remove(name, { grant, ...noPreconditions }));
    let lines = removed.type === "done" ? await this.#list(name) : undefined;
    if (lines === undefined) return;
    const kinds = lines.map(({ isMarker }) => (isMarker ? "marker" : "version")).join();
    must(
      "HistoryStays",
      kinds === `marker${",version".repeat(versions)}`,
      () => `${name} was deleted, and has ${kinds}`,
    );
    if (!isHeld && this.#random.happens(0.5)) lines = await this.#undelete(name, lines);
    if (lines !== undefined) this.#listed.set(name, lines);
  }

  /** Deletes the marker by its id. */
  async #undelete(name: FileName, [marker, ...versions]: readonly Line[]): Promise<readonly Line[] | undefined> {
    const id = marker && parseVersionId(marker.id);
    if (id === undefined) return undefined;
    const refusals = await this.#ask((service, grant) =>
      service.versions.s3.remove({ grant, removals: [{ name, id }] }),
    );
    const lines = refusals?.size === 0 ? await this.#list(name) : undefined;
    if (lines === undefined) return undefined;
    // Level 3 gives the version another time.
    const facts = (some: readonly Line[]) =>
      this.#world.plan.upgradesAfter === undefined ? some : some.map((line) => line.id);
    this.#mustBeSame(name, facts(lines), facts(versions));
    const record = await this.#ask(async (service, grant) => (await service.list({ grant, ...all(name) })).records);
    const isBack =
      record === undefined || record.some((each) => each.name === name && versionIdOf(each) === versions[0]?.id);
    must("HistoryStays", isBack, () => `${name} is not back after its delete marker was deleted`);
    return lines;
  }

  /** False: there was no answer. */
  async #compare(name: FileName): Promise<boolean> {
    const lines = await this.#list(name);
    if (lines !== undefined) this.#mustBeSame(name, lines, this.#listed.get(name));
    return lines !== undefined;
  }

  #mustBeSame(name: FileName, found: unknown, expected: unknown): void {
    must("HistoryStays", isDeepStrictEqual(found, expected), () => {
      return `S3 lists ${name} as ${JSON.stringify(found)}, and not as ${JSON.stringify(expected)}`;
    });
  }

  async #list(name: FileName): Promise<readonly Line[] | undefined> {
    const page = await this.#ask((service, grant) => service.versions.s3.list({ grant, ...all(name) }));
    return page?.items.flatMap((line) => {
      if (line.type !== "entry" || line.entry.name !== name) return [];
      const { entry } = line;
      return entry.type === "marker"
        ? { id: markerIdOf(entry), isMarker: true, at: entry.at }
        : { id: versionIdOf(entry.record), isMarker: false, at: modifiedAtOf(entry.record) };
    });
  }

  async #rule(folder: string, change: RulesChange): Promise<boolean> {
    return (await this.#ask((service, grant) => service.rules.set(grant, folder, change))) !== undefined;
  }

  /** Undefined: there was no answer, or a refusal. */
  async #ask<T>(work: (service: Service, grant: Grant) => Promise<T>): Promise<T | undefined> {
    const answer = await this.#client?.ask(work);
    return answer?.type === "done" ? answer.value : undefined;
  }
}

function all(prefix: string) {
  return { prefix, delimiter: undefined, after: undefined, limit: 100 };
}
