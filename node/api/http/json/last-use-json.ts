/** The `lastUsedAt` of a client or an access key in the HTTP API. */

import type { ClientRecord } from "../../../catalog/model/types.ts";
import { isoTime } from "../../iso-time.ts";

/** The catalog stores the start of the hour of the last use, which may precede the creation. */
export function lastUseJson({ usedAt, createdAt }: Pick<ClientRecord, "usedAt" | "createdAt">): string | null {
  return usedAt === undefined ? null : isoTime(Math.max(usedAt, createdAt));
}
