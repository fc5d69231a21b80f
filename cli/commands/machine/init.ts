/**
 * `deposito init`: writes the configuration, secrets and service files for a cluster of several machines. `cli/setup/`
 * generates their contents.
 */

import { closeSync, existsSync, mkdirSync, openSync, rmSync, writeFileSync } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import { type Command, Option } from "commander";
import { isWildcardAddress } from "../../../node/base/addresses.ts";
import { CommandError } from "../../errors/command-error.ts";
import { jsonOption } from "../../options/common-options.ts";
import { withOptionRules } from "../../options/option-rules.ts";
import { canPrompt } from "../../output/confirm.ts";
import { inSession, type Session } from "../../session.ts";
import type { GeneratedFile, Setup } from "../../setup/machine-files.ts";
import { type ServiceManager, serviceManagers } from "../../setup/service-managers.ts";
import type { Texts } from "../../texts/texts.ts";

interface InitOptions {
  readonly cluster: string;
  readonly start?: ServiceManager;
  readonly out: string;
  readonly json?: boolean;
}

export function addInit(program: Command): void {
  withOptionRules(
    program
      .command("init [machine...]")
      .summary("generate the configuration for a multi-machine cluster")
      .description(
        "Writes the configuration for a cluster with one node per machine, a secrets file that only you can read, and the files that start the " +
          "nodes. Give each machine's address as the other machines and your programs reach it. Prompts for anything missing, and never overwrites " +
          "a file.",
      )
      .option("--cluster <name>", "the cluster's display name", "deposito")
      .addOption(new Option("--start <how>", "the service manager that starts the nodes").choices(serviceManagers))
      .option("--out <folder>", "the output folder", "deposito-cluster")
      .option(...jsonOption),
    { "--cluster": "always", "--start": "always", "--out": "always", "--json": "always" },
  ).action((machines: string[], options: InitOptions) =>
    inSession({ json: options.json === true }, async (session) => {
      const { cluster, out } = options;
      const { texts } = session.output;
      const hosts = machines.length > 0 ? machines : await promptForMachines(session);
      const problem = validateHosts(hosts, texts.init);
      if (problem !== undefined) throw new CommandError("usage", problem);
      const setup: Setup = {
        cluster,
        hosts,
        serviceManager: options.start ?? (await promptForServiceManager(session)),
      };
      // Imported lazily: these modules load the configuration validator, which takes longer than most commands run.
      const { machineFiles } = await import("../../setup/machine-files.ts");
      const { nextSteps } = await import("../../setup/next-steps.ts");
      const files = machineFiles(setup);
      writeNewFiles(out, files, texts.init);
      session.output.result(
        { folder: out, files: files.map(({ name }) => name) },
        nextSteps(setup, out, files, texts.init),
      );
    }),
  );
}

async function promptForMachines(session: Session): Promise<readonly string[]> {
  const { init } = session.output.texts;
  const { input } = await loadPrompts(session, "deposito init 10.0.0.1 10.0.0.2 10.0.0.3 --start systemd");
  const validate = (text: string) => validateHosts(splitWords(text), init) ?? true;
  return splitWords(await input({ message: init.machines, validate }));
}

async function promptForServiceManager(session: Session): Promise<ServiceManager> {
  const { init } = session.output.texts;
  const { select } = await loadPrompts(session, init.startHint(serviceManagers.join(", ")));
  const choices = serviceManagers.map((value) => ({ name: init.serviceManagers[value], value }));
  return await select({ message: init.serviceManager, choices });
}

async function loadPrompts({ output }: Session, hint: string) {
  if (!canPrompt({ output })) throw new CommandError("usage", output.texts.init.noTerminal, hint);
  return await output.texts.prompts();
}

function splitWords(text: string): readonly string[] {
  return text.split(/[\s,]+/).filter((word) => word !== "");
}

/** Returns why these hosts cannot form a cluster, or undefined if they can. */
function validateHosts(hosts: readonly string[], texts: Texts["init"]): string | undefined {
  const invalid = hosts.find((host) => isIP(host) === 0 && !/^(?!\d+$)[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/i.test(host));
  if (invalid !== undefined) return texts.invalidHost(invalid);
  if (hosts.some(isWildcardAddress)) return texts.wildcardAddress;
  if (new Set(hosts).size < hosts.length) return texts.duplicateHost;
  return hosts.length < 3 || hosts.length % 2 === 0 ? texts.invalidHostCount : undefined;
}

/** Writes all of the files, or none. */
function writeNewFiles(folder: string, files: readonly GeneratedFile[], texts: Texts["init"]): void {
  const existing = files.map(({ name }) => join(folder, name)).filter((path) => existsSync(path));
  if (existing.length > 0)
    throw new CommandError("conflict", texts.filesExist(existing.join(", ")), texts.filesExistHint);
  mkdirSync(folder, { recursive: true });
  const created: string[] = [];
  try {
    for (const { name, text, mode } of files) {
      const path = join(folder, name);
      const file = openSync(path, "wx", mode);
      created.push(path);
      writeFileSync(file, text, { flush: true });
      closeSync(file);
    }
  } catch (error) {
    for (const path of created) rmSync(path);
    throw error;
  }
}
