/** `deposito import DIR --dry-run`: the start's check, with every problem listed. */

import { DepositoError } from "../base/errors.ts";
import type { ServerSettings } from "../server/settings/server-settings.ts";
import { checkChanges, checkMinio } from "./check.ts";
import { type Job, openJob } from "./job.ts";

/** Writes nothing. Returns whether the start would go on. */
export async function dryRun(
  settings: ServerSettings,
  { verify, print }: Pick<Job, "print"> & { readonly verify: boolean },
): Promise<boolean> {
  try {
    using job = await openJob(settings, { print, stop: new AbortController().signal });
    await (job.isFinished ? checkChanges(job) : checkMinio(job, { verify }));
    const unverified = verify ? "" : " It verifies the bytes while it copies them; --verify does that now.";
    print([job.isFinished ? "The import has finished." : `deposito server would import this.${unverified}`]);
    return true;
  } catch (error) {
    if (!(error instanceof DepositoError)) throw error;
    print([`deposito server would stop: ${error.message}`]);
    return false;
  }
}
