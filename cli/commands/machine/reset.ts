/** `deposito reset`: empties the directories of a stopped server. `rm -r DIR/*` would leave its hidden folder. */

import { existsSync, statSync } from "node:fs";
import type { Command } from "commander";
import { DepositoError } from "../../../node/base/errors.ts";
import { CommandError } from "../../errors/command-error.ts";
import { jsonOption } from "../../options/common-options.ts";
import { withOptionRules } from "../../options/option-rules.ts";
import { requireConsent } from "../../output/confirm.ts";
import { inSession, type Session } from "../../session.ts";

interface ResetOptions {
  readonly cluster?: string;
  readonly force?: boolean;
  readonly json?: boolean;
}

export function addReset(program: Command): void {
  const command = program
    .command("reset <dir...>")
    .summary("empty the directory of a stopped server, so that it can join as a new one")
    .description(
      "Deletes all that deposito server has stored in dir: its identity, metadata and replicas. Use it on a clone, on " +
        "an older copy, or after deposito node remove.",
    )
    .option("--cluster <name>", "empty only the directories that belong to this cluster")
    .option("-f, --force", "skip the confirmation")
    .option(...jsonOption);
  withOptionRules(command, { "--cluster": "always", "--force": "always", "--json": "always" }).action(
    (directories: string[], options: ResetOptions) =>
      inSession({ json: options.json === true, force: options.force === true }, (session) =>
        reset(session, directories, options).catch((error: unknown) => {
          throw error instanceof DepositoError ? new CommandError("failed", error.message) : error;
        }),
      ),
  );
}

async function reset(session: Session, directories: readonly string[], { cluster }: ResetOptions): Promise<void> {
  const { output } = session;
  const texts = output.texts.joining;
  const { findServerDirectory, findsMinioFiles, resetDirectory } = await import("../../../node/server/server.ts");
  const named = directories.flatMap((directory) => {
    if (!existsSync(directory)) throw new CommandError("usage", texts.noDirectory(directory));
    const server = findServerDirectory(directory);
    if (server === undefined) output.note(texts.holdsNoServer(directory));
    return server ?? [];
  });
  // Two mounts of one disk have different real paths. Some FUSE file systems repeat inode numbers.
  const identify = ({ layout, manifest }: (typeof named)[number]): string => {
    const { dev, ino } = statSync(layout.state, { bigint: true });
    return `${dev}:${ino}:${manifest.cluster}:${manifest.nodeId}`;
  };
  const found = [...new Map(named.map((server) => [identify(server), server])).values()];
  const describe = ({ layout, manifest }: (typeof found)[number]) =>
    texts.holdsNode(layout.root, manifest.nodeId, manifest.cluster);
  const servers = found.filter(({ manifest }) => manifest.cluster === (cluster ?? manifest.cluster));
  const held = found.map(describe);
  if (servers.length === 0) throw new CommandError("usage", [...held, texts.nothingToReset]);
  if (new Set(servers.map(({ manifest }) => manifest.cluster)).size > 1)
    throw new CommandError("usage", held, texts.severalClusters);
  for (const other of found.filter((server) => !servers.includes(server)))
    output.note(`${describe(other)} ${texts.isKept}`);
  await requireConsent(session, [...servers.map(describe), texts.resetRisk]);
  for (const server of servers) {
    await resetDirectory(server);
    output.note(texts.wasReset(server.layout.root));
    const hasMinioFiles = await findsMinioFiles(server.layout.root, undefined);
    if (hasMinioFiles) output.note(texts.hasMinioFiles);
    const { cluster: name, nodeId } = server.manifest;
    output.summary({ directory: server.layout.root, cluster: name, node: nodeId, hasMinioFiles });
  }
}
