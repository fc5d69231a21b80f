/**
 * The leader's regular check of one mirror: who owns it, and whether its promotion has taken too long. The check is a
 * job apart from the copying, because a round of copying may take days.
 */

import { hasCode } from "../../base/errors.ts";
import type { MirrorId } from "../../catalog/model/remote-types.ts";
import type { RemoteContext } from "../remote/context.ts";
import { OwnerProbe } from "../remote/owner-probe.ts";
import { lacksProof, sharedUpTo } from "../remote-ownership.ts";
import { claimIfNew, noteMirror, requireMirror, whyNoCopying } from "./open-mirror.ts";

/** How many polls pass between two looks for a mirror that is away. */
export const pollsWhileAway = 10;
/**
 * The longest pause of the backup for a promotion, as a multiple of `tuning.maxRetryMs`. By default that is an hour.
 */
export const maxPauseRetries = 60;
/** A promotion is cancelled after this long. Nobody expects it to happen weeks later, when a disk returns. */
const maxPromotionMs = 86_400_000;

/** Returns the step of the job, which checks the mirror's owner. */
export function probeStep(context: RemoteContext, id: MirrorId): () => Promise<number> {
  const { options, tuning } = context;
  const probe = new OwnerProbe(context, id);
  const limitPromotion = promotionLimit(context, id);
  return async () => {
    await limitPromotion();
    const { backup, mirror } = requireMirror(context, id);
    // A mirror that is being emptied is not checked, because the check would claim it again.
    const isEmptying = mirror.state === "emptying" && sharedUpTo(options, id) === undefined;
    const isCopying = whyNoCopying(options.replication.catalog, backup) === undefined;
    // A cluster that has proved in this term that it owns the mirror goes on checking it, even after a clone of the
    // cluster has got the backup. That guards the mirror against the clone.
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
