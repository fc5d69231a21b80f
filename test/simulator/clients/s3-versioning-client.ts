import { isDeepStrictEqual } from "node:util";
import type { NodeId } from "../../../node/base/ids.ts";
import { type FileName, parseFileName } from "../../../node/catalog/model/names.ts";
import { modifiedAtOf } from "../../../node/catalog/model/record-updates.ts";
import type { RulesChange } from "../../../node/catalog/tables/rules.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import type { Service } from "../../../node/service/service.ts";
import { markerIdOf, parseVersionId, versionIdOf } from "../../../node/service/versions/s3-version-id.ts";
import { assertCheck } from "../checkers/violation.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { settleTimeoutMs, waitUntil } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";
import { bytesOf, callNode } from "./call-node.ts";
import { noPreconditions, SimulatedClient } from "./simulated-client.ts";

const bucket = "versioned/";
/** At the end a rule keeps nothing here, but each name has a version under legal hold. */
const heldFolder = `${bucket}held/`;
const pollIntervalMs = 200;
/** Two rounds of the leader's expiry and eviction. */
const expiryWaitMs = 22_000;

/** A line of S3's list of versions. */
interface ListedVersion {
  readonly id: string;
  readonly isMarker: boolean;
  readonly at: number;
}

/**
 * A client with a versioned bucket. It gives each name a short history, and then leaves it alone. What S3 lists of that name stays
 * as it is, with ids and times: through faults, the migration to level 4, full disks and a quota that is too small.
 */
export class S3VersioningClient {
  readonly #world: World;
  readonly #random: SeededRandom;
  #client: SimulatedClient | undefined;
  /** Only names of which every change was acknowledged. */
  readonly #listed = new Map<FileName, readonly ListedVersion[]>();

  constructor(world: World) {
    this.#world = world;
    this.#random = new SeededRandom(world.plan.seed, "versioner");
  }

  async run(isDone: () => boolean): Promise<void> {
    const { timeline } = this.#world;
    const random = this.#random;
    const client = await SimulatedClient.register(this.#world, random, isDone);
    this.#client = client;
    if (client === undefined) return;
    while (!isDone() && !(await this.#setRules(bucket, { s3Versions: "enabled" })))
      await timeline.sleep(pollIntervalMs);
    for (let count = 0; !isDone(); count++) {
      await this.#write(client, parseFileName(`${random.happens(0.25) ? heldFolder : bucket}${count}`));
      if (this.#listed.size > 0) await this.#compare(random.pick([...this.#listed.keys()]));
      await timeline.sleep(random.between(50, 600));
    }
  }

  /** When all is quiet. */
  async verify(coordinator: NodeId | undefined): Promise<void> {
    const world = this.#world;
    const clientId = this.#client?.credentials.clientId;
    if (clientId === undefined || coordinator === undefined || this.#listed.size === 0) return;
    const tighten = async () =>
      (await this.#setRules(heldFolder, { keepFormerMs: 1 })) &&
      (await callNode(world, coordinator, (service) => service.editClient(clientId, { quotaBytes: 1 }))).type ===
        "done";
    await waitUntil(world, "a rule and a quota are set", settleTimeoutMs, tighten);
    await world.timeline.sleep(expiryWaitMs);
    for (const name of this.#listed.keys())
      await waitUntil(world, `the versions of ${name} are listed`, settleTimeoutMs, () => this.#compare(name));
    world.coverage.count("histories of S3 compared", this.#listed.size);
  }

  async #write(client: SimulatedClient, name: FileName): Promise<void> {
    const isHeld = name.startsWith(heldFolder);
    const metadata = isHeld ? { attributes: { isHeld } } : {};
    const versions = isHeld ? 1 : 2;
    for (let index = 0; index < versions; index++)
      if ((await client.deposit({ name, bytes: bytesOf(`${name}-${index}`), metadata })).type !== "done") return;
    const removed = await client.call((service, grant) => service.remove(name, { grant, ...noPreconditions }));
    let listing = removed.type === "done" ? await this.#list(name) : undefined;
    if (listing === undefined) return;
    const kinds = listing.map(({ isMarker }) => (isMarker ? "marker" : "version")).join();
    assertCheck(
      "HistoryStays",
      kinds === `marker${",version".repeat(versions)}`,
      () => `${name} was deleted, and has ${kinds}`,
    );
    if (!isHeld && this.#random.happens(0.5)) listing = await this.#undelete(name, listing);
    if (listing !== undefined) this.#listed.set(name, listing);
  }

  /** Deletes the marker by its id. */
  async #undelete(
    name: FileName,
    [marker, ...versions]: readonly ListedVersion[],
  ): Promise<readonly ListedVersion[] | undefined> {
    const id = marker && parseVersionId(marker.id);
    if (id === undefined) return undefined;
    const refusals = await this.#call((service, grant) =>
      service.versions.s3.remove({ grant, removals: [{ name, id }] }),
    );
    const listing = refusals?.size === 0 ? await this.#list(name) : undefined;
    if (listing === undefined) return undefined;
    // Level 3 gives the version another time.
    const comparable = (items: readonly ListedVersion[]) =>
      this.#world.plan.upgradesAfter === undefined ? items : items.map((item) => item.id);
    this.#assertSame(name, comparable(listing), comparable(versions));
    const record = await this.#call(
      async (service, grant) => (await service.list({ grant, ...listRequest(name) })).records,
    );
    const isBack =
      record === undefined || record.some((file) => file.name === name && versionIdOf(file) === versions[0]?.id);
    assertCheck("HistoryStays", isBack, () => `${name} is not back after its delete marker was deleted`);
    return listing;
  }

  /** False: there was no answer. */
  async #compare(name: FileName): Promise<boolean> {
    const listing = await this.#list(name);
    if (listing !== undefined) this.#assertSame(name, listing, this.#listed.get(name));
    return listing !== undefined;
  }

  #assertSame(name: FileName, found: unknown, expected: unknown): void {
    assertCheck("HistoryStays", isDeepStrictEqual(found, expected), () => {
      return `S3 lists ${name} as ${JSON.stringify(found)}, and not as ${JSON.stringify(expected)}`;
    });
  }

  async #list(name: FileName): Promise<readonly ListedVersion[] | undefined> {
    const page = await this.#call((service, grant) => service.versions.s3.list({ grant, ...listRequest(name) }));
    return page?.items.flatMap((item) => {
      if (item.type !== "entry" || item.entry.name !== name) return [];
      const { entry } = item;
      return entry.type === "marker"
        ? { id: markerIdOf(entry), isMarker: true, at: entry.at }
        : { id: versionIdOf(entry.record), isMarker: false, at: modifiedAtOf(entry.record) };
    });
  }

  async #setRules(folder: string, change: RulesChange): Promise<boolean> {
    return (await this.#call((service, grant) => service.rules.set(grant, folder, change))) !== undefined;
  }

  /** Undefined: there was no answer, or a refusal. */
  async #call<T>(work: (service: Service, grant: Grant) => Promise<T>): Promise<T | undefined> {
    const response = await this.#client?.call(work);
    return response?.type === "done" ? response.value : undefined;
  }
}

function listRequest(prefix: string) {
  return { prefix, delimiter: undefined, after: undefined, limit: 100 };
}
