/** Finds the nodes that still need upgrading during a rolling upgrade, for status displays. */

interface Levels {
  readonly level: number;
  readonly nodes: readonly { readonly id: string; readonly level?: number | null }[];
}

/**
 * Returns the nodes that keep the cluster from a higher level which other nodes support. Empty unless an upgrade is
 * incomplete.
 */
export function outdatedNodes({ level, nodes }: Levels): readonly string[] {
  if (!nodes.some((node) => (node.level ?? level) > level)) return [];
  return nodes.filter((node) => (node.level ?? level) <= level).map(({ id }) => id);
}
