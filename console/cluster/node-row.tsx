/** One row of the node table: the node's state, disk usage, replicas, log lag, log sync latency and scrub progress. */

import type { ComponentChildren } from "preact";
import type { ClusterNodeJson } from "../../client/index.ts";
import { ago, bytes, count, milliseconds, percent } from "../format.ts";
import { localNode } from "../state/cluster.ts";
import { operator } from "../state/session.ts";
import { text } from "../text/text.ts";
import { NodeActions } from "./node-actions.tsx";

interface NodeRowProps {
  readonly node: ClusterNodeJson;
  readonly isLeader: boolean;
}

export function NodeRow({ node, isLeader }: NodeRowProps) {
  const { nodes: strings } = text.value;
  const { id, role, zone, machine, condition, membership, state, api, url, version } = node;
  const isCatchingUp = role === "voter" && membership === "learner";
  const details = [strings.roles[role], strings.zone(zone)];
  if (machine !== undefined) details.push(strings.machine(machine));
  if (localNode.value?.id === id) details.push(strings.thisNode);
  if (version !== null) details.push(version);
  return (
    <tr class={`node ${state} ${condition}`} data-node={id}>
      <th scope="row" title={url ?? `${api.host}:${api.port}`}>
        <strong>{id}</strong>
        {isLeader && <span class="badge">{strings.leader}</span>}
        <small>{details.join(", ")}</small>
      </th>
      <td class="node-condition">
        <span>{isCatchingUp ? strings.learner : text.value.conditions[condition]}</span>
        {state !== "up" && node.lastSeen !== null && <small>{strings.lastSeen(ago(node.lastSeen))}</small>}
      </td>
      {node.raft === null ? <td colSpan={5}>{strings.noStatus}</td> : <NodeStats node={node} isLeader={isLeader} />}
      {operator.value !== undefined && (
        <td class="node-actions">
          <NodeActions node={node} isLeader={isLeader} />
        </td>
      )}
    </tr>
  );
}

/** The node's last reported status. Lag, latency and scrub progress are shown only while the node is up. */
function NodeStats({ node, isLeader }: NodeRowProps) {
  const { nodes: strings } = text.value;
  const { replicas, progress, raft, scrub, state } = node;
  const { present, missing, doomed } = replicas;
  const changes = [
    ...(missing > 0 ? [strings.toCreate(missing)] : []),
    ...(doomed > 0 ? [strings.toDelete(doomed)] : []),
  ];
  const lag = progress?.lag ?? 0;
  const isUp = state === "up";
  return (
    <>
      <Disk node={node} />
      <Cell name={strings.replicas} note={changes.join(", ")}>
        {count(present)}
      </Cell>
      <Cell name={strings.behind}>
        {isUp && (isLeader ? strings.leads : lag === 0 ? strings.upToDate : strings.entries(lag))}
      </Cell>
      <Cell name={strings.sync} note={isUp && raft !== null && strings.longest(milliseconds(raft.syncs.longestMs))}>
        {isUp && raft !== null && milliseconds(raft.syncs.meanMs)}
      </Cell>
      <Cell name={strings.verified} note={isUp && scrub !== null && strings.since(ago(scrub.uncheckedSince))}>
        {isUp && scrub !== null && percent(scrub.done)}
      </Cell>
    </>
  );
}

function Disk({ node }: { readonly node: ClusterNodeJson }) {
  const { nodes: strings } = text.value;
  const used = node.bytes ?? 0;
  const free = node.freeBytes ?? 0;
  const isFull = node.takesBytes === false;
  return (
    <td class={isFull ? "disk full" : "disk"}>
      <span class="disk-words">
        <span>{strings.stored(bytes(used))}</span>
        <span class="dim">{isFull ? <em>{strings.full}</em> : strings.free(bytes(free))}</span>
      </span>
      <meter min={0} max={Math.max(used + free, 1)} value={used} aria-label={strings.stored(bytes(used))} />
    </td>
  );
}

interface CellProps {
  /** The column title. Narrow screens have no table header and show it in the cell. */
  readonly name: string;
  readonly note?: ComponentChildren;
  readonly children: ComponentChildren;
}

export function Cell({ name, note, children }: CellProps) {
  return (
    <td data-name={name}>
      {children}
      {note !== undefined && note !== false && note !== "" && <small>{note}</small>}
    </td>
  );
}
