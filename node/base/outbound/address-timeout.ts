/**
 * How long a connection waits for one of a host's addresses. Node tries them in turn, and closes each attempt but the
 * last after 500 ms. While an upload fills a home's uplink, a round trip takes about a second, so Node would drop the
 * address that works, and end on an IPv6 address without a route.
 */

import { getDefaultAutoSelectFamilyAttemptTimeout, setDefaultAutoSelectFamilyAttemptTimeout } from "node:net";

/** A dead first address delays a connection this long. So it is below the shortest deadline, the 2 s of a peer. */
export const addressTimeoutMs = 1900;

/** Applies to every connection of this process, also those of `fetch` and of packages. A longer timeout is kept. */
export function raiseAddressTimeout(): void {
  setDefaultAutoSelectFamilyAttemptTimeout(Math.max(addressTimeoutMs, getDefaultAutoSelectFamilyAttemptTimeout()));
}
