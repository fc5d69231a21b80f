import { type SpawnOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { Usage } from "../usage.ts";

const sampleMs = 20;

/** Runs a program to its end. Returns its processor time, and the highest sample of its anonymous memory. */
export async function runMeasured(program: string, args: readonly string[], options: SpawnOptions): Promise<Usage> {
  const before = endedChildrenCpuMs();
  const child = spawn(program, args, { ...options, stdio: ["ignore", "ignore", "inherit"] });
  const kill = () => child.kill("SIGKILL");
  process.prependListener("exit", kill);
  let peakBytes = 0;
  using _timer = setInterval(() => {
    // A process that is ending has no such line.
    const kib = /^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${child.pid}/status`, "utf8"))?.[1] ?? 0;
    peakBytes = Math.max(peakBytes, Number(kib) * 1024);
  }, sampleMs);
  const [code, signal] = await once(child, "exit");
  process.off("exit", kill);
  if (code !== 0) throw new Error(`${program} ${args.join(" ")} ended with ${code ?? signal}`);
  return { cpuMs: endedChildrenCpuMs() - before, peakBytes };
}

/** `cutime` and `cstime` in proc(5). */
function endedChildrenCpuMs(): number {
  const fields = readFileSync("/proc/self/stat", "utf8").split(") ")[1]?.split(" ") ?? [];
  return 10 * (Number(fields[13]) + Number(fields[14]));
}
