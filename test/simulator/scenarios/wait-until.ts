import { hasCode } from "../../../node/base/errors.ts";
import { assertCheck } from "../checkers/violation.ts";
import type { CallResult } from "../clients/call-node.ts";
import type { World } from "../world.ts";

/** Replicas that must be moved wait for slow retries, whose waits have grown while the faults lasted. */
export const settleTimeoutMs = 120_000;
export const pollIntervalMs = 100;

/** As a service manager would: damage that lay still may end a node now, and is mended by its next start. */
export function restartExitedNodes(world: World): void {
  for (const node of world.nodes) if (!node.isLost && !node.wasRemoved) node.start();
}

/** Damage that lay still may be met at any time: of a catalog that is installed anew nothing is true yet. */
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
): Promise<void> {
  const deadlineMs = world.timeline.nowMs + timeoutMs;
  while (!(await evaluate(condition))) {
    restartExitedNodes(world);
    assertCheck(
      "Liveness",
      world.timeline.nowMs < deadlineMs,
      () => `${what}: not within ${timeoutMs} ms. ${describeState()}`,
    );
    await world.timeline.sleep(pollIntervalMs);
  }
}

/** Asks until it is done, which in a quiet world it must be. */
export async function retryUntilDone<T>(world: World, what: string, send: () => Promise<CallResult<T>>): Promise<T> {
  const deadlineMs = world.timeline.nowMs + settleTimeoutMs;
  for (; ; await world.timeline.sleep(pollIntervalMs)) {
    const response = await send();
    if (response.type === "done") return response.value;
    restartExitedNodes(world);
    assertCheck(
      "Liveness",
      world.timeline.nowMs < deadlineMs,
      () => `${what}: not within ${settleTimeoutMs} ms, ${response.type}`,
    );
  }
}
