/** Polls and retries in virtual time during the final checks. By default, a timeout is a liveness violation. */

import { hasCode } from "../../../node/base/errors.ts";
import { assertCheck, type CheckName } from "../checkers/violation.ts";
import type { CallResult } from "../clients/call-node.ts";
import type { World } from "../world.ts";

/** Long, because replica moves wait for retries whose backoff has grown during the faults. */
export const settleTimeoutMs = 120_000;
export const pollIntervalMs = 100;

/** Restarts nodes as a service manager would. Latent damage may make a node exit, and its next start repairs it. */
export function restartExitedNodes(world: World): void {
  for (const node of world.nodes) if (!node.isLost && !node.wasRemoved) node.start();
}

/** Latent damage may be detected at any time. While the catalog is being reinstalled, the condition counts as false. */
async function evaluate(condition: () => boolean | Promise<boolean>): Promise<boolean> {
  try {
    return await condition();
  } catch (error) {
    if (!hasCode(error, "no-quorum")) throw error;
    return false;
  }
}

export async function waitUntil(
  world: World,
  what: string,
  timeoutMs: number,
  condition: () => boolean | Promise<boolean>,
  describeState: () => string = () => "",
  check: CheckName = "Liveness",
): Promise<void> {
  const deadlineMs = world.timeline.nowMs + timeoutMs;
  while (!(await evaluate(condition))) {
    restartExitedNodes(world);
    assertCheck(
      check,
      world.timeline.nowMs < deadlineMs,
      () => `${what}: not within ${timeoutMs} ms. ${describeState()}`,
    );
    await world.timeline.sleep(pollIntervalMs);
  }
}

/** Retries a call until it succeeds, as it must once the faults have healed. A missing file fails at once. */
export async function retryUntilDone<T>(world: World, what: string, send: () => Promise<CallResult<T>>): Promise<T> {
  const deadlineMs = world.timeline.nowMs + settleTimeoutMs;
  for (; ; await world.timeline.sleep(pollIntervalMs)) {
    const response = await send();
    if (response.type === "done") return response.value;
    const isMissing = response.type === "failed" && response.error.code === "file-not-found";
    assertCheck("Oracle", !isMissing, () => `${what}: the file is called missing`);
    restartExitedNodes(world);
    assertCheck(
      "Liveness",
      world.timeline.nowMs < deadlineMs,
      () =>
        `${what}: not within ${settleTimeoutMs} ms, ${response.type === "failed" ? response.error.message : response.type}`,
    );
  }
}

/** Runs `step` at intervals until `work` has ended. Fails as soon as either does. */
export async function repeatDuring(
  { timeline }: World,
  work: Promise<unknown>,
  intervalMs: number,
  step: () => Promise<unknown>,
): Promise<void> {
  const ended = work.then(() => true);
  const repeat = async () => {
    while (!(await Promise.race([ended, timeline.sleep(intervalMs)]))) await step();
  };
  await Promise.all([ended, repeat()]);
}
