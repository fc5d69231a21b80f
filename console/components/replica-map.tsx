/**
 * The replica map: a row of small squares, one for each node, that shows where a file's replicas are and in what state.
 * Used by the file list, the file details and the Cluster page.
 */

import type { FileRecordJson } from "../../client/index.ts";
import { cluster } from "../state/cluster.ts";
import type { FileHealth } from "../state/files/entries.ts";
import type { Text } from "../text/en.ts";
import { text } from "../text/text.ts";

type Replica = FileRecordJson["placement"][number];
export type ReplicaState = Replica["state"];

/** In a cluster with more nodes than this, the map shows one square for each replica instead of one for each node. */
const maxColumns = 9;

/** Returns the ids of the nodes that get a column, in cluster order. Empty if there are more than `maxColumns`. */
export function mapColumns(): readonly string[] {
  const nodes = cluster.value?.nodes ?? [];
  return nodes.length > maxColumns ? [] : nodes.map(({ id }) => id);
}

/** Returns a file's replicas in the node order that the whole console uses. */
export function placementOf<Item extends Pick<Replica, "node">>({
  placement,
}: {
  readonly placement: readonly Item[];
}) {
  const order = (cluster.value?.nodes ?? []).map(({ id }) => id);
  return placement.toSorted((one, other) => order.indexOf(one.node) - order.indexOf(other.node));
}

/**
 * Returns a label for each replica state. If repair needs manual action first, a missing replica is not labelled as
 * being created.
 */
export function replicaStateLabels(
  { remedy }: Pick<FileRecordJson, "remedy">,
  { replicaStates, unrepairableStates }: Text,
): Readonly<Record<ReplicaState, string>> {
  return remedy === undefined || remedy === "wait" ? replicaStates : { ...replicaStates, ...unrepairableStates };
}

/** One square: filled if the replica is present, hollow while it is being created. */
export function ReplicaMark({ state }: { readonly state: ReplicaState | "none" }) {
  return <span class={`mark ${state}`} aria-hidden="true" />;
}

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
