// The clients of `overload.ts`, in a thread of their own: each has a connection, sends what it is to send, and then waits for its answer, or stops.
import { connect, type Socket } from "node:net";
import { parentPort, workerData } from "node:worker_threads";

export interface OverloadRequest {
  readonly port: number;
  /** The address that it comes from. */
  readonly from: string;
  readonly head: string;
  /** Which of the bodies is sent behind the head. */
  readonly body: number;
  /** Whether its client neither sends nor reads any more then. */
  readonly stalls: boolean;
}

/** What many clients do at once. */
export interface OverloadJob {
  readonly requests: readonly OverloadRequest[];
  readonly bodies: readonly Uint8Array[];
  /** So long those stay at least that stop. */
  readonly holdMs: number;
  /** Who has no answer by then leaves. */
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

/** The connection ends with the answer, as the request asks. */
function awaitResponse(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    let status = "no answer";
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
