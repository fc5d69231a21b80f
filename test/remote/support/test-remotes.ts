/** Builds a `Remotes` for tests. */

import { hash } from "node:crypto";
import { systemClock } from "../../../node/base/clock.ts";
import type { ClusterId } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import type { deriveKeys } from "../../../node/base/sealing.ts";
import { Remotes, type RemotesOptions } from "../../../node/remote/remotes.ts";

/** Stands in for scrypt, which is slow and runs on another thread. */
export const deriveKeysQuickly: typeof deriveKeys = async ({ secret, otherSecret }, purpose) =>
  [secret, otherSecret].filter((each) => each !== undefined).map((each) => hash("sha256", each + purpose, "buffer"));

export function createTestRemotes(options: Partial<RemotesOptions> & Pick<RemotesOptions, "connect">): Remotes {
  return new Remotes({
    secret: "the cluster secret of the tests",
    clusterId: () => "00000000-0000-4000-8000-000000000001" as ClusterId,
    deriveKeys: deriveKeysQuickly,
    clock: systemClock,
    random: systemRandom,
    metrics: undefined,
    ...options,
  });
}
