/** A client that changes files one at a time, and the model of every state that they go through. */

import { isDeepStrictEqual } from "node:util";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { sha256Of } from "../../support/sha256.ts";
import { assertCheck } from "../checkers/violation.ts";
import type { CallResult } from "../clients/call-node.ts";
import { noPreconditions, SimulatedClient } from "../clients/simulated-client.ts";
import { SeededRandom } from "../runtime/seeded-random.ts";
import { pollIntervalMs, settleTimeoutMs } from "../scenarios/wait-until.ts";
import type { Twin } from "../twin.ts";
import type { World } from "../world.ts";
import type { WallClock } from "./wall-clock.ts";

/** The SHA-256 of each file, or `leftOut`, by name. */
export type Files = ReadonlyMap<string, string>;
/** Stands for the content of a file that a point names as lacking. */
export const leftOut = "left out";

/** A time of the wall clock, and the last log entry by then. */
interface Moment {
  readonly at: number;
  readonly index: number;
}

interface State {
  readonly files: Files;
  /** The last committed entry when the change that leads to this state was first sent. */
  readonly sentAtIndex: number;
  /** When the next change was acknowledged. */
  ended?: Moment;
}

const names = Array.from({ length: 12 }, (_, at) => `${at % 2 === 0 ? "files" : "other/folder"}/${at}`);
/** Without them, the changed rows would soon outnumber the base, and no chain of runs would grow long. */
const stableFiles = 30;

export class FileHistory {
  readonly #world: World;
  readonly #twin: Twin | undefined;
  readonly #client: SimulatedClient;
  readonly #clock: WallClock;
  readonly #random: SeededRandom;
  #current: State = { files: new Map(), sentAtIndex: 0 };
  #states = [this.#current];
  /** Every content so far, by its SHA-256. */
  readonly #contents = new Map<string, Buffer>();
  readonly #moveTargets = new Set<string>();

  constructor(world: World, client: SimulatedClient, clock: WallClock, twin?: Twin) {
    this.#world = world;
    this.#twin = twin;
    this.#client = client;
    this.#clock = clock;
    this.#random = new SeededRandom(world.plan.seed, `${twin?.label ?? ""}file history`);
  }

  /** The history of a cluster that goes on from the present state, or from the one that a point has. */
  fork(twin: Twin, point?: { readonly files: Files; readonly index: number }): FileHistory {
    const random = new SeededRandom(twin.plan.seed, `${twin.label}client`);
    const client = new SimulatedClient(twin, random, this.#client.credentials);
    const fork = new FileHistory(this.#world, client, this.#clock, twin);
    const { files, index } = point ?? { files: this.#current.files, index: Number.POSITIVE_INFINITY };
    const at = this.#states.findLastIndex((each) => each.sentAtIndex < index && isDeepStrictEqual(each.files, files));
    const state = this.#states[at];
    assertCheck("PointsExact", state !== undefined, () => "a restore gives files that the store never had");
    fork.#current = { files, sentAtIndex: state.sentAtIndex };
    fork.#states = [...this.#states.slice(0, at), fork.#current];
    return fork;
  }

  async fill(): Promise<void> {
    for (let at = 0; at < stableFiles; at++) await this.#write(`stable/${at}`, at);
  }

  /** Changes a file and rewrites the index, as a program with a repository does. Takes one call at a time. */
  async change(): Promise<void> {
    const random = this.#random;
    const [name = "", newName = ""] = random.shuffled(names);
    const { partBytes } = this.#world.plan.remoteTuning;
    const drawSize = () => 20 + random.int(1000) + (random.happens(0.06) ? partBytes : 0);
    if (!this.#current.files.has(name) || random.happens(0.5)) await this.#write(name, drawSize());
    else await (random.happens(0.5) ? this.#move(name, newName) : this.remove(name));
    await this.#write("files/index", drawSize());
  }

  /** Replaces a file that is larger than all others together. */
  writeLarge(): Promise<void> {
    return this.#write("files/large", 100_000);
  }

  /** Leaves a dead part in packs that stay in use. Other files seldom outlive their pack's neighbours for long. */
  async removeSomeStable(): Promise<void> {
    const stable = [...this.#current.files.keys()].filter((name) => name.startsWith("stable/"));
    for (const name of this.#random.shuffled(stable).slice(0, 3)) await this.remove(name);
  }

  isPresent(files: Files): boolean {
    return isDeepStrictEqual(files, this.#current.files);
  }

  sumOf(name: string): string | undefined {
    return this.#current.files.get(name);
  }

  /** Whether a file was ever moved to this name. A revert refuses to overwrite such a file until the backup has it. */
  isMoveTarget(name: string): boolean {
    return this.#moveTargets.has(name);
  }

  /** Adds a file that every point of its time must name as lacking. */
  writeRefused(name: string, sizeBytes: number): Promise<void> {
    return this.#apply({ [name]: leftOut }, () => this.#deposit(name, Buffer.alloc(sizeBytes, "refused\n")));
  }

  /** `send` returns undefined once its point is gone. An attempt may have taken effect, so a deposit then stands in. */
  revert(name: string, sha256: string, send: () => Promise<CallResult<unknown> | undefined>): Promise<void> {
    const bytes = this.#contents.get(sha256);
    assertCheck("PointsExact", bytes !== undefined, () => `nobody has written what a point has as ${name}`);
    return this.#apply({ [name]: sha256 }, async () => (await send()) ?? (await this.#deposit(name, bytes)));
  }

  /**
   * With `allowsGaps`, any file may be named as lacking.
   * @throws {Violation} unless the store had exactly these files at that moment. A change in flight may show or not.
   */
  verify(what: string, found: Files, { at, index }: Moment, { allowsGaps = false } = {}): void {
    const possible = this.#states.filter(
      ({ sentAtIndex, ended }) =>
        sentAtIndex < index && (ended === undefined || (ended.index > index && ended.at >= at)),
    );
    const differences = possible.map(({ files }) =>
      [...new Set([...files.keys(), ...found.keys()])].filter((name) =>
        allowsGaps && found.get(name) === leftOut ? !files.has(name) : files.get(name) !== found.get(name),
      ),
    );
    assertCheck(
      "PointsExact",
      differences.some(({ length }) => length === 0),
      () => `${what} differs from each state of its time: ${JSON.stringify(differences)}`,
    );
  }

  #write(name: string, sizeBytes: number): Promise<void> {
    const bytes = Buffer.alloc(sizeBytes, `${this.#twin?.label ?? ""}change ${this.#states.length}\n`);
    const sha256 = sha256Of(bytes);
    this.#contents.set(sha256, bytes);
    return this.#apply({ [name]: sha256 }, () => this.#deposit(name, bytes));
  }

  #deposit(name: string, bytes: Buffer): Promise<CallResult<unknown>> {
    const { nodes } = this.#twin ?? this.#world;
    return this.#client.deposit({ name, bytes, metadata: { replicas: Math.min(2, nodes.length) } });
  }

  #move(from: string, to: string): Promise<void> {
    this.#moveTargets.add(to);
    const move = { name: parseFileName(from), newName: parseFileName(to), preconditions: noPreconditions };
    return this.#apply({ [from]: undefined, [to]: this.#current.files.get(from) }, () =>
      this.#client.call((service, grant) => service.edit({ grant, metadata: {}, ...move })),
    );
  }

  remove(name: string): Promise<void> {
    return this.#apply({ [name]: undefined }, () =>
      this.#client.call((service, grant) => service.remove(parseFileName(name), { grant, ...noPreconditions })),
    );
  }

  /** Repeats the request until it has taken effect, so that the states form one sequence. */
  async #apply(changes: Record<string, string | undefined>, send: () => Promise<CallResult<unknown>>): Promise<void> {
    const { timeline, checks } = this.#world;
    const lastIndex = () => this.#twin?.applied ?? checks.consensus.committed.length - 1;
    const before = this.#current;
    const files = new Map(before.files);
    for (const [name, sha256] of Object.entries(changes))
      if (sha256 === undefined) files.delete(name);
      else files.set(name, sha256);
    this.#current = { files, sentAtIndex: lastIndex() };
    this.#states.push(this.#current);
    const deadlineMs = timeline.nowMs + this.#world.plan.durationMs + settleTimeoutMs;
    for (let isRetry = false; ; isRetry = true) {
      const response = await send();
      const outcome = response.type === "failed" ? response.error.code : response.type;
      if (outcome === "done" || (isRetry && outcome === "file-not-found")) break;
      assertCheck("Liveness", timeline.nowMs < deadlineMs, () => `a change keeps failing: ${outcome}`);
      await timeline.sleep(pollIntervalMs);
    }
    before.ended = { at: this.#clock.nowMs, index: lastIndex() };
  }
}
