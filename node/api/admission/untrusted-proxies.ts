/** Remembers that a policy could not test a caller's address, because an untrusted proxy forwarded the request. */

import { BlockList, isIPv6 } from "node:net";
import type { Request } from "express";
import type { Clock } from "../../base/clock.ts";

interface UntrustedProxy {
  readonly address: string;
  /** Whether it is on this machine or in a private network. Any other may be a visitor's own proxy, or a pretence. */
  readonly isLocal: boolean;
}

const rememberedMs = 3_600_000;
const addressHeaders = ["x-forwarded-for", "x-real-ip", "forwarded"];

const familyOf = (address: string) => (isIPv6(address) ? "ipv6" : "ipv4");
const localRanges = new BlockList();
for (const [address, bits] of Object.entries({
  "127.0.0.0": 8,
  "10.0.0.0": 8,
  "100.64.0.0": 10,
  "172.16.0.0": 12,
  "192.168.0.0": 16,
  "::1": 128,
  "fc00::": 7,
}))
  localRanges.addSubnet(address, bits, familyOf(address));

/** Whether an untrusted address has forwarded the request. `request.ip` is then that address, and not the sender's. */
export function hasUnknownSender(request: Request): boolean {
  if (!addressHeaders.some((name) => name in request.headers)) return false;
  // `ips` has the forwarded addresses that Express believes. In a chain of proxies, it ends at an untrusted one.
  const forwardedCount = request.get("x-forwarded-for")?.match(/[^\s,]+/g)?.length ?? 1;
  return request.ips.length < forwardedCount;
}

export class UntrustedProxies {
  readonly #clock: Pick<Clock, "monotonicMs">;
  #latest: UntrustedProxy | undefined;
  #untilMs = 0;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** The latest one of the past hour. A local one comes first, so that a stranger cannot hide it. */
  get latest(): UntrustedProxy | undefined {
    return this.#clock.monotonicMs() < this.#untilMs ? this.#latest : undefined;
  }

  /** Call it when a policy tests the address of a request for which `hasUnknownSender` holds. */
  note(request: Request): void {
    const address = request.ip?.replace(/^::ffff:(?=\d+\.)/i, "");
    if (address === undefined) return;
    const isLocal = localRanges.check(address, familyOf(address));
    if (!isLocal && this.latest?.isLocal === true) return;
    this.#latest = { address, isLocal };
    this.#untilMs = this.#clock.monotonicMs() + rememberedMs;
  }
}
