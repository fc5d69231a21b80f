/** Counts how often each fault, interesting state and disk event was reached, and reports those that never were. */

import { currentLevel, oldestServedLevel } from "../../node/catalog/model/level.ts";
import { memberSteps, repairSteps } from "./claims/step-codes.ts";
import { type DiskEvent, diskEvents } from "./disk/disk-events.ts";
import { faultNames, receiverFaultNames } from "./faults/fault-names.ts";

const olderLevels = Array.from({ length: currentLevel - oldestServedLevel }, (_, at) => oldestServedLevel + at);

/** The states that a run of many seeds should reach. */
const states = [
  "elections",
  "leader changes",
  "entries truncated",
  "votes split",
  "leadership transferred",
  "leadership transfer refused",
  "snapshots installed",
  "snapshot transfers resumed",
  "calls to a silent node aborted",
  "catalogs installed on new nodes",
  "catalog reinstalled on start",
  "lost acks detected",
  "lost acks recovered",
  "joint configurations",
  "learners promoted",
  "leaders that removed themselves",
  "nodes added",
  "nodes removed",
  "nodes away",
  "nodes back",
  "nodes drained",
  "nodes changed",
  "replicas reassigned",
  "replicas moved to emptier disks",
  "disks outgrown",
  "catalogs outgrown",
  "counts lowered after bit rot",
  "segments unreadable at startup",
  "bad sectors",
  "files repaired after node loss",
  "files lost with their disks",
  "clusters restored",
  "copies newer than a restored backup",
  "newer backups restored",
  ...olderLevels.map((level) => `upgrades from level ${level}` as const),
  "levels raised",
  "levels raised under load",
  "upgrades without lost nodes",
  "retries deduplicated",
  "commands expired",
  "reads refused",
  "reads confirmed",
  "deposits acknowledged",
  "files renamed",
  "versions kept",
  "versions reverted",
  "versions locked",
  "S3 version listings compared",
  "public names taken",
  "public files shown",
  "private files hidden",
  "outcomes unknown",
  "preconditions failed",
  "create races won",
  "create races lost",
  "bytes streamed",
  "parts replaced",
  "parts linked",
  "plain uploads completed",
  "encrypted uploads completed",
  "completions joined",
  "completions repeated",
  "uploads aborted",
  "damaged replicas detected",
  "replicas repaired",
  "replicas dropped",
  "remote replicas made",
  "remote replicas rewritten",
  "remote replicas lost",
  "remote replicas released",
  "remote objects collected",
  "remotes removed",
  "clusters restored from a remote",
  "forks by copy",
  "forks by rollback",
  "forks by restore",
  "forks by rehearsal",
  "forks by take-over",
  "checks by a cluster that is not the owner",
  "objects collected beside a fork",
  "files made cold",
  "cold files read",
  "cold files brought back",
  "deposits beside a hung remote",
  "encrypted files deposited",
  "encrypted files unchanged",
  "encrypted files copied",
  "encrypted files moved",
  "encrypted files reverted",
  "encrypted files read",
  "cold encrypted files read",
  "existing files encrypted",
  "encryptions on nearly full disks",
  "encryptions that needed space",
  "encryption keys rotated",
  "erased disks searched",
  "outdated backups replaced",
  "encrypted stores restored",
  "metadata of a sole node damaged",
  "crashes while writing a spare",
  "crashes during a repair",
  "plain points restored",
  "encrypted points restored",
  "points restored from several runs",
  "counts of points compared",
  "pages of points read",
  "files reverted to their old place",
  "dead objects damaged",
  "dead parts of packs damaged",
  "checks of the history passed",
  "checks of the history failed",
  "points without a refused file",
  "points restored from a mirror",
  "mirrors promoted",
  "keys of mirrors rotated",
  "times in the status restored",
  "servers rolled back",
  "servers cloned",
  "servers restored from the backup",
  "servers restored from a mirror",
  "advised take-overs of mirrors",
  "mirrors back from a long absence",
  "unknown points aged out",
  "events delivered",
  "events repeated",
  "events dropped at the limit",
  "events given up for room",
  "refused changes without events",
  "stops allowed",
  "stops refused",
  "forecasts tried",
  "good reports tried",
  ...[...repairSteps, ...memberSteps].map((code) => `advice: ${code}` as const),
  "not-enough-space (507)",
  "not-enough-nodes (503)",
  "no-quorum (503)",
  "node exited on a disk failure",
  "node refused to start",
] as const;
const networkFaultNames = ["frame lost", "frame duplicated", "frame reordered", "call broken"] as const;
export type ReachedState = (typeof states)[number];

/** Everything that should be reached, by kind. */
const targets = {
  fault: [...faultNames, ...networkFaultNames, ...receiverFaultNames],
  state: states,
  disk: diskEvents,
} as const;
type Kind = keyof typeof targets;
const kinds = Object.keys(targets) as Kind[];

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

  /** A readable table of all counts. The last line lists what was never reached. */
  report(): readonly string[] {
    const missed = kinds.flatMap((kind) => targets[kind].filter((name) => this.#countOf(kind, name) === 0));
    const verdict = missed.length === 0 ? "everything was reached" : `never reached: ${missed.join(", ")}`;
    return [...kinds.flatMap((kind) => [kind, ...this.#lines(kind)]), "", verdict];
  }

  #lines(kind: Kind): readonly string[] {
    return targets[kind].map((name) => `  ${name.padEnd(33)}  ${this.#countOf(kind, name)}`);
  }

  #countOf(kind: Kind, name: string): number {
    return this.#counts.get(`${kind} ${name}`) ?? 0;
  }

  #add(key: string, times: number): void {
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + times);
  }
}
