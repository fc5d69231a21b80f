/** The interface that every injectable fault implements. */

import type { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";

export interface Fault {
  /** Injects the fault and returns a function that heals it, or undefined if the fault does not apply right now. */
  inject(world: World, random: SeededRandom): (() => void) | undefined;
}
