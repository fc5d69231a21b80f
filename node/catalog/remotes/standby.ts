/**
 * A standby is a backup remote whose machine is ready to take over from this store. This file finds the standby, and
 * refuses changes while the store hands over to it.
 */

import { refuse } from "../model/preconditions.ts";
import type { RemoteRecord } from "../model/remote-types.ts";
import type { CatalogView, Outcome } from "../model/types.ts";
import { readRemotes } from "./read-remotes.ts";

/** The default time between two recovery points. A take-over loses the changes since the standby's newest point. */
export const backupEveryMs = { ordinary: 15 * 60_000, standby: 10_000 } as const;

/** A remote that is being removed gets no more recovery points, so it no longer counts as a standby. */
export function isStandby({ standby, state }: RemoteRecord): boolean {
  return standby !== undefined && state === "active";
}

/**
 * Whether the leader writes the time of the newest recovery point to the remote, where `deposito lend --show` reads it.
 * A standby gets that time. The remote still gets it after a take-over, when the store runs on the remote's own machine.
 */
export function announcesPoints({ standby, isOnOwnMachine }: RemoteRecord): boolean {
  return standby !== undefined || isOnOwnMachine === true;
}

export function readStandby(view: CatalogView): RemoteRecord | undefined {
  return readRemotes(view).find(isStandby);
}

/**
 * Refuses a change once a hand-over has begun. The start of the hand-over is an entry of the log. A change before that
 * entry is in the last recovery point, and a change after it is refused, so the standby lacks no acknowledged change.
 */
export function refuseDuringHandOver(view: CatalogView): Outcome | undefined {
  if (readStandby(view)?.standby !== "handing-over") return undefined;
  return refuse(
    "handing-over",
    "this server is handing over to its standby, and takes no changes: retry once that one serves",
  );
}
