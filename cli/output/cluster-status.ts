/**
 * Formats the output of `deposito status`: leader, quorum, replica health, the cost of a failure, certificate expiry
 * and tables of the nodes, remotes and webhooks.
 */

import { failingWritesText } from "../../client/display/failing-writes.ts";
import { failureCostText } from "../../client/display/failure-cost.ts";
import { ageText, timeText } from "../../client/display/format.ts";
import { outdatedNodes } from "../../client/display/outdated-nodes.ts";
import { backlogFiles, isFailing, remoteStateText, unknownContentLines } from "../../client/display/remote-status.ts";
import { setAsideLines } from "../../client/display/set-aside.ts";
import { statusSizeText, usedText } from "../../client/display/sizes.ts";
import type { ClusterNodeJson, ClusterStatusJson, StoreSettingsJson } from "../../client/index.ts";
import { formatAddress } from "../../node/base/addresses.ts";
import type { Output } from "./output.ts";
import { webhookTable } from "./webhook-table.ts";

/** Returns the lines of the status: the most important facts first, then one row for each node. */
export async function describeCluster(status: ClusterStatusJson, output: Output): Promise<readonly string[]> {
  const { texts } = output;
  const { cluster, leader, nodes, failureCost } = status;
  const lines = [
    output.styled(
      "bold",
      leader === null ? texts.cluster.leaderless(cluster) : texts.cluster.withLeader(cluster, leader),
    ),
    quorumText(status, output),
    replicasText(status, output),
    ...uploadsLines(status, output),
  ];
  const failingWrites = failingWritesText(status, texts.failingWrites);
  if (failingWrites !== undefined) lines.push(output.styled("red", failingWrites));
  const backlog = backlogFiles(status);
  if (backlog > 0) lines.push(output.styled("yellow", texts.remoteStatus.uploading(backlog)));
  if (failureCost !== undefined) {
    const text = failureCostText(failureCost, status, texts.failureCost, texts.locale);
    lines.push(failureCost.costsNothing ? text : output.styled("yellow", text));
  }
  if (status.trouble !== null) lines.push(output.styled("red", status.trouble));
  lines.push(...setAsideLines(nodes, texts.setAside, texts.locale).map((line) => output.styled("yellow", line)));
  const outdated = outdatedNodes(status);
  if (outdated.length > 0) lines.push(output.styled("yellow", texts.cluster.upgradePending(outdated.join(", "))));
  const certificateLine = certificateText(nodes, output);
  if (certificateLine !== undefined) lines.push(certificateLine);
  const { columns } = texts;
  const head = [columns.node, columns.role, columns.zone, columns.machine, columns.state, columns.lag];
  const more = [columns.replicas, columns.used, columns.free, columns.address];
  const table = await output.table(
    [...head, ...more],
    nodes.map((node) => nodeRow(node, status, output)),
  );
  const { remotes = [], webhooks = [] } = status;
  const remoteLines = remotes.length === 0 ? [] : ["", ...(await remoteTable(status, output))];
  const webhookLines = webhooks.length === 0 ? [] : ["", ...(await webhookTable(webhooks, output))];
  return [...lines, "", ...table, ...remoteLines, ...unknownContentLines(remotes, texts.remoteStatus), ...webhookLines];
}

function remoteTable(status: ClusterStatusJson, output: Output): Promise<readonly string[]> {
  const { remoteStatus: labels, locale } = output.texts;
  const rows = (status.remotes ?? []).map((remote) => {
    const { name, state, draining, files, bytes, backlog, damaged, lastBackupAt, lastError } = remote;
    const colour = isFailing(remote) ? "red" : state === "up" && !draining ? "green" : "yellow";
    const pending = backlog.files === 0 ? "0" : `${backlog.files} (${statusSizeText(backlog.bytes, status, locale)})`;
    return [
      name,
      output.styled(colour, remoteStateText(remote, labels)),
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

function quorumText({ nodes, failureCost }: ClusterStatusJson, output: Output): string {
  const { cluster } = output.texts;
  const voters = nodes.filter(({ membership }) => membership === "voter");
  const up = voters.filter(({ state }) => state === "up").length;
  const needed = Math.floor(voters.length / 2) + 1;
  if (up < needed) return output.styled("red", cluster.noQuorum(up, voters.length, needed));
  const machines = new Set(voters.map(({ machine }) => machine)).size;
  if (failureCost !== undefined && machines < voters.length) {
    const critical = failureCost.machines.filter(({ stopsCluster }) => stopsCluster).map(({ name }) => name);
    const head = cluster.votersOnMachines(up, voters.length, machines);
    if (critical.length > 0) return output.styled("yellow", `${head}; ${cluster.quorumDependsOn(critical)}`);
    return `${head}; ${cluster.spareMachines(failureCost.spareMachines)}`;
  }
  const text = cluster.quorum(up, voters.length, up - needed);
  return up === needed && voters.length > 1 ? output.styled("yellow", text) : text;
}

function replicasText(status: ClusterStatusJson, output: Output): string {
  const { replicas, files, formerVersions: versions } = status;
  const { cluster, locale } = output.texts;
  // The versions come before the other counts, because those include them.
  const stored =
    versions === undefined || versions.count === 0
      ? cluster.files(files.total)
      : `${cluster.files(files.total)} ${cluster.andVersions(versions.count, statusSizeText(versions.bytes, status, locale))}`;
  const { short, colocated = 0 } = files;
  const parts = [stored, cluster.replicas(replicas.present, replicas.wanted)];
  if (short > colocated) parts.push(output.styled("yellow", cluster.short(short - colocated)));
  if (colocated > 0) parts.push(output.styled("yellow", cluster.colocated(colocated)));
  if (files.atRisk > 0) parts.push(output.styled("red", cluster.atRisk(files.atRisk)));
  const unreachable = files.unreadable - files.lost;
  if (unreachable > 0) parts.push(output.styled("red", cluster.unreadable(unreachable)));
  if (files.lost > 0) parts.push(output.styled("red", cluster.lost(files.lost)));
  if (!files.isExact) parts.push(output.styled("yellow", cluster.counting));
  return parts.join(", ");
}

function uploadsLines(status: ClusterStatusJson, { texts }: Output): readonly string[] {
  const { unfinishedUploads: uploads, settings } = status;
  if (uploads === undefined || uploads.count === 0 || settings === undefined) return [];
  const size = statusSizeText(uploads.bytes, status, texts.locale);
  return [`${texts.cluster.unfinishedUploads(uploads.count, size)}; ${idleUploadsText(settings, texts)}`];
}

/** Says what the store does with idle multipart uploads. */
export function idleUploadsText({ idleUploadsDays: days }: StoreSettingsJson, { cluster }: Output["texts"]): string {
  return days === 0 ? cluster.keepsIdleUploads : cluster.abortsIdleUploads(ageText(days * 86_400));
}

const expiryWarningMs = 14 * 86_400_000;

/** Describes the node certificate that expires first. */
function certificateText(nodes: readonly ClusterNodeJson[], output: Output): string | undefined {
  const expiries = nodes.flatMap(({ id, certificateEnds }) => (certificateEnds ? [{ id, ends: certificateEnds }] : []));
  const [first] = expiries.sort((one, other) => Date.parse(one.ends) - Date.parse(other.ends));
  if (first === undefined) return undefined;
  const remainingMs = Date.parse(first.ends) - Date.now();
  const text = output.texts.cluster.certificate(first.ends.slice(0, 10), first.id);
  return remainingMs > expiryWarningMs ? text : output.styled(remainingMs > 0 ? "yellow" : "red", text);
}

function nodeRow(node: ClusterNodeJson, status: ClusterStatusJson, output: Output): (string | number)[] {
  const { leader } = status;
  const { conditions, roles, locale } = output.texts;
  const { id, role, membership, zone, machine = "-", condition, progress, replicas, bytes, freeBytes, api } = node;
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
