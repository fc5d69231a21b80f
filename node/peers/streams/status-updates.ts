/**
 * Delta encoding for node statuses. An idle node's status changes only in its clocks and its free space. Decoding and
 * validating a full status every second would take much of an idle node's CPU time, so the stream sends only those
 * fields:
 *
 *   status-update   f64 wallMs │ f64 door.atMs │ f64 freeBytes        the rest is as in the connection's last status
 */

import { isNonNegativeInteger } from "../calls/arguments.ts";
import type { NodeStatus } from "./node-status.ts";

export interface StatusUpdate {
  readonly wallMs: number;
  readonly trafficAtMs: number;
  readonly freeBytes: number;
}

const updateBytes = 24;
const zeroUpdate: StatusUpdate = { wallMs: 0, trafficAtMs: 0, freeBytes: 0 };

/** The update that turns a status with the same `fingerprintOf` into this one. */
export function toStatusUpdate({ wallMs = 0, door, freeBytes }: NodeStatus): StatusUpdate {
  return { wallMs, trafficAtMs: door?.atMs ?? 0, freeBytes };
}

/** Returns a copy of the status with the update's values. Fields that the status lacks stay absent. */
export function applyStatusUpdate(status: NodeStatus, { wallMs, trafficAtMs, freeBytes }: StatusUpdate): NodeStatus {
  const next = { ...status };
  next.freeBytes = freeBytes;
  if (status.wallMs !== undefined) next.wallMs = wallMs;
  if (status.door !== undefined) next.door = { ...status.door, atMs: trafficAtMs };
  return next;
}

/** Equal for two statuses that differ only in what an update carries. */
export function fingerprintOf(status: NodeStatus): string {
  return JSON.stringify(applyStatusUpdate(status, zeroUpdate));
}

export function encodeStatusUpdate({ wallMs, trafficAtMs, freeBytes }: StatusUpdate): Buffer {
  const bytes = Buffer.allocUnsafe(updateBytes);
  bytes.writeDoubleBE(wallMs, 0);
  bytes.writeDoubleBE(trafficAtMs, 8);
  bytes.writeDoubleBE(freeBytes, 16);
  return bytes;
}

/** Returns undefined if the bytes are invalid. Ignores anything that a newer release appends. */
export function decodeStatusUpdate(bytes: Buffer): StatusUpdate | undefined {
  if (bytes.length < updateBytes) return undefined;
  const wallMs = bytes.readDoubleBE(0);
  const trafficAtMs = bytes.readDoubleBE(8);
  const freeBytes = bytes.readDoubleBE(16);
  const isValid =
    isNonNegativeInteger(wallMs) && isNonNegativeInteger(Math.floor(trafficAtMs)) && isNonNegativeInteger(freeBytes);
  return isValid ? { wallMs, trafficAtMs, freeBytes } : undefined;
}
