/** The English UI strings of the Cluster page. */

import { count, counted } from "../../format.ts";
import { encryptionEn } from "./encryption-en.ts";
import { notificationsEn } from "./notifications-en.ts";
import { webhooksEn } from "./webhooks-en.ts";

export const clusterEn = {
  notifications: notificationsEn,
  webhooks: webhooksEn,
  encryption: encryptionEn,
  health: {
    problems: "Problems",
    counts: {
      critical: (problems: number) => counted(problems, "critical problem"),
      warning: (problems: number) => counted(problems, "warning"),
      info: (problems: number) => counted(problems, "info message"),
    },
    needAttention: (problems: number) =>
      problems > 1
        ? `${count(problems)} problems need attention.`
        : `${problems === 0 ? "Nothing" : "1 problem"} needs attention.`,
    backupNeedsAttention: "The backup needs attention.",
    acknowledgeLoss: "Acknowledge the loss",
    seeProblems: (problems: number) => (problems === 1 ? "See what to do" : `See the ${count(problems)} problems`),
    empty: "No files stored yet.",
    fullyReplicated: (files: number) =>
      files === 1 ? "1 file is fully replicated." : `All ${count(files)} files are fully replicated.`,
    storedOnce: (files: number) =>
      files === 1 ? "1 file is stored, with one replica." : `${count(files)} files are stored, with one replica each.`,
    nodesUp: (up: number, total: number) => `${count(up)} of ${count(total)} nodes are up.`,
  },
  unsafe: {
    title: "Files that need attention",
    drainBlocked: (node: string) => `Files blocking the drain of ${node}`,
    file: "File",
    earlier: "earlier version",
    state: "Status",
    size: "Size",
    replicas: "Replicas",
    first: (shown: number) => `Showing the first ${count(shown)}. Run “deposito status --files” to list all.`,
  },
  totals: {
    files: "Files",
    replicas: "Replicas",
    ofWanted: (wanted: number) => `of ${count(wanted)}`,
    versions: "Earlier versions",
    uploads: "Unfinished uploads",
    replicasWithVersions: "Replicas of files and versions",
    stored: "File data on the disks",
    space: "Space",
    free: "Free",
    leastFree: "Free on the fullest disk",
  },
  nodes: {
    title: "Nodes",
    leader: "leader",
    roles: { voter: "voter", storage: "storage" },
    learner: "catching up",
    zone: (zone: string) => `zone ${zone}`,
    machine: (machine: string) => `machine ${machine}`,
    thisNode: "this node",
    disk: "Disk",
    node: "Node",
    condition: "Status",
    stored: (used: string) => `${used} of file data`,
    free: (free: string) => `${free} free`,
    full: "full",
    replicas: "Replicas",
    toCreate: (replicas: number) => `${count(replicas)} to create`,
    toDelete: (replicas: number) => `${count(replicas)} to delete`,
    behind: (entries: number) => `${count(entries)} log entries behind`,
    verified: "All data verified",
    within: (time: string) => `less than ${time} ago`,
    lastSeen: (when: string) => `last seen ${when}`,
    noStatus: "No status reported yet.",
    actionsLabel: (node: string) => `Actions for ${node}`,
    lead: "Make leader",
    drain: "Drain",
    keep: "Stop draining",
    remove: "Remove",
    add: "Add node",
  },
  nodeActions: {
    lead: (node: string) => `Make ${node} the leader?`,
    leadDetail: "The leadership transfer takes a few milliseconds. Requests are not interrupted.",
    drain: (node: string) => `Drain ${node}?`,
    drainDetail:
      "Its replicas are moved to other nodes. It keeps voting and serving requests, but accepts no new replicas until you stop draining.",
    keep: (node: string) => `Stop draining ${node}?`,
    keepDetail: "The node keeps its remaining replicas and accepts new ones again.",
    remove: (node: string) => `Remove ${node} from the cluster?`,
    removeDetail:
      "The node stops voting immediately, and shuts down once its replicas are on other nodes. It can rejoin only as a new, empty node.",
    acceptLoss: (node: string) => `${node} is permanently lost: accept the loss of data stored only there`,
    add: "Add node",
    addDetail:
      "For deposito server, run deposito invite instead. Otherwise, first add the node to the cluster configuration, and start it with an empty data directory. It waits until you add it here.",
    id: "Node ID",
    peerHost: "Peer host",
    peerPort: "Peer port",
  },
  traffic: {
    title: "Traffic",
    deposits: "Uploads",
    retrievals: "Downloads",
    since: (time: string) => `since ${time}`,
    total: (files: number) => `${count(files)} in total`,
    peak: (perSecond: number) => `up to ${count(perSecond)} a second`,
    latency: (median: string) => `median ${median}`,
    idle: "none",
  },
  events: {
    title: "Events",
    none: "Cluster events will appear here.",
    leader: (node: string) => `${node} is the leader`,
    noLeader: "The cluster has no leader",
    up: (node: string) => `${node} is up`,
    down: (node: string) => `${node} is down`,
    unknown: (node: string) => `${node} has not reported yet`,
    voter: (node: string) => `${node} is now a voter`,
    learner: (node: string) => `${node} joined and is catching up`,
    leaving: (node: string) => `${node} is leaving`,
    removed: (node: string) => `${node} left the cluster`,
    missing: (replicas: number) => (replicas === 1 ? "1 replica to create" : `${count(replicas)} replicas to create`),
    fullyReplicated: "All files are fully replicated again",
    stillShort: (files: number) =>
      files === 1
        ? "Repair cannot continue: 1 file is still under-replicated"
        : `Repair cannot continue: ${count(files)} files are still under-replicated`,
    emptying: (node: string, replicas: number) => `${node} still has ${count(replicas)} replicas`,
    emptied: (node: string) => `${node} is empty`,
    files: (files: number) => `Replicas changed for ${count(files)} files`,
    file: (name: string, present: number, wanted: number) => `${name}: ${count(present)} of ${count(wanted)} replicas`,
    connected: (address: string) => `Connected to ${address}`,
    disconnected: "Connection lost",
  },
};
