/** Sends the requests that read a recovery point, and remembers for which points they must have a day's grace. */

import type { PointRevertPage, PointRevertRequest } from "../../../node/service/versions/revert-to-point.ts";
import { assertCheck } from "../checkers/violation.ts";
import type { CallResult } from "../clients/call-node.ts";
import type { SimulatedClient } from "../clients/simulated-client.ts";
import { dayMs, hourMs, type WallClock } from "./wall-clock.ts";

type Read = Pick<PointRevertRequest, "pointId" | "folder" | "isDryRun"> & Partial<PointRevertRequest>;

const never = new AbortController().signal;

export class PointReads {
  readonly #client: SimulatedClient;
  readonly #clock: WallClock;
  /** When the last request that succeeded was sent, by point. */
  readonly #readAt = new Map<string, number>();
  /** When the last request ended. One that failed may have been noted too. */
  readonly #triedAt = new Map<string, number>();

  constructor(client: SimulatedClient, clock: WallClock) {
    this.#client = client;
    this.#clock = clock;
  }

  /** The points that must stay. */
  get held(): readonly string[] {
    return this.#within(this.#readAt, dayMs);
  }

  /** The points that may stay. The catalog knows the time of a read only to within an hour. */
  get mayBeHeld(): readonly string[] {
    return this.#within(this.#triedAt, dayMs + hourMs);
  }

  /** Returns undefined if the point is gone, and nothing held it. @throws {Violation} if it lacks a file */
  async revert(read: Read): Promise<CallResult<PointRevertPage> | undefined> {
    const { pointId } = read;
    const [sentAt, wasHeld] = [this.#clock.earliestMs, this.held.includes(pointId)];
    const response = await this.#client.call((service, grant) =>
      service.versions.revertToPoint({
        grant,
        step: "restore",
        into: undefined,
        after: undefined,
        through: undefined,
        confirmed: { destroyed: new Set(), published: new Set(), upTo: 0 },
        isAborted: () => false,
        onAbort: () => () => undefined,
        signal: never,
        ...read,
      }),
    );
    this.#triedAt.set(pointId, this.#clock.nowMs);
    const isHeld = wasHeld && this.held.includes(pointId);
    if (response.type === "failed" && response.error.code === "precondition-failed") {
      assertCheck("ReadPointsStay", !isHeld, () => `a reader loses point ${pointId}: ${response.error.message}`);
      return undefined;
    }
    if (response.type !== "done") return response;
    const { lost } = response.value;
    assertCheck("ReadPointsStay", !isHeld || lost.length === 0, () => `a reader of ${pointId} loses ${lost.join()}`);
    this.#readAt.set(pointId, Math.max(sentAt, this.#readAt.get(pointId) ?? 0));
    return response;
  }

  #within(times: ReadonlyMap<string, number>, periodMs: number): readonly string[] {
    return [...times].flatMap(([id, at]) => (this.#clock.nowMs - at < periodMs ? [id] : []));
  }
}
