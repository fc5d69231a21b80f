import dns from "node:dns";
import type { LookupFunction } from "node:net";

/**
 * Finds the addresses of a host, for all connections to it that are being opened. A lookup cannot be cancelled, and Node.js runs
 * only two at a time: where a name is answered slowly or never, as that of a stopped container may be, one for each attempt to reach
 * it would keep the names of all other nodes waiting for good.
 */
export const singleFlightLookup: LookupFunction = (host, options, callback) => {
  const waiters = inFlight.get(host);
  if (waiters !== undefined) return void waiters.push(callback);
  const callbacks = [callback];
  inFlight.set(host, callbacks);
  dns.lookup(host, options, (...result) => {
    inFlight.delete(host);
    for (const waiter of callbacks) waiter(...result);
  });
};

const inFlight = new Map<string, Parameters<LookupFunction>[2][]>();
