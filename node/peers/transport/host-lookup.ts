/** DNS lookup for connections between nodes, with at most one lookup in flight per host name. */

import dns from "node:dns";
import type { LookupFunction } from "node:net";

/**
 * Shares one lookup among all connections being opened to a host. A lookup cannot be cancelled, and Node.js runs only
 * two at a time. If a name resolves slowly or never, as a stopped container's may, one lookup per connection attempt
 * would block the lookups of all other nodes indefinitely.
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
