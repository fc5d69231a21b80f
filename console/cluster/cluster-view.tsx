/**
 * The console's Cluster page: a health summary, followed by totals, nodes, under-replicated files, traffic and events.
 */

import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { failureCostText } from "../../client/display/failure-cost.ts";
import { outdatedNodes } from "../../client/display/outdated-nodes.ts";
import { isFailing } from "../../client/display/remote-status.ts";
import type { ClusterStatusJson } from "../../client/index.ts";
import { bytes, count, list } from "../format.ts";
import { cluster, connection } from "../state/cluster.ts";
import type { Text } from "../text/en.ts";
import { text } from "../text/text.ts";
import { Events } from "./events.tsx";
import { Nodes } from "./nodes.tsx";
import { Remotes } from "./remotes.tsx";
import { Traffic } from "./traffic.tsx";
import { DrainBlockers, UnsafeFiles } from "./unsafe-files.tsx";
import { WhatIf } from "./what-if.tsx";

export function ClusterView() {
  const status = cluster.value;
  const { noResponse, refused } = text.value.connection;
  const connectionTitle = { connecting: undefined, live: undefined, lost: noResponse, refused }[connection.value];
  // The tab title is often the only visible part of the page, so it must not show a stale status.
  const title = connectionTitle ?? (status === undefined ? undefined : healthOf(status, text.value).headline);
  useEffect(() => {
    document.title = title === undefined ? "deposito" : `${title} · deposito`;
  }, [title]);
  if (status === undefined) return connection.value === "connecting" && <p class="loading">{text.value.loading}</p>;
  const { tone, headline, details } = healthOf(status, text.value);
  return (
    <div class="cluster">
      <section class={`health ${tone}`}>
        <h1>{headline}</h1>
        <p>
          {details.map((detail) => (
            <span key={detail}>{detail}</span>
          ))}
        </p>
      </section>
      <Totals status={status} />
      <Nodes status={status} />
      <Remotes status={status} />
      <UnsafeFiles status={status} />
      <DrainBlockers status={status} />
      <WhatIf status={status} />
      <div class="side-by-side">
        <Traffic />
        <Events />
      </div>
    </div>
  );
}

/** `busy`: nothing is wrong, but replication is in progress. */
export type Tone = "good" | "busy" | "warn" | "bad";

export interface Health {
  readonly tone: Tone;
  /** The most severe finding. */
  readonly headline: string;
  /** The other findings, most severe first, followed by general status. */
  readonly details: readonly string[];
}

/** Summarizes the cluster status in sentences, most severe first. */
export function healthOf(status: ClusterStatusJson, text: Text): Health {
  const { health: strings, remoteStatus } = text;
  const { leader, term, nodes, files, replicas, failureCost, trouble, remotes = [] } = status;
  const { short, colocated = 0 } = files;
  const findings: (readonly [Tone, string])[] = [];
  if (leader === null) findings.push(["bad", strings.noLeader]);
  if (trouble !== null) findings.push(["bad", trouble]);
  const unreachable = files.unreadable - files.lost;
  if (files.lost > 0) findings.push(["bad", strings.lost(files.lost)]);
  if (unreachable > 0) findings.push(["bad", strings.unreadable(unreachable)]);
  if (files.atRisk > 0) findings.push(["warn", strings.atRisk(files.atRisk)]);
  const down = nodes.filter(({ state }) => state === "down").map(({ id }) => id);
  if (down.length > 0) findings.push(["warn", strings.down(list(down), down.length)]);
  for (const { name, state } of remotes.filter(isFailing))
    findings.push(["warn", remoteStatus.failing(name, remoteStatus.states[state])]);
  if (short > colocated) findings.push(["warn", strings.short(short - colocated)]); // after its likely cause
  if (colocated > 0) findings.push(["warn", strings.colocated(colocated)]);
  if (replicas.missing > 0) findings.push(["busy", strings.replicating(replicas.missing)]);
  const backlog = remotes.reduce((sum, remote) => sum + remote.backlog.files, 0);
  if (backlog > 0) findings.push(["busy", remoteStatus.uploading(backlog)]);
  if (findings.length === 0)
    findings.push(["good", files.total === 0 ? strings.empty : strings.fullyReplicated(files.total)]);
  const [[tone, headline] = ["good", ""] as const, ...others] = findings;
  const older = outdatedNodes(status);
  const up = nodes.filter(({ state }) => state === "up").length;
  return {
    tone,
    headline,
    details: [
      ...others.map(([, finding]) => finding),
      ...(replicas.unplaced > 0 ? [strings.unplaced(replicas.unplaced)] : []),
      ...(failureCost === undefined ? [] : [failureCostText(failureCost, nodes, text.failureCost, bytes)]),
      leader === null ? strings.noLeaderDetail : strings.leads(leader, term),
      strings.nodesUp(up, nodes.length),
      ...(older.length > 0 ? [strings.upgradePending(list(older))] : []),
      ...(files.isExact ? [] : [strings.counting]),
    ],
  };
}

/** The cluster totals. Counts that should be zero are highlighted when they are not. */
export function Totals({ status: { files, replicas, nodes } }: { readonly status: ClusterStatusJson }) {
  const { totals: strings } = text.value;
  const stored = nodes.reduce((sum, node) => sum + (node.bytes ?? 0), 0);
  const free = nodes.reduce((sum, { state, freeBytes }) => sum + (state === "up" ? (freeBytes ?? 0) : 0), 0);
  return (
    <section aria-label={strings.label}>
      <dl class="totals">
        <Total name={strings.files} value={count(files.total)} />
        <Total name={strings.replicas} value={count(replicas.present)} note={strings.ofWanted(replicas.wanted)}>
          {replicas.missing > 0 && (
            <progress max={replicas.wanted} value={replicas.present} aria-label={strings.replicas} />
          )}
        </Total>
        <Total name={strings.short} value={count(files.short)} tone={files.short > 0 ? "warn" : "calm"} />
        <Total name={strings.atRisk} value={count(files.atRisk)} tone={files.atRisk > 0 ? "warn" : "calm"} />
        <Total name={strings.stored} value={bytes(stored)} note={strings.free(free)} />
      </dl>
    </section>
  );
}

interface TotalProps {
  readonly name: string;
  readonly value: string;
  readonly note?: ComponentChildren;
  readonly tone?: "plain" | "calm" | "warn";
  readonly children?: ComponentChildren;
}

function Total({ name, value, note, tone = "plain", children }: TotalProps) {
  return (
    <div class={`total ${tone}`}>
      <dt>{name}</dt>
      <dd>
        {value} {note !== undefined && <small>{note}</small>}
        {children}
      </dd>
    </div>
  );
}
