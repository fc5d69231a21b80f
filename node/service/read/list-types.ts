import type { ClientTotals, FileRecord, WallMs } from "../../catalog/model/types.ts";
import type { Grant } from "../request/grant.ts";

export interface ListRequest {
  readonly grant: Grant;
  readonly prefix: string;
  /** Undefined: no grouping. */
  readonly delimiter: string | undefined;
  readonly after: string | undefined;
  readonly limit: number;
  /** Includes hidden names, for the door that made them. */
  readonly withHidden?: boolean;
  /** Whether the client has left; left out: the list is always completed. */
  isAborted?(): boolean;
}
export interface ListPage {
  readonly records: readonly FileRecord[];
  readonly prefixes: readonly string[];
  readonly next: string | undefined;
}

/** What the files of a folder take. */
export interface FolderUsage extends ClientTotals {
  readonly prefix: string;
  /** When what readers get of one of them last changed. */
  readonly modifiedAt: WallMs;
}
/** What all files take that a page has gone through, and by folder. */
export interface UsagePage extends ClientTotals {
  readonly folders: readonly FolderUsage[];
  readonly next: string | undefined;
}
