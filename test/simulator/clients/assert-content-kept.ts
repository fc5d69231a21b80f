/** Checks that acknowledged content can still be read after the faults have healed. */

import { hasCode } from "../../../node/base/errors.ts";
import { sizeOf } from "../../../node/catalog/model/seal.ts";
import type { Grant } from "../../../node/service/request/grant.ts";
import type { Service } from "../../../node/service/service.ts";
import type { Retrieval } from "../../../node/service/types.ts";
import { assertCheck, type CheckName } from "../checkers/violation.ts";
import { restartExitedNodes } from "../scenarios/wait-until.ts";
import type { World } from "../world.ts";
import { bytesOf } from "./call-node.ts";
import type { SimulatedClient } from "./simulated-client.ts";

const timeoutMs = 120_000;
const pollIntervalMs = 200;
/** How long to retry if disk damage may have destroyed the content. */
const damagedTimeoutMs = 1000;

interface ExpectedContent {
  readonly check: CheckName;
  /** Describes the content in the violation message. */
  readonly what: string;
  /** The bytes, or a value of the workload that stands for them. */
  readonly value: string | Buffer;
  readonly find: (service: Service, grant: Grant) => Promise<Retrieval>;
}

/** If disks were damaged, the bytes may be lost, but the catalog row must still exist. */
export async function assertContentKept(
  world: World,
  client: SimulatedClient,
  { check, what, value, find }: ExpectedContent,
): Promise<void> {
  const { timeline, hasDamage } = world;
  const bytes = typeof value === "string" ? bytesOf(value) : value;
  for (const startedMs = timeline.nowMs; ; await timeline.sleep(pollIntervalMs)) {
    const response = await client.call(async (service, grant) => {
      try {
        const { record, read } = (await find(service, grant)).withKey(undefined);
        const chunks: Buffer[] = [];
        const fullRange = { start: 0, end: sizeOf(record) };
        for await (const chunk of read(fullRange, new AbortController().signal)) chunks.push(Buffer.from(chunk));
        return Buffer.concat(chunks).equals(bytes) ? "found" : "corrupt";
      } catch (error) {
        if (hasCode(error, "file-not-found")) return "gone";
        throw error;
      }
    });
    const found = response.type === "done" ? response.value : undefined;
    assertCheck(check, found === undefined || found === "found", () => `${what} is ${found}`);
    if (found === "found" || (hasDamage && timeline.nowMs > startedMs + damagedTimeoutMs)) return;
    restartExitedNodes(world);
    assertCheck(check, timeline.nowMs < startedMs + timeoutMs, () => `${what} cannot be read`);
  }
}
