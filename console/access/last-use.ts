/** Describes when a client or an access key was last used. */

import { ago } from "../format.ts";
import { text } from "../text/text.ts";

const recentMs = 120_000;

/** Nodes record only the minute of a use, so a count of seconds would be wrong. */
export function lastUseText(lastUsedAt: string | null): string {
  const { unused, usedRecently } = text.value.access;
  if (lastUsedAt === null) return unused;
  return Date.now() - Date.parse(lastUsedAt) < recentMs ? usedRecently : ago(lastUsedAt);
}
