// Loaded into the node under test before its own code. It measures the event loop, records which header fields the
// node reads, and reports both to the test over a connection to DEPOSITO_TEST_PROBE_PORT: one line for each command.
import { subscribe } from "node:diagnostics_channel";
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { connect, Socket } from "node:net";
import { createInterface } from "node:readline";
import { defaultApiLimits } from "../../../node/api/options.ts";

/** `compute` blocks the event loop for `ms` of CPU time. `sleep` blocks it for `ms` without using the CPU. */
export type ProbeCommand = { readonly type: "report" } | { readonly type: "compute" | "sleep"; readonly ms: number };

/** What happened since the previous report. */
export interface ProbeReport {
  /** The longest CPU time that the main thread used between two timers of the event loop. */
  readonly longestStallMs: number;
  /** The headers that the node looked up, in lower case, whether or not they were sent. */
  readonly headersRead: readonly string[];
}

const testAddress = { host: "127.0.0.1", port: Number(process.env["DEPOSITO_TEST_PROBE_PORT"]) };
const control = connect({ ...testAddress, noDelay: true }).unref();

// All requests come from one address, and rate limiting would keep their fields from being parsed.
Object.assign(defaultApiLimits, { failedAuthenticationsPerMinute: 1e9, publicReadsPerMinute: 1e9 });

// A request to add a node names a host. Redirect all connections to the test, so that the node reaches nothing else.
type Connect = (this: Socket, ...args: unknown[]) => Socket;
const connectSocket = Object.getOwnPropertyDescriptor(Socket.prototype, "connect")?.value as Connect;
Socket.prototype.connect = function (this: Socket): Socket {
  return connectSocket.call(this, testAddress);
};

const headersRead = new Set<string>();
const recording: ProxyHandler<IncomingHttpHeaders> = {
  get(target, name) {
    // `await` looks for `then`.
    if (typeof name === "string" && name !== "then") headersRead.add(name);
    return Reflect.get(target, name);
  },
  has(target, name) {
    if (typeof name === "string") headersRead.add(name);
    return Reflect.has(target, name);
  },
};
subscribe("http.server.request.start", (message) => {
  const { request } = message as { readonly request: IncomingMessage };
  request.headers = new Proxy(request.headers, recording);
});

function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

let lastTimerMs = threadCpuMs();
let longestStallMs = 0;

function measure(): void {
  const nowMs = threadCpuMs();
  longestStallMs = Math.max(longestStallMs, nowMs - lastTimerMs);
  lastTimerMs = nowMs;
}
setInterval(measure, 5).unref();

function run(command: ProbeCommand): void {
  switch (command.type) {
    case "report":
      return;
    case "compute":
      for (const endMs = threadCpuMs() + command.ms; threadCpuMs() < endMs;);
      return;
    case "sleep":
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, command.ms);
  }
}

createInterface({ input: control }).on("line", (line) => {
  run(JSON.parse(line) as ProbeCommand);
  measure();
  const report: ProbeReport = { longestStallMs, headersRead: [...headersRead] };
  control.write(`${JSON.stringify(report)}\n`);
  longestStallMs = 0;
  headersRead.clear();
});
