import { systemClock } from "../../node/base/clock.ts";
import { PeerDelays } from "../../node/peers/peer-delays.ts";

/** For tests of something else: without peers to compare, none is ever late. Its timers are on no test's clock. */
export function neverLate(): PeerDelays {
  const clock = { ...systemClock, after: () => () => undefined };
  return new PeerDelays({ clock, electionTimeoutMs: 500, comparablePeers: () => [], onSlow: () => undefined });
}
