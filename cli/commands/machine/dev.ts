import { join } from "node:path";
import { type Command, InvalidArgumentError } from "commander";
import { CommandError } from "../../errors/command-error.ts";
import type { Credentials } from "../../local/cluster-api.ts";
import type { StartedCluster } from "../../local/startup-text.ts";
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
        "Starts a cluster on this machine in the foreground, to try things and to develop against. Its client and admin token are kept in the " +
          "profile `dev`; the profile in use stays in use. Its files are there again at the next start. Ctrl-C stops it in order.",
      )
      .option("--nodes <count>", "so many nodes; 3 if left out", integerParser(1, 64))
      .option(
        "--base-port <port>",
        "clients are answered from this port on, 4001 if left out; nodes talk 100 above it, S3 is 200 above it",
        integerParser(1, 65_300),
      )
      .option(
        "--cors-origin <origin...>",
        "pages of this origin may use the cluster, such as http://localhost:5173",
        collectOrigin,
      )
      .option("--data <folder>", "where it lives; a folder of your own, for each shape one, if left out"),
    { "--nodes": "always", "--base-port": "always", "--cors-origin": "always", "--data": "always" },
  ).action(dev);
}

async function dev({ nodes, basePort, data, corsOrigin }: DevOptions): Promise<void> {
  const { isExpectedError, runInForeground } = await import("../../local/foreground.ts");
  const { planCluster } = await import("../../local/cluster-file.ts");
  const folder = data ?? join(dataFolder(process.env), `${nodes ?? 3}-nodes-at-${basePort ?? 4001}`);
  const action = async (session: Session) => {
    try {
      const code = await runInForeground({
        plan: planCluster("", { nodes, data: folder, basePort, corsOrigins: corsOrigin }),
        label: "deposito dev",
        savedCredentials: savedCredentials(session.profiles),
        alternativeCommand: `deposito dev --base-port ${(basePort ?? 4001) + 1000}`,
        node: process.execPath,
        firstSteps: (up) =>
          firstSteps(
            up,
            up.nodes.map(({ node }) => apiUrl(node)),
            session,
          ),
      });
      if (code !== 0) session.setExitReason("failed");
    } catch (error) {
      throw isExpectedError(error) ? new CommandError("failed", error.message.split("\n")) : error;
    }
  };
  // The cluster itself is ended by signals, in order.
  await inSession({}, action, { isInterruptible: false });
}

/** One more origin, as a browser names it. */
function collectOrigin(text: string, previous: readonly string[] = []): readonly string[] {
  if (text === "*" || URL.parse(text)?.origin === text) return [...previous, text];
  throw new InvalidArgumentError("Write it as http://localhost:5173, without a path.");
}

/** The client of the profile, whose secret may have been rotated since the cluster was started last. */
function savedCredentials(profiles: Profiles): Credentials | undefined {
  const { clientId, secret } = profiles.find(profileName) ?? {};
  return clientId === undefined || secret === undefined ? undefined : { clientId, secret };
}

/** Keeps the cluster's client in a profile, and says what to do with it. */
function firstSteps(
  { credentials, adminToken, nodes, leader }: StartedCluster,
  endpoints: readonly string[],
  { profiles, output }: Session,
): string {
  const renamed = profiles.save(profileName, { endpoints, ...credentials, adminToken }, false);
  if (renamed !== undefined) output.note(output.texts.previousProfileRenamed(renamed.clientId, renamed.name));
  const steps = [
    ["Deposit a file", `deposito put --replicas ${Math.min(3, nodes.length)} README.md`],
    ["See where its replicas are", "deposito stat README.md"],
    ["Watch the nodes", "deposito status --watch"],
  ];
  const pid = nodes.find(({ node }) => node.id === leader)?.pid;
  if (nodes.length > 2 && pid !== undefined)
    steps.push([`Kill the leader, ${leader}, and get the file all the same`, `kill -9 ${pid}; deposito cat README.md`]);
  const { current = profileName } = profiles;
  // Other terminals and scheduled commands go on with what they have.
  if (current !== profileName)
    steps.unshift([
      `Use this cluster there; elsewhere the profile ${current} stays in use`,
      `export DEPOSITO_PROFILE=${profileName}`,
    ]);
  const texts = steps.map(([title, command]) => `  # ${title}\n  ${command}\n`);
  return `\nIn another terminal, as the profile dev:\n\n${texts.join("\n")}`;
}
