import type { BigIntStats, Stats } from "node:fs";
import type { FileRecordJson } from "../../client/index.ts";

/** What a file has besides its name and its bytes. */
export interface FsAttributes {
  /** Milliseconds since 1970. */
  readonly modifiedMs: number | undefined;
  /** The permissions in four octal digits, 0777 at most; undefined where the system has none. */
  readonly mode: string | undefined;
}

type SourceMetadata = Pick<FileRecordJson, "sourceModifiedAt" | "sourceMode">;

export function attributesFromStats(stats: Stats | BigIntStats): FsAttributes {
  return {
    modifiedMs: Math.round("mtimeNs" in stats ? inMilliseconds(stats.mtimeNs) : stats.mtimeMs),
    mode: permissionsOf(Number(stats.mode)),
  };
}

function permissionsOf(mode: number): string | undefined {
  return process.platform === "win32" ? undefined : (mode & 0o777).toString(8).padStart(4, "0");
}

/** To the same fraction as `mtimeMs` has it, so that both are rounded alike. */
function inMilliseconds(ns: bigint): number {
  return Number(ns / 1_000_000_000n) * 1000 + Number(ns % 1_000_000_000n) / 1e6;
}

/** The same as a deposit says it. */
export function toSourceMetadata({ modifiedMs, mode }: FsAttributes): SourceMetadata {
  return { sourceModifiedAt: toIsoTime(modifiedMs), sourceMode: mode };
}

/** Those that a file had where it was deposited from, as far as that was said. */
export function fromSourceMetadata({ sourceModifiedAt, sourceMode }: SourceMetadata): FsAttributes {
  return {
    modifiedMs: sourceModifiedAt === undefined ? undefined : Date.parse(sourceModifiedAt),
    // Whoever deposited the file chose these bits: setuid, setgid and sticky would be those of the user who restores it.
    mode: sourceMode === undefined ? undefined : permissionsOf(Number.parseInt(sourceMode, 8)),
  };
}

/** As it is kept in the cluster. */
function toIsoTime(modifiedMs: number | undefined): string | undefined {
  return modifiedMs === undefined ? undefined : new Date(modifiedMs).toISOString();
}
