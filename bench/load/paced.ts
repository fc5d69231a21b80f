/**
 * The benchmark's open-loop load generator. A client that waits for each response sends nothing while a server stalls,
 * so that a stall of any length would count as one slow request. Here, requests start on a schedule whatever happens.
 */

import { setTimeout as delay } from "node:timers/promises";
import { Connection } from "./connection.ts";
import { type Load, LoadStats, type Outcome } from "./run.ts";

export interface PacedLoad extends Pick<Load, "urls" | "seconds" | "request"> {
  readonly perSecond: number;
}

const timeoutMs = 30_000;

/** Resolves when every request has succeeded or failed. A latency runs from the moment at which the request was due. */
export async function runPaced({ urls, perSecond, seconds, request }: PacedLoad): Promise<Outcome> {
  const stats = new LoadStats(seconds);
  const idle = urls.map(() => new Set<Connection>());
  const send = async (number: number, dueMs: number) => {
    const connections = idle[number % urls.length] as Set<Connection>;
    const connection =
      connections.values().find(({ isOpen }) => isOpen) ?? (await Connection.open(urls[number % urls.length] ?? ""));
    connections.delete(connection);
    const timer = setTimeout(() => connection.close(new Error(`no response in ${timeoutMs / 1000} s`)), timeoutMs);
    try {
      await connection.send(request(number));
      stats.succeed(dueMs);
      connections.add(connection);
    } finally {
      clearTimeout(timer);
    }
  };
  const sent: Promise<void>[] = [];
  const startMs = performance.now();
  for (let number = 0; number < perSecond * seconds; number++) {
    // A random moment in each slot, so that the requests do not keep step with another load or with a server's timer.
    const dueMs = startMs + (1000 * (number + Math.random())) / perSecond;
    const earlyMs = dueMs - performance.now();
    if (earlyMs > 0) await delay(earlyMs);
    sent.push(send(number, Math.min(dueMs, performance.now())).catch((error: unknown) => stats.fail(number, error)));
  }
  await Promise.all(sent);
  for (const connection of idle.flatMap((connections) => [...connections])) connection.close();
  return stats.outcome();
}
