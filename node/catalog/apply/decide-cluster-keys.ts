/** Decides the command that changes the cluster's encryption keys. */

import type { CommandOf } from "../commands/command-types.ts";
import { refuse } from "../model/preconditions.ts";
import { refuseLosingKey } from "../model/stored-refusals.ts";
import type { Outcome } from "../model/types.ts";
import { encodeClusterKeys, readClusterKeys } from "../tables/cluster-keys.ts";
import type { Draft } from "../tables/draft.ts";
import { clusterKeysKey } from "../tables/keys.ts";

/** A key is never dropped or left without a wrap, because its files could never be read again. */
export function decideSetClusterKeys(draft: Draft, { revision, keys }: CommandOf<"set-cluster-keys">): Outcome {
  const before = readClusterKeys(draft);
  if (revision !== before.revision + 1) return refuse("node-busy", "the encryption keys have just changed: try again");
  if (before.keys.some(({ id }, index) => keys[index]?.id !== id) || keys.some(({ wraps }) => wraps.length === 0))
    return refuseLosingKey();
  draft.write(clusterKeysKey, encodeClusterKeys({ revision, keys }));
  return { type: "done" };
}
