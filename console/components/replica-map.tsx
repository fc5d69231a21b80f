/**
 * The replica map: a row of small squares, one for each node and a circle for each remote, that shows where a file's
 * replicas are and in what state. Used by the file list, the file details and the Cluster page.
 */

import { holderText } from "../../client/display/remote-status.ts";
import { countedReplicas } from "../../client/display/state-labels.ts";
import type { FileRecordJson } from "../../client/index.ts";
import { cluster, isSingleServer } from "../state/cluster.ts";
import type { FileHealth } from "../state/files/entries.ts";
import type { Text } from "../text/en.ts";
import { text } from "../text/text.ts";

type Replica = FileRecordJson["placement"][number];
export type ReplicaState = Replica["state"];

/** In a cluster with more holders than this, the map shows one mark for each replica instead of one for each holder. */
const maxColumns = 9;

/** The cluster's nodes, then its remotes. No remote has the name of a node. */
function holderNames(): readonly string[] {
  const { nodes = [], remotes = [] } = cluster.value ?? {};
  return [...nodes.map(({ id }) => id), ...remotes.map(({ name }) => name)];
}

/** Returns the names of the holders that get a column. Empty for a single server, and above `maxColumns`. */
export function mapColumns(): readonly string[] {
  const names = holderNames();
  return isSingleServer.value || names.length > maxColumns ? [] : names;
}

function isRemoteName(holder: string): boolean {
  return cluster.value?.remotes?.some(({ name }) => name === holder) === true;
}

/** The heading of a column: a remote's name, or the end of a node's id. */
export function ColumnHead({ holder }: { readonly holder: string }) {
  return isRemoteName(holder) ? (
    <span class="remote-column" data-name={holder} aria-hidden="true" title={text.value.remoteStatus.named(holder)} />
  ) : (
    <span aria-hidden="true" title={holder}>
      {holder.slice(-2)}
    </span>
  );
}

/** Returns a file's replicas in the node order that the whole console uses. */
export function placementOf<Item extends Pick<Replica, "node">>({
  placement,
}: {
  readonly placement: readonly Item[];
}) {
  const order = holderNames();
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
export function ReplicaMark({
  state,
  isRemote = false,
}: {
  readonly state: ReplicaState | "none";
  readonly isRemote?: boolean;
}) {
  return <span class={isRemote ? `mark remote ${state}` : `mark ${state}`} aria-hidden="true" />;
}

export function ReplicaMap({ record }: { readonly record: FileHealth }) {
  const { replicas, state: fileState } = record;
  const placement = placementOf(record);
  const columns = mapColumns();
  const present = countedReplicas(placement).filter(({ state }) => state === "present").length;
  const { fileStates, remoteStatus } = text.value;
  const states = replicaStateLabels(record, text.value);
  const stateLabels = fileState === "safe" ? [] : [fileStates[fileState]];
  const label = [
    ...stateLabels,
    ...placement.map((replica) => `${holderText(replica, remoteStatus)}: ${states[replica.state]}`),
  ].join(", ");
  const remote = placement.find((replica) => replica.remote === true)?.node;
  const marks =
    columns.length === 0
      ? placement.map(({ node, state }) => [node, state] as const)
      : columns.map((id) => [id, placement.find(({ node }) => node === id)?.state ?? "none"] as const);
  return (
    <span class="map" role="img" aria-label={label} title={label}>
      {!isSingleServer.value &&
        marks.map(([node, state]) => {
          const mark = <ReplicaMark key={node} state={state} isRemote={node === remote} />;
          return columns.length > 0 && isRemoteName(node) ? (
            <span key={node} class="remote-column" data-name={node}>
              {mark}
            </span>
          ) : (
            mark
          );
        })}
      <span class={`map-count ${fileState}`} aria-hidden="true">
        {fileState === "lost" ? fileStates.lost : `${present}/${replicas}`}
      </span>
    </span>
  );
}
