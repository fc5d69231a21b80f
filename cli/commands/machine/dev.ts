/**
 * `deposito dev`: runs a local development cluster in the foreground, and saves its credentials in the profile `dev`.
 */

import { join } from "node:path";
import { type Command, InvalidArgumentError } from "commander";
import { CommandError } from "../../errors/command-error.ts";
import type { Credentials } from "../../local/cluster-api.ts";
import type { StartedCluster } from "../../local/startup-text.ts";
import type { Step } from "../../local/tour.ts";
import { integerParser } from "../../options/common-options.ts";
import { withOptionRules } from "../../options/option-rules.ts";
import { apiUrl } from "../../profile/api-url.ts";
import { dataFolder } from "../../profile/app-folders.ts";
import type { Profiles } from "../../profile/profiles.ts";
import { inSession, type Session } from "../../session.ts";

const profileName = "dev";

interface DevOptions {
  readonly nodes?: number;
  readonly basePort?: number;
  readonly data?: string;
  readonly corsOrigin?: readonly string[];
}

export function addDev(program: Command): void {
  withOptionRules(
    program
      .command("dev")
      .summary("start a cluster of three nodes on this machine")
      .description(
        "Starts a local cluster in the foreground, for trying deposito and for development. Its client and admin token are saved in the " +
          "profile `dev`; the current profile does not change. Files persist across restarts. Ctrl-C shuts it down gracefully.",
      )
      .option("--nodes <count>", "the number of nodes (default: 3)", integerParser(1, 64))
      .option(
        "--base-port <port>",
        "the first API port (default: 4001); peer ports start 100 higher, S3 ports 200 higher",
        integerParser(1, 65_300),
      )
      .option(
        "--cors-origin <origin...>",
        "allow browser requests from this origin, such as http://localhost:5173",
        collectOrigin,
      )
      .option("--data <folder>", "the data folder (default: a per-user folder for each node count and base port)"),
    { "--nodes": "always", "--base-port": "always", "--cors-origin": "always", "--data": "always" },
  ).action(dev);
}

async function dev({ nodes, basePort, data, corsOrigin }: DevOptions): Promise<void> {
  const { isExpectedError, runInForeground } = await import("../../local/foreground.ts");
  const { planCluster } = await import("../../local/cluster-file.ts");
  const { stepsText } = await import("../../local/startup-text.ts");
  const { tourSteps } = await import("../../local/tour.ts");
  const folder = data ?? join(dataFolder(process.env), `${nodes ?? 3}-nodes-at-${basePort ?? 4001}`);
  const action = async (session: Session) => {
    try {
      const code = await runInForeground({
        plan: planCluster("", { nodes, data: folder, basePort, corsOrigins: corsOrigin }),
        label: "deposito dev",
        savedCredentials: savedCredentials(session.profiles),
        alternativeCommand: `deposito dev --base-port ${(basePort ?? 4001) + 1000}`,
        node: process.execPath,
        firstSteps: (up) => {
          saveProfile(up, session);
          const steps = [...profileSteps(session.profiles), ...tourSteps("deposito", up.nodes, up.dataDir)];
          return `\nIn another terminal, using the profile dev:\n\n${stepsText(steps)}`;
        },
      });
      if (code !== 0) session.setExitReason("failed");
    } catch (error) {
      throw isExpectedError(error) ? new CommandError("failed", error.message.split("\n")) : error;
    }
  };
  // `runInForeground` handles signals itself, to shut the cluster down gracefully.
  await inSession({}, action, { isInterruptible: false });
}

/** Validates an origin as a browser sends it, and appends it to the list. */
function collectOrigin(text: string, previous: readonly string[] = []): readonly string[] {
  if (text === "*" || URL.parse(text)?.origin === text) return [...previous, text];
  throw new InvalidArgumentError("Write it as http://localhost:5173, without a path.");
}

/** The credentials in the `dev` profile. The secret may have been rotated since the cluster last ran. */
function savedCredentials(profiles: Profiles): Credentials | undefined {
  const { clientId, secret } = profiles.find(profileName) ?? {};
  return clientId === undefined || secret === undefined ? undefined : { clientId, secret };
}

function saveProfile({ credentials, adminToken, nodes }: StartedCluster, { profiles, output }: Session): void {
  const endpoints = nodes.map((node) => apiUrl(node));
  const renamed = profiles.save(profileName, { endpoints, ...credentials, adminToken }, false);
  if (renamed !== undefined) output.note(output.texts.previousProfileRenamed(renamed.clientId, renamed.name));
}

/** The current profile stays unchanged, so other terminals and scheduled jobs are not affected. */
function profileSteps({ current = profileName }: Profiles): Step[] {
  if (current === profileName) return [];
  const title = `Switch that terminal to this cluster, while others keep using the profile ${current}`;
  return [[title, `export DEPOSITO_PROFILE=${profileName}`]];
}
