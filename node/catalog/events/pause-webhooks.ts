/** Keeps a store that may not be the original from sending events in its name. */

import type { CatalogView } from "../model/types.ts";
import { encodeWebhooks, hasHadWebhooks, readWebhooks } from "./webhooks.ts";

/** The row of the webhooks, with all of them paused. Undefined if there is no row. */
export function pausedWebhooks(view: CatalogView, cause: "restored" | "copied"): Uint8Array | undefined {
  if (!hasHadWebhooks(view)) return undefined;
  return encodeWebhooks(readWebhooks(view).map((webhook) => ({ ...webhook, pausedFor: webhook.pausedFor ?? cause })));
}
