/**
 * `deposito status`: shows the cluster's health once or continuously (`--watch`), lists unsafe files (`--files`) or
 * background jobs (`--jobs`), and sets exit codes for monitoring (`--check`).
 */

import { once } from "node:events";
import type { Command } from "commander";
import { timeText } from "../../../client/display/format.ts";
import { needsAttention } from "../../../client/display/problem-list.ts";
import { remedyKey } from "../../../client/display/state-labels.ts";
import type { ClusterStatusJson, JobJson, UnsafeFileJson } from "../../../client/index.ts";
import type { HealthProblemJson } from "../../../client/wire/health.ts";
import type { ExitReason } from "../../../node/process/exit-codes.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { toFailure } from "../../errors/failure.ts";
import { integerParser } from "../../options/common-options.ts";
import { describeCluster } from "../../output/cluster-status.ts";
import { problemLines } from "../../output/problem-lines.ts";
import { sanitize } from "../../output/terminal-text.ts";
import { unsafeFileText } from "../../output/unsafe-file-text.ts";
import { resolveProfile } from "../../profile/resolve-profile.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { type Remedy, reportRemedies } from "../../stored-files/replica-status.ts";
import type { Texts } from "../../texts/texts.ts";

interface StatusOptions extends CommonOptions {
  readonly watch?: boolean;
  readonly files?: boolean;
  readonly jobs?: boolean;
  readonly check?: boolean;
  readonly interval: number;
}

export function addStatus(program: Command): void {
  clusterCommand(
    program
      .command("status")
      .summary("show problems and what to do, nodes, quorum and replicas")
      .description(
        "Shows the leader, the quorum, what the loss of one disk or machine would cost, and every problem with its next steps, most severe first. Then lists each node's role and usage, and each remote's and webhook's state and backlog. Exits with 6 if there is no leader.",
      )
      .option(
        "--files",
        "show the problems, and list your unsafe files by name; operators also see those of other clients, without names",
      )
      .option(
        "--jobs",
        "for the cluster's administrators: list each node's background jobs; exits with 6 if a node does not respond",
      )
      .option("--check", "exit with 8 if a file is lost, or with 6 if any other problem is critical or a warning")
      .option("-w, --watch", "keep running and refresh on every change")
      .option("--interval <seconds>", "with --watch: the maximum time between refreshes", integerParser(1, 3600), 2),
    {
      "--files": "always",
      "--check": "always",
      "--jobs": { conflicts: ["--files", "--check", "--watch"] },
      "--watch": { conflicts: ["--files", "--check"] },
      "--interval": { needs: ["--watch"] },
    },
  ).run(async (session, options: StatusOptions) => {
    if (options.watch === true) return await watch(session, options.interval);
    if (options.jobs === true) return await listJobs(session);
    const status = await session.clusterView().cluster({ signal: session.signal });
    const problems = status.problems.filter(needsAttention);
    if (options.files === true) {
      // Standard output lists only files. The problems come first, because they may make the listing fail.
      for (const problem of problems) warnOf(problem, session);
      await listUnsafe(session, options);
    } else await show(session, status);
    if (options.check === true) session.setExitReason(exitReasonFor(problems));
  });
}

async function show(session: Session, status: ClusterStatusJson): Promise<void> {
  const { output } = session;
  output.result(status, await describeCluster(status, output));
  if (status.leader === null) session.setExitReason("unavailable"); // monitoring scripts read the exit code
}

function warnOf(problem: HealthProblemJson, { output }: Session): void {
  output.warning({ warning: problem.code, ...problem }, problem.message, problemLines(problem, output, process.stderr));
}

function exitReasonFor(problems: readonly HealthProblemJson[]): ExitReason {
  if (problems.some(({ code }) => code === "files-lost")) return "unsafe";
  return problems.length > 0 ? "unavailable" : "done";
}

/** Lists the client's own unsafe files by name and, for an operator, those of other clients without names. */
async function listUnsafe(session: Session, options: StatusOptions): Promise<void> {
  const { output, signal } = session;
  const remedies = new Set<Remedy>();
  const { clientId, adminToken } = resolveProfile(options, process.env, session.profiles, output.texts);
  // The root key lists the files of all clients by itself.
  const account =
    clientId === undefined || adminToken === undefined ? undefined : await session.client().account({ signal });
  const printFile = (file: UnsafeFileJson) => {
    const remedy = remedyKey(file);
    if (remedy !== undefined) remedies.add(remedy);
    output.result(file, unsafeFileText(file, output));
  };
  if (clientId !== undefined || adminToken === undefined)
    for await (const file of session.client().unsafeFiles({ signal })) printFile(file);
  if (adminToken !== undefined && account?.operator !== true)
    for await (const file of session.operator().unsafeFiles({ signal }))
      if (file.client !== account?.clientId) printFile(file);
  if (remedies.size === 0) output.note(output.texts.allSafe);
  reportRemedies(session, remedies);
}

async function listJobs(session: Session): Promise<void> {
  const { output, signal } = session;
  const { columns, jobs: words } = output.texts;
  const all = await session.operator().jobs({ signal });
  const rows = all.nodes.flatMap(({ id, jobs }) => (jobs ?? []).map((job) => [id, ...jobCells(job, output.texts)]));
  const head = [columns.node, columns.job, columns.state, columns.progress, columns.lastError];
  output.result(all, await output.table(head, rows));
  for (const { id, jobs } of all.nodes) {
    if (jobs !== null) continue;
    output.note(words.noResponse(id));
    session.setExitReason("unavailable");
  }
}

function jobCells({ name, remote, state, task, progress, remaining, lastError }: JobJson, { jobs }: Texts): string[] {
  const known = [task, progress === null ? null : `${Math.floor(100 * progress)} %`, remaining && jobs.left(remaining)];
  return [
    remote === null ? name : `${name} (${remote})`,
    jobs.states[state],
    known.filter(Boolean).join(", ") || "-",
    lastError === null ? "-" : `${timeText(lastError.at)} ${lastError.message}`,
  ];
}

/** Shows the status until Ctrl-C, and keeps polling while nodes are unreachable. */
async function watch(session: Session, intervalSeconds: number): Promise<void> {
  const { output, signal } = session;
  const screen = new Screen(process.stdout);
  const wakeup = new Wakeup();
  const stop = new AbortController();
  void followChanges(session, wakeup, AbortSignal.any([signal, stop.signal]));
  try {
    while (!signal.aborted && !output.isStdoutClosed) {
      try {
        const status = await session.clusterView().cluster({ signal });
        await render(session, screen, status);
      } catch (error) {
        if (signal.aborted) break;
        const { exitReason } = toFailure(error, output.texts);
        if (exitReason === "refused" || exitReason === "usage") throw error; // a retry would not help
        session.warn(error);
      }
      await wakeup.wait(intervalSeconds * 1000, signal);
    }
  } finally {
    stop.abort();
    if (!output.isJson) screen.close();
  }
}

async function render({ output }: Session, screen: Screen, status: ClusterStatusJson): Promise<void> {
  const text = await describeCluster(status, output);
  if (output.isJson) output.result(status, "");
  else screen.show(text);
}

async function followChanges(session: Session, wakeup: Wakeup, signal: AbortSignal): Promise<void> {
  try {
    for await (const _event of session.clusterView().events({ signal })) wakeup.trigger();
  } catch {
    // Without events, polling still refreshes the status and reports any error.
  }
}

/** A sleep that `trigger()` can end early. */
class Wakeup {
  readonly #target = new EventTarget();

  trigger(): void {
    this.#target.dispatchEvent(new Event("ring"));
  }

  async wait(timeoutMs: number, signal: AbortSignal): Promise<void> {
    const timer = setTimeout(() => this.trigger(), timeoutMs); // the timer of `AbortSignal.timeout` would not keep the process alive
    await once(this.#target, "ring", { signal }).catch(() => undefined);
    clearTimeout(timer);
  }
}

/** Redraws the text in place on a terminal. On any other stream, appends each new text. */
export class Screen {
  readonly #stream: NodeJS.WriteStream;
  #isOpen = false;

  constructor(stream: NodeJS.WriteStream) {
    this.#stream = stream;
  }

  show(text: readonly string[]): void {
    if (!this.#stream.isTTY) {
      this.#stream.write(`${sanitize(text, this.#stream)}\n\n`);
      return;
    }
    // Use the alternate screen, so that the terminal's content is restored on exit. Turn off line wrapping, because
    // wrapped lines would scroll the first ones away.
    if (!this.#isOpen) this.#stream.write("\x1b[?1049h\x1b[?25l\x1b[?7l");
    this.#isOpen = true;
    const lines = text.slice(0, this.#stream.rows - 1).map((line) => `${sanitize(line, this.#stream)}\x1b[K`);
    this.#stream.write(`\x1b[H${lines.join("\n")}\n\x1b[J`);
  }

  close(): void {
    if (this.#isOpen) this.#stream.write("\x1b[?7h\x1b[?25h\x1b[?1049l");
    this.#isOpen = false;
  }
}
