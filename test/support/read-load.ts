/** Background read load for cluster tests. */

import type { ApiClient } from "./api-client.ts";
import { sha256Of } from "./sha256.ts";

/** Reads the files through each coordinator in turn, and checks their digests. `stop` returns the failures. */
export function startReadLoad(
  client: Pick<ApiClient, "retrieve">,
  coordinators: readonly string[],
  files: ReadonlyMap<string, string>,
): { stop(): Promise<readonly string[]> } {
  const failures: string[] = [];
  const controller = new AbortController();
  const reading = (async () => {
    for (let iteration = 0; !controller.signal.aborted; iteration++) {
      for (const [name, sha256] of files) {
        const coordinator = coordinators[iteration % coordinators.length] ?? "n1";
        const response = await client.retrieve(coordinator, name).catch((error: unknown) => String(error));
        if (typeof response === "string") {
          // The cluster is gone, so continuing would spin.
          failures.push(`${name} from ${coordinator}: ${response}`);
          return;
        }
        // A busy machine may cause an election at any time.
        if (response.slug !== "no-quorum" && (response.status !== 200 || sha256Of(response.bytes) !== sha256))
          failures.push(`${name} from ${coordinator}: ${response.status}`);
        if (controller.signal.aborted) break;
      }
    }
  })();
  return {
    async stop() {
      controller.abort();
      await reading;
      return failures;
    },
  };
}
