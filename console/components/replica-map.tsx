import type { FileRecordJson } from "../../client/index.ts";
import { cluster } from "../state/cluster.ts";
import type { FileHealth } from "../state/files/entries.ts";
import type { Text } from "../text/en.ts";
import { text } from "../text/text.ts";

type Replica = FileRecordJson["placement"][number];
export type ReplicaState = Replica["state"];

/** With more nodes than this, a map has a file's own replicas only, and no column for each node. */
const maxColumns = 9;

/** The nodes that have a column, in the cluster's order; none where they are too many. */
export function mapColumns(): readonly string[] {
  const nodes = cluster.value?.nodes ?? [];
  return nodes.length > maxColumns ? [] : nodes.map(({ id }) => id);
}

/** The replicas of a file in the order in which the nodes are shown everywhere. */
export function placementOf<Item extends Pick<Replica, "node">>({
  placement,
}: {
  readonly placement: readonly Item[];
}) {
  const order = (cluster.value?.nodes ?? []).map(({ id }) => id);
  return placement.toSorted((one, other) => order.indexOf(one.node) - order.indexOf(other.node));
}

/** The state of each replica in words. Where an operator must act first, a missing one is not called "being made". */
export function replicaStateLabels(
  { remedy }: Pick<FileRecordJson, "remedy">,
  { replicaStates, unrepairableStates }: Text,
): Readonly<Record<ReplicaState, string>> {
  return remedy === undefined || remedy === "wait" ? replicaStates : { ...replicaStates, ...unrepairableStates };
}

/** One mark: full where the replica is there, hollow while it is made. */
export function ReplicaMark({ state }: { readonly state: ReplicaState | "none" }) {
  return <span class={`mark ${state}`} aria-hidden="true" />;
}

/** Where the replicas of a file are, at a glance: one column for each node. */
export function ReplicaMap({ record }: { readonly record: FileHealth }) {
  const { replicas, state: fileState } = record;
  const placement = placementOf(record);
  const columns = mapColumns();
  const present = placement.filter(({ state }) => state === "present").length;
  const { fileStates } = text.value;
  const states = replicaStateLabels(record, text.value);
  const stateLabels = fileState === "safe" ? [] : [fileStates[fileState]];
  const label = [...stateLabels, ...placement.map(({ node, state }) => `${node}: ${states[state]}`)].join(", ");
  const marks =
    columns.length === 0
      ? placement.map(({ node, state }) => [node, state] as const)
      : columns.map((id) => [id, placement.find(({ node }) => node === id)?.state ?? "none"] as const);
  return (
    <span class="map" role="img" aria-label={label} title={label}>
      {marks.map(([node, state]) => (
        <ReplicaMark key={node} state={state} />
      ))}
      <span class={`map-count ${fileState}`} aria-hidden="true">
        {fileState === "lost" ? fileStates.lost : `${present}/${replicas}`}
      </span>
    </span>
  );
}
