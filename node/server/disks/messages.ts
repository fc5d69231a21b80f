/**
 * The messages between the supervisor and the process of one disk. They travel as JSON on Node's IPC channel.
 *
 *   supervisor                      disk process
 *   inspect ──────────────────────► started, then inspected every second
 *   run ──────────────────────────► opened, then status at each change, and heartbeat every second
 *   connection, with its socket ──► offer-answered
 *   drain ────────────────────────► drained
 */

import type { NodeAlert } from "../../peers/streams/node-alert.ts";
import type { ClientPort } from "../../startup/listen.ts";
import type { ServerDirectory, ServerManifest } from "../directory/server-directory.ts";
import type { ServerSettings } from "../settings/server-settings.ts";
import type { DiskState } from "./inspect-disk.ts";

export const heartbeatMs = 1000;

/** Holds the supervisor's version. Never rename it: after an upgrade in place, an older supervisor starts this code. */
export const diskProcessVariable = "DEPOSITO_DISK_PROCESS";

/** Whether a supervisor started this process for one of its disks. */
export function isDiskProcess(): boolean {
  return process.env[diskProcessVariable] !== undefined;
}

/** A disk of this machine, at a path where it has been seen. */
export type KnownDisk = ServerManifest["disks"][number];

export interface RunMessage {
  readonly type: "run";
  readonly settings: ServerSettings;
  /** The node that the directory held when it was inspected; absent if it was blank. */
  readonly nodeId?: string | undefined;
  /** What to store in a blank directory. Absent for a member, and for the machine's first disk. */
  readonly initial?: Omit<ServerDirectory, "layout">;
  readonly disks: readonly KnownDisk[];
}

export type ToDisk =
  | { readonly type: "inspect"; readonly settings: ServerSettings }
  | RunMessage
  | { readonly type: "remember"; readonly disks: readonly KnownDisk[] }
  | { readonly type: "connection"; readonly port: ClientPort }
  | { readonly type: "alerts"; readonly alerts: readonly NodeAlert[] }
  | { readonly type: "shed"; readonly isShedding: boolean }
  | { readonly type: "collect-metrics" }
  | { readonly type: "machine-metrics"; readonly text: string }
  | { readonly type: "drain" };

export interface NodeStatus {
  readonly openPorts: readonly ClientPort[];
  readonly isReady: boolean;
  /** Whether the node has log entries that it does not get applied, as when its disk hangs. */
  readonly isStalled: boolean;
  /** See `Readiness`. Undefined until the node has opened its ports. */
  readonly lacksTrash?: boolean | undefined;
  /** What the cluster has, which `deposito node set` may have changed. Undefined until the node has a catalog. */
  readonly domains?: Pick<ServerManifest, "zone" | "machine"> | undefined;
}

export type FromDisk =
  | { readonly type: "started" }
  | { readonly type: "inspected"; readonly state: DiskState }
  | { readonly type: "opened"; readonly directory: ServerDirectory }
  | { readonly type: "status"; readonly status: NodeStatus }
  | { readonly type: "heartbeat" }
  | { readonly type: "offer-answered"; readonly isTaken: boolean }
  | { readonly type: "metrics-wanted" }
  | { readonly type: "metrics"; readonly text: string }
  | { readonly type: "drained" }
  /** The last message of a process that exits with an error. */
  | { readonly type: "failed"; readonly reason: string };
