import { closeSync, existsSync, mkdirSync, openSync, rmSync, writeFileSync } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import { type Command, Option } from "commander";
import { isEveryAddress } from "../../node/base/addresses.ts";
import { CommandError } from "../command-error.ts";
import { withOptionRules } from "../option-rules.ts";
import { inSession, type Session } from "../session.ts";
import type { MadeFile, Setup } from "../setup/machine-files.ts";
import { type Starter, starters } from "../setup/starters.ts";
import type { Texts } from "../texts/texts.ts";

interface InitOptions {
  readonly cluster: string;
  readonly start?: Starter;
  readonly out: string;
}

export function addInit(program: Command): void {
  withOptionRules(
    program
      .command("init [machine...]")
      .summary("write what a cluster of several machines needs")
      .description(
        "Writes the configuration of a cluster with one node on each machine, its secrets in a file that only you can read, and what starts the " +
          "nodes. Machines are named by the address at which the others and the clients reach them; what is left out is asked for. It replaces " +
          "no file.",
      )
      .option("--cluster <name>", "a name for people", "deposito")
      .addOption(new Option("--start <how>", "what starts the nodes").choices(starters))
      .option("--out <folder>", "where the files go", "deposito-cluster"),
    { "--cluster": "always", "--start": "always", "--out": "always" },
  ).action((machines: string[], options: InitOptions) =>
    inSession({}, async (session) => {
      const { cluster, out } = options;
      const { texts } = session.output;
      const hosts = machines.length > 0 ? machines : await askForMachines(session);
      const refusal = refusalOf(hosts, texts.init);
      if (refusal !== undefined) throw new CommandError("usage", refusal);
      const setup: Setup = { cluster, hosts, starter: options.start ?? (await askForStarter(session)) };
      // Loaded here, because they need what checks a configuration, and that takes longer than most commands.
      const { machineFiles } = await import("../setup/machine-files.ts");
      const { nextSteps } = await import("../setup/next-steps.ts");
      const files = machineFiles(setup);
      writeNew(out, files, texts.init);
      session.output.result(
        { folder: out, files: files.map(({ name }) => name) },
        nextSteps(setup, out, files, texts.init),
      );
    }),
  );
}

async function askForMachines(session: Session): Promise<readonly string[]> {
  const { init } = session.output.texts;
  const { input } = await promptsOf(session, "deposito init 10.0.0.1 10.0.0.2 10.0.0.3 --start systemd");
  const validate = (text: string) => refusalOf(wordsOf(text), init) ?? true;
  return wordsOf(await input({ message: init.machines, validate }));
}

async function askForStarter(session: Session): Promise<Starter> {
  const { init } = session.output.texts;
  const { select } = await promptsOf(session, init.startHint(starters.join(", ")));
  const choices = starters.map((value) => ({ name: init.starters[value], value }));
  return await select({ message: init.starter, choices });
}

async function promptsOf({ output }: Session, hint: string) {
  if (!process.stdin.isTTY) throw new CommandError("usage", output.texts.init.noTerminal, hint);
  return await output.texts.prompts();
}

function wordsOf(text: string): readonly string[] {
  return text.split(/[\s,]+/).filter((word) => word !== "");
}

/** Why a cluster cannot have these machines. */
function refusalOf(hosts: readonly string[], texts: Texts["init"]): string | undefined {
  const wrong = hosts.find((host) => isIP(host) === 0 && !/^(?!\d+$)[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/i.test(host));
  if (wrong !== undefined) return texts.notHost(wrong);
  if (hosts.some(isEveryAddress)) return texts.everyAddress;
  if (new Set(hosts).size < hosts.length) return texts.twice;
  return hosts.length < 3 || hosts.length % 2 === 0 ? texts.howMany : undefined;
}

/** Writes all of the files, or none. */
function writeNew(folder: string, files: readonly MadeFile[], texts: Texts["init"]): void {
  const taken = files.map(({ name }) => join(folder, name)).filter((path) => existsSync(path));
  if (taken.length > 0) throw new CommandError("conflict", texts.isThere(taken.join(", ")), texts.isThereHint);
  mkdirSync(folder, { recursive: true });
  const made: string[] = [];
  try {
    for (const { name, text, mode } of files) {
      const path = join(folder, name);
      const file = openSync(path, "wx", mode);
      made.push(path);
      writeFileSync(file, text, { flush: true });
      closeSync(file);
    }
  } catch (error) {
    for (const path of made) rmSync(path);
    throw error;
  }
}
