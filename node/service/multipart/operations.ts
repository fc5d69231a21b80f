/** What S3's multipart uploads need beyond the operations on their hidden files. */

import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import type { Preconditions } from "../../catalog/commands/command-types.ts";
import { hasFeature } from "../../catalog/model/level.ts";
import { uploadOutcomeOf } from "../../catalog/model/multipart-names.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";
import { maskTags } from "../request/masked-tags.ts";
import { uploadsTo } from "./find-uploads.ts";
import { type KeepActiveOptions, keepActive } from "./keep-active.ts";
import { listUploads, type UploadListRequest } from "./list-uploads.ts";
import { RunningCompletions } from "./running-completions.ts";
import { RunningHashes } from "./running-hashes.ts";

export type MultipartOperations = ReturnType<typeof multipartOperations>;

export function multipartOperations(
  options: KeepActiveOptions &
    Pick<ServiceOptions, "clusterKeys" | "minLinkedBytes"> & {
      readonly ticks: TickLimiter;
      readonly closing: AbortSignal;
    },
) {
  const { replication, ticks } = options;
  return {
    /** Whether a new upload gets the sorted names of `multipart-names.ts`. */
    sortsUploads: (): boolean => hasFeature(readLevel(replication.catalog), "uploadsByBucket"),
    /** A smaller object is rewritten, which costs less than the directory and the syncs of a linked blob. */
    minLinkedBytes: options.minLinkedBytes ?? 1024 * 1024,
    completions: new RunningCompletions(),
    list: (request: UploadListRequest) => listUploads({ catalog: replication.catalog, ticks }, request),
    /** Whether any key of the grant's client has an open upload to the folder. */
    async hasOpenUpload({ clientId }: Grant, folder: string): Promise<boolean> {
      for await (const upload of uploadsTo(replication.catalog, clientId, folder))
        if (uploadOutcomeOf(upload) === undefined) return true;
      return false;
    },
    /** The conditions to store in an upload's file, which is plain. Call it after the read barrier. */
    conditionsToStore: (grant: Grant, name: FileName, preconditions: Preconditions) =>
      maskTags(options, { grant, name, preconditions }),
    runningHashes: new RunningHashes(options),
    keepActive: <T>(grant: Grant, upload: FileName, work: () => Promise<T>) => keepActive(options, grant, upload, work),
  };
}
