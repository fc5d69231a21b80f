/** The cluster's number of files, as the console and the command line show it. */

import type { ClusterStatusJson } from "../wire.ts";

/** A listing shows a folder's marker as a folder, not as a file. */
export function shownFileCount({ files }: Pick<ClusterStatusJson, "files">): number {
  return files.total - (files.folderMarkers ?? 0);
}
