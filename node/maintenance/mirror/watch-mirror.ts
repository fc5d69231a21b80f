/** The leader's regular look at one mirror. It runs beside the copying, because a round may take days. */

import { hasCode } from "../../base/errors.ts";
import type { MirrorId } from "../../catalog/model/remote-types.ts";
import type { RemoteContext } from "../remote/context.ts";
import { OwnerProbe } from "../remote/owner-probe.ts";
import { lacksProof, sharedUpTo } from "../remote-ownership.ts";
import { claimIfNew, noteMirror, requireMirror, whyNoCopying } from "./open-mirror.ts";

/** How many polls pass between two looks for a mirror that is away. */
export const pollsWhileAway = 10;
/** The backup pauses for a promotion for this many times the longest wait for a retry, so an hour. */
export const maxPauseRetries = 60;
/** Nobody expects the backup to change places weeks after the request, when a disk returns. */
const maxPromotionMs = 86_400_000;

/** Returns the step of the job, which checks the mirror's owner. */
export function probeStep(context: RemoteContext, id: MirrorId): () => Promise<number> {
  const { options, tuning } = context;
  const probe = new OwnerProbe(context, id);
  const limitPromotion = promotionLimit(context, id);
  return async () => {
    await limitPromotion();
    const { backup, mirror } = requireMirror(context, id);
    // A check would claim a mirror that has just been emptied.
    const isEmptying = mirror.state === "emptying" && sharedUpTo(options, id) === undefined;
    const isCopying = whyNoCopying(options.replication.catalog, backup) === undefined;
    // A running original guards its mirrors even after a clone has got its backup.
    if (isEmptying || (!isCopying && lacksProof(options, id))) return tuning.pollMs;
    try {
      if (isCopying) await claimIfNew(context, id);
      await probe.checkIfDue();
      return tuning.pollMs;
    } catch (error) {
      // A disk may be away for weeks, which is no failure of this job.
      if (!hasCode(error, "remote-unreachable")) throw error;
      return pollsWhileAway * tuning.pollMs;
    }
  };
}

/** Returns a function that ends a promotion or its pause when that has taken too long. */
function promotionLimit(context: RemoteContext, id: MirrorId): () => Promise<void> {
  const { clock, tuning, logger } = context;
  let unpausedMs = clock.monotonicMs();
  return async () => {
    const { state, promotion, changedBy: seen } = requireMirror(context, id).mirror;
    if (state !== "switching") unpausedMs = clock.monotonicMs();
    if (promotion !== undefined && clock.wallMs() - promotion.at >= maxPromotionMs) {
      await context.propose({ type: "set-mirror", mirrorId: id, seen, request: "cancel" });
      logger.warn("the promotion of a mirror has not ended within a day, and is given up");
    } else if (clock.monotonicMs() - unpausedMs >= maxPauseRetries * tuning.maxRetryMs)
      await noteMirror(context, id, { step: "resume" });
  };
}
