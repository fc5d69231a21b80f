import type { SeededRandom } from "../runtime/seeded-random.ts";
import type { World } from "../world.ts";

/** One way to hurt the world. */
export interface Fault {
  /** Strikes, and answers how to undo it; undefined when it could not strike now. */
  inject(world: World, random: SeededRandom): (() => void) | undefined;
}
