/**
 * Runs the parts of a soak one after another, each within its share of the time.
 *
 * A part starts jobs until its budget is spent. Its last jobs go on beside the next part, so that their work is not lost.
 * At the end of the soak, the jobs that still run are cut off. They count as neither passed nor failed, unless they had
 * already reported a failure, or had hung.
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";

/** One run of a script in `scripts/`. */
export interface Job {
  readonly script: string;
  readonly args: readonly string[];
  readonly variables?: Readonly<Record<string, string>>;
  /** What the job adds to its part's count if it passes: seeds, or files. */
  readonly count: number;
}

export interface Part {
  readonly name: string;
  /** What its jobs count, in the plural. */
  readonly unit: string;
  /** Its share of the time is its weight over the sum of all weights. */
  readonly weight: number;
  /** How many of its jobs run at a time. */
  readonly concurrency: number;
  /** A job that has printed nothing for this long when it is cut off has hung. */
  readonly maxSilenceMs: number;
  readonly jobs: Iterator<Job>;
}

export interface JobResult {
  readonly part: Part;
  readonly job: Job;
  readonly outcome: "passed" | "failed" | "cut off";
  readonly output: string;
}

export interface SoakOptions {
  /** The folder that has `scripts/`. */
  readonly root: string;
  readonly durationMs: number;
  /** Ends the soak early. */
  readonly signal: AbortSignal;
  readonly onPart: (part: Part, budgetMs: number) => void;
  readonly onResult: (result: JobResult) => void;
}

/** How long a job may take to stop its nodes and remove its folders. */
const exitGraceMs = 5000;
/** Both the test runner and the simulator mark a failure in this way. */
const failureMark = /^\s*✖ /m;

/** Resolves when no job runs any more, at the latest a few seconds after `durationMs`. */
export async function runParts(parts: readonly Part[], options: SoakOptions): Promise<void> {
  const end = AbortSignal.any([options.signal, AbortSignal.timeout(options.durationMs)]);
  const totalWeight = parts.reduce((sum, { weight }) => sum + weight, 0);
  const running: Promise<unknown>[] = [];
  for (const part of parts) {
    if (end.aborted) break;
    const budgetMs = Math.round((options.durationMs * part.weight) / totalWeight);
    options.onPart(part, budgetMs);
    const spent = AbortSignal.any([end, AbortSignal.timeout(budgetMs)]);
    const work = async (): Promise<void> => {
      while (!spent.aborted) {
        const next = part.jobs.next();
        if (next.done === true) return;
        options.onResult({ part, job: next.value, ...(await runJob(next.value, part, options.root, end)) });
      }
    };
    const finished = Promise.all(Array.from({ length: part.concurrency }, work));
    running.push(finished);
    await Promise.race([finished, once(spent, "abort")]);
  }
  await Promise.all(running);
}

async function runJob(
  job: Job,
  { maxSilenceMs }: Part,
  root: string,
  end: AbortSignal,
): Promise<Pick<JobResult, "outcome" | "output">> {
  // Its own process group, so that the nodes and programs that it has started end with it.
  const child = spawn(process.execPath, [`scripts/${job.script}.ts`, ...job.args], {
    cwd: root,
    env: { ...process.env, ...job.variables },
    stdio: ["ignore", "pipe", "pipe"],
    detached: true,
  });
  let output = "";
  let printedAtMs = performance.now();
  const collect = (text: string): void => {
    output += text;
    printedAtMs = performance.now();
  };
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding("utf8").on("data", collect);
  try {
    const [code] = (await once(child, "close", { signal: end })) as [number | null];
    return { outcome: code === 0 ? "passed" : "failed", output };
  } catch (error) {
    if (!end.aborted || child.pid === undefined) throw error;
    if (performance.now() - printedAtMs > maxSilenceMs) output += `\n✖ hung: no output for ${maxSilenceMs / 1000} s\n`;
    // What it prints from now on is about being stopped.
    const result = { outcome: failureMark.test(output) ? "failed" : "cut off", output } as const;
    await stopGroup(child.pid);
    return result;
  }
}

async function stopGroup(leader: number): Promise<void> {
  const deadlineMs = performance.now() + exitGraceMs;
  signalGroup(leader, "SIGTERM");
  while (signalGroup(leader, 0) && performance.now() < deadlineMs) await delay(50);
  signalGroup(leader, "SIGKILL");
}

/** Returns false if no process is left in the group. */
function signalGroup(leader: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-leader, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ESRCH") return false;
    throw error;
  }
}
