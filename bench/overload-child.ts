/**
 * The worker thread that runs the clients of `overload.ts`. Each client opens a connection and sends one request, then
 * either waits for the response or stalls.
 */

import { connect, type Socket } from "node:net";
import { parentPort, workerData } from "node:worker_threads";

export interface OverloadRequest {
  readonly port: number;
  /** The source address. */
  readonly from: string;
  readonly head: string;
  /** The index in `bodies` of the body to send after the head. */
  readonly body: number;
  /** Whether the client then stalls: it stays connected, but neither sends nor reads. */
  readonly stalls: boolean;
}

/** The requests to send concurrently. */
export interface OverloadJob {
  readonly requests: readonly OverloadRequest[];
  readonly bodies: readonly Uint8Array[];
  /** The minimum time that stalled clients stay connected. */
  readonly holdMs: number;
  /** Clients without a response after this time disconnect. */
  readonly timeoutMs: number;
}

const { requests, bodies, holdMs, timeoutMs } = workerData as OverloadJob;
const outcomes = new Map<string, number>();
const countOutcome = (outcome: string): void => void outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);

const stalled: Socket[] = [];
const waiting: Socket[] = [];
const responses: Promise<void>[] = [];
for (const { port, from, head, body, stalls } of requests) {
  const socket = connect({ port, host: "127.0.0.1", localAddress: from });
  socket.write(head);
  const bytes = bodies[body];
  if (bytes !== undefined && bytes.length > 0) socket.write(bytes);
  if (stalls) stalled.push(socket);
  else {
    waiting.push(socket);
    responses.push(awaitResponse(socket));
  }
}
const stalledClosed = stalled.map(awaitClose);
const timeout = setTimeout(() => waiting.forEach((socket) => socket.destroy()), timeoutMs);
await Promise.all([new Promise((resolve) => setTimeout(resolve, stalled.length > 0 ? holdMs : 0)), ...responses]);
clearTimeout(timeout);
for (const socket of stalled) socket.destroy();
await Promise.all(stalledClosed);
parentPort?.postMessage(Object.fromEntries(outcomes));

/** Counts the outcome when the socket closes; every request has `Connection: close`. */
function awaitResponse(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    let status = "no response";
    socket.once("data", (chunk: Buffer) => {
      const response = chunk.toString("latin1");
      const [problem = ""] = /(?<=\/problems\/)[a-z-]+|(?<=<Code>)\w+/.exec(response) ?? [];
      status = `${response.slice(9, 12)} ${problem}`.trim();
    });
    socket.resume();
    socket.on("error", () => (status = `${status}, broken`));
    socket.on("close", () => {
      countOutcome(status);
      resolve();
    });
  });
}

function awaitClose(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    let outcome = "held";
    socket.on("error", () => (outcome = "broken"));
    socket.on("close", () => {
      countOutcome(outcome);
      resolve();
    });
    socket.pause();
  });
}
