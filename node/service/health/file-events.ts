/** Produces a client's stream of file events, which report when replicas of its files are created, lost or dropped. */

import { isHidden } from "../../catalog/model/names.ts";
import type { ServiceOptions } from "../options.ts";
import type { Grant } from "../request/grant.ts";
import type { FileEvent } from "../types.ts";
import { healthOf } from "./file-health.ts";

/**
 * Subscribes `listener` and returns the unsubscribe function. New files that start with all their replicas are not
 * reported.
 */
export function fileEvents(
  options: Pick<ServiceOptions, "replication" | "gossip">,
  grant: Grant,
  listener: (event: FileEvent) => void,
): () => void {
  return options.replication.files.watch(grant.clientId, undefined, (change) => {
    if (change.after === undefined || isHidden(change.after.name) || !grant.may("list", change.after.name)) return;
    const { before, after } = change;
    const isNew = before?.blob.blobId !== after.blob.blobId;
    const { state, placement } = healthOf(options, after);
    if (isNew && state === "safe") return;
    const countOf = (...states: readonly string[]) =>
      placement.filter((replica) => states.includes(replica.state)).length;
    const { name, version, replicas } = after;
    const [present, missing] = [countOf("present"), countOf("missing", "damaged")];
    listener({ type: "file", name, version, replicas, present, missing, state });
  });
}
