/** The `lastUsedAt` of a client, a user, an access key or a folder link in the HTTP API. */

import type { ClientRecord } from "../../../catalog/model/types.ts";
import { isoTime } from "../../iso-time.ts";

/** The catalog stores the start of the minute of the last use, which may precede the creation. */
export function lastUseJson({ usedAt, createdAt }: Pick<ClientRecord, "usedAt" | "createdAt">): string | null {
  return usedAt === undefined ? null : isoTime(Math.max(usedAt, createdAt));
}
