interface Levels {
  readonly level: number;
  readonly nodes: readonly { readonly id: string; readonly level?: number | null }[];
}

/** The nodes that keep the group from a higher level that others can follow; empty unless an upgrade is incomplete. */
export function outdatedNodes({ level, nodes }: Levels): readonly string[] {
  if (!nodes.some((node) => (node.level ?? level) > level)) return [];
  return nodes.filter((node) => (node.level ?? level) <= level).map(({ id }) => id);
}
