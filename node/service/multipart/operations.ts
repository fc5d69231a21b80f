/** What S3's multipart uploads need beyond the operations on their hidden files. */

import type { TickLimiter } from "../../base/flow/tick-limiter.ts";
import type { Preconditions } from "../../catalog/commands/command-types.ts";
import { uploadOutcomeOf } from "../../catalog/model/multipart-names.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";
import { maskTags } from "../request/masked-tags.ts";
import { type AskFollowersOptions, announcePart, assembledSha256 } from "./ask-followers.ts";
import { uploadsTo } from "./find-uploads.ts";
import { type KeepActiveOptions, keepActive } from "./keep-active.ts";
import { listUploads, type UploadListRequest } from "./list-uploads.ts";
import { RunningCompletions } from "./running-completions.ts";

export type MultipartOperations = ReturnType<typeof multipartOperations>;

export function multipartOperations(
  options: KeepActiveOptions &
    AskFollowersOptions &
    Pick<ServiceOptions, "clusterKeys" | "minLinkedBytes"> & { readonly ticks: TickLimiter },
) {
  const { replication, ticks } = options;
  return {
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
    announcePart: (part: FileRecord, number: number) => announcePart(options, part, number),
    assembledSha256: (parts: readonly FileRecord[]) => assembledSha256(options, parts),
    keepActive: <T>(grant: Grant, upload: FileName, work: () => Promise<T>) => keepActive(options, grant, upload, work),
  };
}
