import { once } from "node:events";
import type { Command } from "commander";
import type { ClusterStatusJson, UnsafeFileJson } from "../../../client/index.ts";
import type { ExitReason } from "../../errors/exit-codes.ts";
import { toFailure } from "../../errors/failure.ts";
import { integerParser, withCommonOptions } from "../../options/common-options.ts";
import { describeCluster } from "../../output/cluster-status.ts";
import { sanitize } from "../../output/terminal-text.ts";
import { unsafeFileText } from "../../output/unsafe-file-text.ts";
import { resolveProfile } from "../../profile/resolve-profile.ts";
import { type Remedy, reportRemedies } from "../../remote/replica-status.ts";
import { type CommonOptions, inSession, type Session } from "../../session.ts";
import type { Texts } from "../../texts/texts.ts";

interface StatusOptions extends CommonOptions {
  readonly watch?: boolean;
  readonly files?: boolean;
  readonly check?: boolean;
  readonly interval: number;
}

export function addStatus(program: Command): void {
  withCommonOptions(
    program
      .command("status")
      .summary("show nodes, quorum, replicas, and files at risk")
      .description(
        "Shows whether the cluster has a leader and a majority, what each node is and has, and which files lack replicas. Ends with 6 where there is no leader.",
      )
      .option("--files", "list the files that are not safe: your own by name, for operators those of all clients")
      .option(
        "--check",
        "exit with 8 if a file is lost, and with 6 if one lacks replicas or anything else needs attention",
      )
      .option("-w, --watch", "go on, and show each change as it comes")
      .option("--interval <seconds>", "with --watch: at least so often", integerParser(1, 3600), 2),
    {
      "--files": "always",
      "--check": "always",
      "--watch": { conflicts: ["--files", "--check"] },
      "--interval": { needs: ["--watch"] },
    },
  ).action((options: StatusOptions) =>
    inSession(options, async (session) => {
      if (options.watch === true) return await watch(session, options.interval);
      if (options.files !== true) return await show(session, options);
      await listUnsafe(session, options);
      if (options.check === true)
        session.setExitReason(exitReasonForStatus(await session.clusterView().cluster({ signal: session.signal })));
    }),
  );
}

async function show(session: Session, { check }: StatusOptions): Promise<void> {
  const status = await session.clusterView().cluster({ signal: session.signal });
  session.output.result(status, await describeCluster(status, session.output));
  for (const hint of hintsFor(status, session.output.texts))
    session.output.note(`${session.output.texts.labels.hint} ${hint}`);
  if (status.leader === null) session.setExitReason("unavailable"); // for alarms, which look at the exit code
  if (check === true) session.setExitReason(exitReasonForStatus(status));
}

function hasUnsafeFiles({ files }: ClusterStatusJson): boolean {
  return files.short + files.atRisk + files.unreadable > 0;
}

function hintsFor(status: ClusterStatusJson, { remedies, listUnsafeHint }: Texts): readonly string[] {
  const { lost, unreadable } = status.files;
  return [
    ...(lost > 0 ? [remedies.deposit] : []),
    ...(unreadable > lost ? [remedies["return-node"]] : []),
    ...(hasUnsafeFiles(status) ? [listUnsafeHint] : []),
  ];
}

/** While files are still being counted, they are not known to be safe. */
function exitReasonForStatus(status: ClusterStatusJson): ExitReason {
  if (status.files.lost > 0) return "unsafe";
  return hasUnsafeFiles(status) || !status.files.isExact || status.trouble !== null ? "unavailable" : "done";
}

/** Lists the client's own files with names, or for operators those of all clients without. */
async function listUnsafe(session: Session, options: StatusOptions): Promise<void> {
  const { output, signal } = session;
  const remedies = new Set<Remedy>();
  const { clientId, adminToken } = resolveProfile(options, process.env, session.profiles, output.texts);
  const printFile = (file: UnsafeFileJson) => {
    if (file.remedy !== undefined) remedies.add(file.remedy);
    output.result(file, unsafeFileText(file, output));
  };
  if (clientId !== undefined || adminToken === undefined)
    for await (const file of session.client().unsafeFiles({ signal })) printFile(file);
  if (adminToken !== undefined)
    for await (const file of session.operator().unsafeFiles({ signal })) if (file.client !== clientId) printFile(file);
  if (remedies.size === 0) output.note(output.texts.allSafe);
  reportRemedies(session, remedies);
}

/** Shows the state until Ctrl-C, also while nodes do not answer. */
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
        if (exitReason === "refused" || exitReason === "usage") throw error; // asking again does not help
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
    // Without events the state is still shown every few seconds, with what is wrong.
  }
}

/** Ends a pause early. */
class Wakeup {
  readonly #target = new EventTarget();

  trigger(): void {
    this.#target.dispatchEvent(new Event("ring"));
  }

  async wait(timeoutMs: number, signal: AbortSignal): Promise<void> {
    const timer = setTimeout(() => this.trigger(), timeoutMs); // a timed signal would not keep this program running
    await once(this.#target, "ring", { signal }).catch(() => undefined);
    clearTimeout(timer);
  }
}

/** Replaces the text on a terminal each time; elsewhere the texts follow each other. */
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
    // The terminal's alternate screen, so that its former content returns at the end. Long lines end at its edge: in two, they
    // would push the first ones out.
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
