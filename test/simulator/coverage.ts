import { type DiskEvent, diskEvents } from "./disk/disk-events.ts";
import { faultNames } from "./faults/fault-names.ts";

/** What a run of many seeds should have met; one that did not meet something says so. */
const states = [
  "elections",
  "leader changes",
  "entries truncated",
  "votes split",
  "leadership handed over",
  "handover refused",
  "snapshots installed",
  "snapshot transfers resumed",
  "calls to a silent node given up",
  "catalogs of newcomers",
  "catalog reinstalled on start",
  "lost promises found",
  "lost promises refilled",
  "joint configurations",
  "learners promoted",
  "leaders that removed themselves",
  "nodes added",
  "nodes removed",
  "nodes away",
  "nodes back",
  "nodes drained",
  "replicas named elsewhere",
  "replicas moved to emptier disks",
  "disks outgrown",
  "catalogs outgrown",
  "counts lowered after rot",
  "segments hidden at a start",
  "files repaired after a death",
  "files lost with their disks",
  "groups restored",
  "levels raised",
  "catalogs of the first release",
  "upgrades without the lost",
  "retries deduplicated",
  "commands expired",
  "reads refused",
  "reads confirmed",
  "deposits acknowledged",
  "files renamed",
  "versions kept",
  "versions brought back",
  "versions locked",
  "histories of S3 compared",
  "versions migrated",
  "public names taken",
  "public files shown",
  "private files hidden",
  "outcomes unknown",
  "preconditions failed",
  "contests won",
  "contests lost",
  "bytes streamed",
  "parts linked",
  "damaged replicas met",
  "replicas repaired",
  "replicas dropped",
  "not-enough-space (507)",
  "not-enough-nodes (503)",
  "no-quorum (503)",
  "node ended by its disk",
  "node refused to start",
] as const;
const networkFaultNames = ["frame lost", "frame duplicated", "frame overtaken", "call broken"] as const;
export type ReachedState = (typeof states)[number];

/** All that should be reached, by its kind. */
const targets = {
  fault: [...faultNames, ...networkFaultNames],
  state: states,
  disk: diskEvents,
} as const;
type Kind = keyof typeof targets;
const kinds = Object.keys(targets) as Kind[];

/** How often each fault and each interesting state was reached. */
export class Coverage {
  readonly #counts = new Map<string, number>();

  count(state: ReachedState, times = 1): void {
    this.#add(`state ${state}`, times);
  }

  fault(name: string, times = 1): void {
    this.#add(`fault ${name}`, times);
  }

  disk(event: DiskEvent, times: number): void {
    this.#add(`disk ${event}`, times);
  }

  add(other: Iterable<readonly [string, number]>): void {
    for (const [key, times] of other) this.#add(key, times);
  }

  entries(): Iterable<readonly [string, number]> {
    return this.#counts;
  }

  /** How often each fault, state and disk event came, for people; the last line has those that never did. */
  report(): readonly string[] {
    const missed = kinds.flatMap((kind) => targets[kind].filter((name) => this.#countOf(kind, name) === 0));
    const verdict = missed.length === 0 ? "everything was reached" : `never reached: ${missed.join(", ")}`;
    return [...kinds.flatMap((kind) => [kind, ...this.#lines(kind)]), "", verdict];
  }

  #lines(kind: Kind): readonly string[] {
    return targets[kind].map((name) => `  ${name.padEnd(34)} ${this.#countOf(kind, name)}`);
  }

  #countOf(kind: Kind, name: string): number {
    return this.#counts.get(`${kind} ${name}`) ?? 0;
  }

  #add(key: string, times: number): void {
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + times);
  }
}
