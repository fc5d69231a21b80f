/** The backup whose machine is ready to take over, and what a hand-over to it refuses. */

import { refuse } from "../model/preconditions.ts";
import type { RemoteRecord } from "../model/remote-types.ts";
import type { CatalogView, Outcome } from "../model/types.ts";
import { readRemotes } from "./read-remotes.ts";

export const backupEveryMs = { ordinary: 15 * 60_000, standby: 10_000 } as const;

/** One that is being removed gets no more points. */
export function isStandby({ standby, state }: RemoteRecord): boolean {
  return standby !== undefined && state === "active";
}

/** Whether `deposito lend --show` gets the time of the newest point. That goes on after a take-over. */
export function announcesPoints({ standby, isOnOwnMachine }: RemoteRecord): boolean {
  return standby !== undefined || isOnOwnMachine === true;
}

export function readStandby(view: CatalogView): RemoteRecord | undefined {
  return readRemotes(view).find(isStandby);
}

/** The log orders each change before the hand-over, and so into its last point, or after it. */
export function refuseDuringHandOver(view: CatalogView): Outcome | undefined {
  if (readStandby(view)?.standby !== "handing-over") return undefined;
  return refuse(
    "handing-over",
    "this server is handing over to its standby, and takes no changes: retry once that one serves",
  );
}
