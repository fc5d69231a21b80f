/** Selects the nodes that may lose data: a minority that stays the same for the whole run. */

import type { Plan } from "../plan.ts";
import type { SeededRandom } from "../runtime/seeded-random.ts";

export class DamagedNodes<Node> {
  readonly #candidates: readonly Node[];

  constructor({ nodes, plan }: { readonly nodes: readonly Node[]; readonly plan: Plan }, random: SeededRandom) {
    const voters = nodes.length - plan.storageNodes;
    this.#candidates = random.shuffled(nodes).slice(0, Math.floor((voters - 1) / 2));
  }

  choose(random: SeededRandom): Node | undefined {
    return this.#candidates.length === 0 ? undefined : random.pick(this.#candidates);
  }

  includes(node: Node): boolean {
    return this.#candidates.includes(node);
  }
}
