/** Describes the machine for the benchmark's report, because the cost of an upload depends on its processor. */

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { availableParallelism, cpus } from "node:os";

const hashedMib = 64;

export function describeMachine(): string {
  // The flag is `sha_ni` on x86-64 and `sha2` on ARM.
  const hasSha = /\b(?:sha_ni|sha2)\b/.test(readFileSync("/proc/cpuinfo", "utf8"));
  const processor = `${cpus()[0]?.model ?? "An unknown processor"} ${hasSha ? "with" : "without"} SHA instructions`;
  const mask = process.env["OPENSSL_ia32cap"];
  return [
    `${processor}, ${availableParallelism()} cores.`,
    `Node ${process.versions.node} computes SHA-256 at ${Math.round(sha256MibPerSecond())} MiB/s.`,
    ...(mask === undefined ? [] : [`\`OPENSSL_ia32cap=${mask}\` applies to deposito, but not to the other systems.`]),
  ].join(" ");
}

/** Shows whether the instructions are in use. Counts processor time, which other work on the machine does not add to. */
function sha256MibPerSecond(): number {
  const [hash, oneMib] = [createHash("sha256"), Buffer.alloc(1 << 20, 1)];
  const before = process.threadCpuUsage();
  for (let count = 0; count < hashedMib; count++) hash.update(oneMib);
  const { user, system } = process.threadCpuUsage(before);
  return (1e6 * hashedMib) / (user + system);
}
