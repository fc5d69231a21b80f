/**
 * A client with a versioned bucket, which gives each name a short version history and then leaves it alone. S3's
 * listing of that history, including ids and times, must survive faults, upgrades, full disks and an
 * exceeded quota.
 */

import { isDeepStrictEqual } from "node:util";
import type { NodeId } from "../../../node/base/ids.ts";
import { type FileName, parseFileName } from "../../../node/catalog/model/names.ts";
import { modifiedAtOf } from "../../../node/catalog/model/record-updates.ts";
import type { RulesChange } from "../../../node/catalog/tables/rules.ts";
import { markerIdOf, parseVersionId, versionIdOf } from "../../../node/catalog/versions/s3-version-id.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import type { Service } from "../../../node/service/service.ts";
import { assertCheck } from "../checkers/violation.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { settleTimeoutMs, waitUntil } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";
import { bytesOf, callNode } from "./call-node.ts";
import { noPreconditions, SimulatedClient } from "./simulated-client.ts";

const bucket = "versioned/";
/** At the end, a rule expires everything in this folder, but each name has a version under legal hold. */
const heldFolder = `${bucket}held/`;
const pollIntervalMs = 200;
/** Two passes of the leader's expiry and eviction. */
const expiryWaitMs = 22_000;

/** An entry in S3's version listing. */
interface ListedVersion {
  readonly id: string;
  readonly isMarker: boolean;
  readonly at: number;
}

export class S3VersioningClient {
  readonly #world: World;
  readonly #random: SeededRandom;
  #client: SimulatedClient | undefined;
  /** Contains only names whose changes were all acknowledged. */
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

  /** Call this after the faults have healed. */
  async verify(coordinator: NodeId | undefined): Promise<void> {
    const world = this.#world;
    const clientId = this.#client?.credentials.clientId;
    if (clientId === undefined || coordinator === undefined || this.#listed.size === 0) return;
    const tighten = async () =>
      (await this.#setRules(heldFolder, { restorableMs: 1 })) &&
      (await callNode(world, coordinator, (service) => service.editClient(clientId, { quotaBytes: 1 }))).type ===
        "done";
    await waitUntil(world, "a rule and a quota are set", settleTimeoutMs, tighten);
    await world.timeline.sleep(expiryWaitMs);
    for (const name of this.#listed.keys())
      await waitUntil(world, `the versions of ${name} are listed`, settleTimeoutMs, () => this.#compare(name));
    world.coverage.count("S3 version listings compared", this.#listed.size);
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
      () => `${name} was deleted, but its history is ${kinds}`,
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
    this.#assertSame(name, listing, versions);
    const record = await this.#call(
      async (service, grant) => (await service.list({ grant, ...listRequest(name) })).records,
    );
    const isBack =
      record === undefined || record.some((file) => file.name === name && versionIdOf(file) === versions[0]?.id);
    assertCheck("HistoryStays", isBack, () => `${name} is not restored after its delete marker was deleted`);
    return listing;
  }

  /** Returns false if the listing failed. */
  async #compare(name: FileName): Promise<boolean> {
    const listing = await this.#list(name);
    if (listing !== undefined) this.#assertSame(name, listing, this.#listed.get(name));
    return listing !== undefined;
  }

  #assertSame(name: FileName, found: unknown, expected: unknown): void {
    assertCheck("HistoryStays", isDeepStrictEqual(found, expected), () => {
      return `S3 lists ${name} as ${JSON.stringify(found)}, expected ${JSON.stringify(expected)}`;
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

  /** Returns undefined if the call was refused or got no response. */
  async #call<T>(work: (service: Service, grant: Grant) => Promise<T>): Promise<T | undefined> {
    const response = await this.#client?.call(work);
    return response?.type === "done" ? response.value : undefined;
  }
}

function listRequest(prefix: string) {
  return { prefix, delimiter: undefined, after: undefined, limit: 100 };
}
