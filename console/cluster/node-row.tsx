/** One row of the node table: the node's state, disk usage, replicas and the age of its oldest verification. */

import type { ComponentChildren } from "preact";
import { statusSizeText, usedText } from "../../client/display/sizes.ts";
import type { ClusterNodeJson, ClusterStatusJson } from "../../client/index.ts";
import { ago, atMostSince, count } from "../format.ts";
import { isOneServer, isSingleServer, respondingNode } from "../state/cluster.ts";
import { locale } from "../state/preferences.ts";
import { operator } from "../state/session.ts";
import { text } from "../text/text.ts";
import { NodeActions } from "./node-actions.tsx";

/** Under load, a healthy follower is always a few entries behind. */
const notableLagEntries = 1000;

interface NodeRowProps {
  readonly node: ClusterNodeJson;
  readonly status: ClusterStatusJson;
}

export function NodeRow({ node, status }: NodeRowProps) {
  const { nodes: strings } = text.value;
  const { id, role, condition, membership, state, url, progress } = node;
  const isLeader = id === status.leader;
  const isCatchingUp = role === "voter" && membership === "learner";
  const lag = progress?.lag ?? 0;
  return (
    <tr class={`node ${state} ${condition}`} data-node={id}>
      <th scope="row" title={url}>
        <strong>{id}</strong>
        {isLeader && !isOneServer.value && <span class="badge">{strings.leader}</span>}
        <small>{detailsOf(node, status).join(", ")}</small>
      </th>
      <td class="node-condition">
        <span>{isCatchingUp ? strings.learner : text.value.conditions[condition]}</span>
        {state !== "up" && node.lastSeen !== null && <small>{strings.lastSeen(ago(node.lastSeen))}</small>}
        {state === "up" && lag >= notableLagEntries && <small>{strings.behind(lag)}</small>}
      </td>
      {node.raft === null ? <td colSpan={3}>{strings.noStatus}</td> : <NodeStats node={node} status={status} />}
      {operator.value !== undefined && (
        <td class="node-actions">{status.nodes.length > 1 && <NodeActions node={node} isLeader={isLeader} />}</td>
      )}
    </tr>
  );
}

/** The node's release, and the settings in which the nodes differ. */
function detailsOf(node: ClusterNodeJson, { nodes }: ClusterStatusJson): readonly string[] {
  const { nodes: strings } = text.value;
  const { id, role, zone, machine, version } = node;
  const differs = (setting: "role" | "zone" | "machine") => nodes.some((other) => other[setting] !== node[setting]);
  return [
    !isOneServer.value && differs("role") && strings.roles[role],
    differs("zone") && strings.zone(zone),
    differs("machine") && strings.machine(machine),
    !isOneServer.value && respondingNode.value?.id === id && strings.thisNode,
    version !== null && `deposito ${version}`,
  ].filter((detail) => detail !== false);
}

/**
 * The node's last reported status. A replica is verified when it is written and again by each scrub round, so the start
 * of the oldest round that counts bounds the age of every check. The round's progress says nothing about that.
 */
function NodeStats({ node, status }: NodeRowProps) {
  const { nodes: strings } = text.value;
  const { replicas, scrub, state } = node;
  const { present, missing, doomed } = replicas;
  const changes = [
    ...(missing > 0 ? [strings.toCreate(missing)] : []),
    ...(doomed > 0 ? [strings.toDelete(doomed)] : []),
  ];
  return (
    <>
      <Disk node={node} status={status} />
      {!isSingleServer.value && (
        <Cell name={strings.replicas} note={changes.join(", ")}>
          {count(present)}
        </Cell>
      )}
      <Cell name={strings.verified}>
        {state === "up" && scrub !== null && present > 0 ? strings.within(atMostSince(scrub.uncheckedSince)) : "–"}
      </Cell>
    </>
  );
}

function Disk({ node, status }: NodeRowProps) {
  const { nodes: strings } = text.value;
  const used = node.bytes ?? 0;
  const free = node.freeBytes ?? 0;
  const usedLabel = strings.stored(usedText([node], status, locale.value));
  const isFull = node.takesBytes === false;
  // Other programs' files can fill a disk on which the node stores almost nothing.
  const fraction = isFull ? 1 : used / Math.max(used + free, 1);
  return (
    <td class={isFull ? "disk full" : "disk"}>
      <span class="disk-words">
        <span>{usedLabel}</span>
        <span class="dim">
          {isFull ? <em>{strings.full}</em> : strings.free(statusSizeText(free, status, locale.value))}
        </span>
      </span>
      <meter value={fraction} aria-hidden="true" />
    </td>
  );
}

interface CellProps {
  /** The column title. Narrow screens have no table header and show it in the cell. */
  readonly name: string;
  readonly note?: string;
  readonly children: ComponentChildren;
}

export function Cell({ name, note, children }: CellProps) {
  return (
    <td data-name={name}>
      {children}
      {note !== undefined && note !== "" && <small>{note}</small>}
    </td>
  );
}
