/** Bootstraps a cluster as the first release did, for upgrade tests. */

import { foundingWrites } from "../../node/catalog/apply/apply.ts";
import { firstLevel } from "../../node/catalog/model/level.ts";
import type { Founding } from "../../node/catalog/model/types.ts";

/** A cluster's first catalog as the first release wrote it: without a level. */
export function firstReleaseFounding(founding: Founding): ReturnType<typeof foundingWrites> {
  return foundingWrites({ ...founding, level: firstLevel });
}
