import { hasCode } from "../../node/base/errors.ts";
import type { Answer } from "./client.ts";
import { must } from "./violation.ts";
import type { World } from "./world.ts";

/** Replicas that must be moved wait for slow retries, whose waits have grown while the faults lasted. */
export const quietLimitMs = 120_000;
export const lookEveryMs = 100;

/** As a service manager would: damage that lay still may end a node now, and is mended by its next start. */
export function keepUp(world: World): void {
  for (const node of world.nodes) if (!node.isLost && !node.wasRemoved) node.start();
}

/** Damage that lay still may be met at any time: of a catalog that is installed anew nothing is true yet. */
async function holds(isTrue: () => boolean | Promise<boolean>): Promise<boolean> {
  try {
    return await isTrue();
  } catch (error) {
    if (!hasCode(error, "no-quorum")) throw error;
    return false;
  }
}

export async function until(
  world: World,
  what: string,
  limitMs: number,
  isTrue: () => boolean | Promise<boolean>,
  state: () => string = () => "",
): Promise<void> {
  const endMs = world.timeline.nowMs + limitMs;
  while (!(await holds(isTrue))) {
    keepUp(world);
    must("Liveness", world.timeline.nowMs < endMs, () => `${what}: not within ${limitMs} ms. ${state()}`);
    await world.timeline.pause(lookEveryMs);
  }
}

/** Asks until it is done, which in a quiet world it must be. */
export async function insist<T>(world: World, what: string, ask: () => Promise<Answer<T>>): Promise<T> {
  const endMs = world.timeline.nowMs + quietLimitMs;
  for (; ; await world.timeline.pause(lookEveryMs)) {
    const answer = await ask();
    if (answer.type === "done") return answer.value;
    keepUp(world);
    must("Liveness", world.timeline.nowMs < endMs, () => `${what}: not within ${quietLimitMs} ms, ${answer.type}`);
  }
}
