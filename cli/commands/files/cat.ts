/** `deposito cat`: writes stored files, or a byte range of them, to standard output. */

import type { Command } from "commander";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import type { ByteRange } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { retrieveFile } from "../../download/retrieve-file.ts";
import { parseByteRange, versionOption } from "../../options/common-options.ts";
import { oneFile } from "../../options/option-rules.ts";
import { silentProgress } from "../../output/progress.ts";
import type { CommonOptions } from "../../session.ts";
import { withNameOfVersion, withResolvedName } from "../../stored-files/resolve-name.ts";

interface CatOptions extends CommonOptions {
  readonly range?: ByteRange;
  readonly fileVersion?: number;
}

export function addCat(program: Command): void {
  clusterCommand(
    program
      .command("cat <name...>")
      .summary("write files to standard output")
      .description("Writes the contents of files to standard output, one after another.")
      .option("--range <from-to>", "read only this byte range, counted from 0, such as 0-99 or 100-", parseByteRange)
      .option(...versionOption),
    { "--range": "always", "--file-version": { only: oneFile } },
  ).run(async (session, names: string[], options: CatOptions) => {
    for (const name of names) {
      if (session.output.isStdoutClosed) return;
      const transfer = silentProgress.start(name);
      await session.attempt(name, async () => {
        const { fileVersion: version, range } = options;
        const write = (resolvedName: string) =>
          withNameOfVersion(session, { name: resolvedName, version }, (source) =>
            retrieveFile(session, { name: source, path: undefined, version }, range, transfer),
          );
        await withResolvedName(
          session,
          name,
          write,
          (folder) => `deposito get ${shellQuote(folder)} retrieves the files in the folder`,
        );
      });
    }
  });
}
