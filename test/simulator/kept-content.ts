import { hasCode } from "../../node/base/errors.ts";
import type { Grant } from "../../node/service/request/grant.ts";
import type { Service } from "../../node/service/service.ts";
import type { Retrieval } from "../../node/service/types.ts";
import { bytesOf } from "./client.ts";
import type { SimulatedClient } from "./simulated-client.ts";
import { type CheckName, must } from "./violation.ts";
import { keepUp } from "./waiting.ts";
import type { World } from "./world.ts";

const limitMs = 120_000;
const lookEveryMs = 200;
/** So long is tried what may be lost. */
const harmedMs = 1000;

/** What somebody was told is kept. */
interface Kept {
  readonly check: CheckName;
  /** For the message. */
  readonly what: string;
  readonly value: string;
  readonly find: (service: Service, grant: Grant) => Promise<Retrieval>;
}

/** When all is quiet, a kept content can be read. Where disks were harmed its bytes may be lost with them, but never its row. */
export async function mustBeKept(
  world: World,
  client: SimulatedClient,
  { check, what, value, find }: Kept,
): Promise<void> {
  const { timeline, isHarmed } = world;
  for (const beganMs = timeline.nowMs; ; await timeline.pause(lookEveryMs)) {
    const answer = await client.ask(async (service, grant) => {
      try {
        const { record, read } = await find(service, grant);
        const chunks: Buffer[] = [];
        const whole = { start: 0, end: record.blob.sizeBytes };
        for await (const chunk of read(whole, new AbortController().signal)) chunks.push(Buffer.from(chunk));
        return Buffer.concat(chunks).equals(bytesOf(value)) ? "found" : "other bytes";
      } catch (error) {
        if (hasCode(error, "file-not-found")) return "gone";
        throw error;
      }
    });
    const found = answer.type === "done" ? answer.value : undefined;
    must(check, found === undefined || found === "found", () => `${what} is ${found}`);
    if (found === "found" || (isHarmed && timeline.nowMs > beganMs + harmedMs)) return;
    keepUp(world);
    must(check, timeline.nowMs < beganMs + limitMs, () => `${what} cannot be read`);
  }
}
