/**
 * The request and page types shared by listing (`list.ts`), name search (`search.ts`) and folder usage (`usage.ts`).
 */

import type { ClientTotals, FileRecord, WallMs } from "../../catalog/model/types.ts";
import type { Grant } from "../request/grant.ts";

/** Whether a file is wanted. It is called for each row, so it must be quick. */
export type FileFilter = (file: FileRecord) => boolean;

export interface ListRequest {
  readonly grant: Grant;
  readonly prefix: string;
  /** Undefined: names are not grouped. */
  readonly delimiter: string | undefined;
  readonly after: string | undefined;
  readonly limit: number;
  /** Leaves out the other files. A listing with a filter has no delimiter, because a folder meets no condition. */
  readonly filter?: FileFilter | undefined;
  /** Includes hidden names. For the API code that created those files. */
  readonly withHidden?: boolean;
  /** Whether the client has disconnected. If omitted, the listing always runs to completion. */
  readonly isAborted?: (() => boolean) | undefined;
}
export interface ListPage {
  readonly records: readonly FileRecord[];
  readonly prefixes: readonly string[];
  readonly next: string | undefined;
}

/** The storage used by the files of one folder. */
export interface FolderUsage extends ClientTotals {
  readonly prefix: string;
  /** How many of the files are empty and named like a folder. Absent if there are none. */
  readonly folderMarkers?: number;
  /** When any of the files last changed in a way that readers can see. */
  readonly modifiedAt: WallMs;
}
/** The storage used by the files that one page covers, in total and per folder. */
export interface UsagePage extends ClientTotals {
  readonly folders: readonly FolderUsage[];
  readonly next: string | undefined;
}
