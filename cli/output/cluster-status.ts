/**
 * Formats the output of `deposito status`: a summary, the problems, and tables of the nodes, remotes and webhooks.
 * The server judges the cluster's health, and this file only shows the result.
 */

import { backupHistory, backupText } from "../../client/display/backup-status.ts";
import { areOneServer, failureCostText, forOneServer } from "../../client/display/failure-cost.ts";
import { shownFileCount } from "../../client/display/file-count.ts";
import { ageText, timeText, timeWithSeconds } from "../../client/display/format.ts";
import { remoteNeedsAttention } from "../../client/display/problem-list.ts";
import { remoteStateText } from "../../client/display/remote-status.ts";
import { statusSizeText, usedText } from "../../client/display/sizes.ts";
import type { ClusterNodeJson, ClusterStatusJson, StoreSettingsJson } from "../../client/index.ts";
import { formatAddress } from "../../node/base/addresses.ts";
import type { Output } from "./output.ts";
import { problemLines } from "./problem-lines.ts";
import { mirrorStatusTable } from "./store-tables.ts";
import { webhookTable } from "./webhook-table.ts";

/** Returns the lines of the status: the most important facts first, then one row for each node. */
export async function describeCluster(status: ClusterStatusJson, output: Output): Promise<readonly string[]> {
  const { texts } = output;
  const { nodes, failureCost } = status;
  const server = nodes.length === 1 ? nodes[0] : undefined;
  const lines = [
    ...(server === undefined ? clusterLines(status, output) : serverLines(server, status, output)),
    ...uploadsLines(status, output),
  ];
  const labels = areOneServer(nodes) ? forOneServer(texts.failureCost) : texts.failureCost;
  const text = failureCostText(failureCost, status, labels, texts.locale);
  lines.push(failureCost.costsNothing ? text : output.styled("yellow", text));
  const certificateLine = certificateText(nodes, output);
  if (certificateLine !== undefined) lines.push(certificateLine);
  lines.push(...backupLines(status, output));
  lines.push(...status.problems.flatMap((problem) => ["", ...problemLines(problem, output)]));
  const { remotes = [], webhooks = [] } = status;
  const nodeLines = server === undefined ? ["", ...(await nodeTable(status, output))] : [];
  const remoteLines = remotes.length === 0 ? [] : ["", ...(await remoteTable(status, output))];
  const mirrorLines = status.mirrors === undefined ? [] : ["", ...(await mirrorStatusTable(status, output))];
  const webhookLines = webhooks.length === 0 ? [] : ["", ...(await webhookTable(webhooks, output))];
  return [...lines, ...nodeLines, ...remoteLines, ...mirrorLines, ...webhookLines];
}

function clusterLines(status: ClusterStatusJson, output: Output): readonly string[] {
  const { cluster, leader } = status;
  const { leaderless, withLeader } = output.texts.cluster;
  const title = leader === null ? leaderless(cluster) : withLeader(cluster, leader);
  return [output.styled("bold", title), quorumText(status, output), replicasText(status, output)];
}

function serverLines(server: ClusterNodeJson, status: ClusterStatusJson, output: Output): readonly string[] {
  const { cluster, locale } = output.texts;
  const { api, bytes, freeBytes } = server;
  const space =
    bytes === null || freeBytes === null
      ? []
      : [cluster.space(usedText([server], status, locale), statusSizeText(freeBytes, status, locale))];
  return [
    output.styled("bold", cluster.oneServer(status.cluster, formatAddress(api))),
    replicasText(status, output),
    ...space,
  ];
}

function nodeTable(status: ClusterStatusJson, output: Output): Promise<readonly string[]> {
  const { columns } = output.texts;
  const head = [columns.node, columns.role, columns.zone, columns.machine, columns.state, columns.lag];
  const more = [columns.replicas, columns.used, columns.free, columns.address];
  return output.table(
    [...head, ...more],
    status.nodes.map((node) => nodeRow(node, status, output)),
  );
}

function backupLines(status: ClusterStatusJson, output: Output): readonly string[] {
  const { backup } = status;
  if (backup === undefined) return [];
  const { headline, details, needsAttention } = backupText(backup, output.texts.backupStatus, timeWithSeconds, status);
  const line = details === "" ? headline : `${headline}. ${details}`;
  const { backupStatus: labels, locale } = output.texts;
  const history = backupHistory(status);
  return [
    needsAttention ? output.styled("yellow", line) : line,
    ...(history ? [labels.history(timeText(history.since), statusSizeText(history.bytes, status, locale))] : []),
  ];
}

function remoteTable(status: ClusterStatusJson, output: Output): Promise<readonly string[]> {
  const { remoteStatus: labels, locale } = output.texts;
  const rows = (status.remotes ?? []).map((remote) => {
    const { name, draining, files, bytes, backlog, damaged, lastBackupAt, lastError } = remote;
    const colour = remoteNeedsAttention(status, name) ? "red" : draining ? "yellow" : "green";
    const pending = backlog.files === 0 ? "0" : `${backlog.files} (${statusSizeText(backlog.bytes, status, locale)})`;
    return [
      name,
      output.styled(colour, remoteStateText(remote, labels, status)),
      files,
      usedText([{ bytes, replicas: { present: files } }], status, locale),
      damaged === 0 ? pending : `${pending}, ${output.styled("red", labels.damaged(damaged))}`,
      lastBackupAt === null ? "-" : timeText(lastBackupAt),
      lastError === null ? "-" : `${timeText(lastError.at)}: ${lastError.message ?? lastError.code}`,
    ];
  });
  return output.table(
    Object.values(labels.columns).map((title) => title.toLowerCase()),
    rows,
  );
}

function quorumText({ leader, nodes, failureCost }: ClusterStatusJson, output: Output): string {
  const { cluster } = output.texts;
  const voters = nodes.filter(({ membership }) => membership === "voter");
  const up = voters.filter(({ state }) => state === "up").length;
  const machines = new Set(voters.map(({ machine }) => machine)).size;
  const head = cluster.votersUp(up, voters.length);
  if (leader === null) return head;
  const spare = cluster.spareMachines(failureCost.spareMachines);
  return machines < voters.length ? `${head}, ${cluster.onMachines(machines)}; ${spare}` : `${head}; ${spare}`;
}

function replicasText(status: ClusterStatusJson, output: Output): string {
  const { replicas, formerVersions: versions } = status;
  const files = shownFileCount(status);
  const { cluster, locale } = output.texts;
  // The versions come before the count of replicas, which includes them.
  const stored =
    versions === undefined || versions.count === 0
      ? cluster.files(files)
      : `${cluster.files(files)} ${cluster.andVersions(versions.count, statusSizeText(versions.bytes, status, locale))}`;
  return `${stored}, ${cluster.replicas(replicas.present, replicas.wanted)}`;
}

function uploadsLines(status: ClusterStatusJson, { texts }: Output): readonly string[] {
  const { unfinishedUploads: uploads, settings } = status;
  if (uploads === undefined || uploads.count === 0) return [];
  const size = statusSizeText(uploads.bytes, status, texts.locale);
  return [`${texts.cluster.unfinishedUploads(uploads.count, size)}; ${idleUploadsText(settings, texts)}`];
}

/** Says what the store does with idle multipart uploads. */
export function idleUploadsText({ idleUploadsDays: days }: StoreSettingsJson, { cluster }: Output["texts"]): string {
  return days === 0 ? cluster.keepsIdleUploads : cluster.abortsIdleUploads(ageText(days * 86_400));
}

/** Describes the node certificate that expires first. */
function certificateText(nodes: readonly ClusterNodeJson[], output: Output): string | undefined {
  const expiries = nodes.flatMap(({ id, certificateEnds }) => (certificateEnds ? [{ id, ends: certificateEnds }] : []));
  const [first] = expiries.sort((one, other) => Date.parse(one.ends) - Date.parse(other.ends));
  return first && output.texts.cluster.certificate(first.ends.slice(0, 10), first.id);
}

function nodeRow(node: ClusterNodeJson, status: ClusterStatusJson, output: Output): (string | number)[] {
  const { leader } = status;
  const { conditions, roles, locale } = output.texts;
  const { id, role, membership, zone, machine, condition, progress, replicas, bytes, freeBytes, api } = node;
  const roleText =
    id === leader
      ? roles.leader
      : membership === "voter"
        ? roles.voter
        : role === "storage"
          ? roles.storage
          : roles.learner;
  const colour = condition === "up" ? "green" : condition === "draining" || condition === "leaving" ? "yellow" : "red";
  return [
    id,
    roleText,
    zone,
    machine,
    output.styled(colour, conditions[condition]),
    id === leader ? 0 : (progress?.lag ?? "-"),
    replicas.present,
    bytes === null ? "-" : usedText([node], status, locale),
    freeBytes === null ? "-" : statusSizeText(freeBytes, status, locale),
    formatAddress(api),
  ];
}
