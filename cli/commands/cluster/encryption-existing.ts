/** `deposito encryption existing`: counts the files that are still plain, and starts or stops encrypting them. */

import { type Command, Option } from "commander";
import { clusterCommand } from "../../cluster-command.ts";
import { plainFilesLines } from "../../output/plain-files.ts";

export function addExistingFiles(encryption: Command): void {
  clusterCommand(
    encryption
      .command("existing")
      .summary("count or encrypt the files that are still plain")
      .description(
        "Counts the files and older versions that are plain where a rule or the store's setting encrypts new ones. " +
          "It exits with 1 if the job could not encrypt some of them.",
      )
      .option("--start", "encrypt them in the background; they keep their ids, times, ETags and locks")
      .addOption(new Option("--stop", "stop that; what is encrypted stays so").conflicts("start")),
    { "--start": "always", "--stop": "always" },
  ).run(async (session, { start, stop }: { readonly start?: true; readonly stop?: true }) => {
    const { output, signal } = session;
    const operator = session.operator();
    if ((start ?? stop) !== undefined) await operator.encryptPlainFiles(start === true, { signal });
    const plain = await operator.plainFiles({ signal });
    const lines = plainFilesLines(plain, output.texts);
    if (plain.failed > 0 && plain.files + plain.versions > 0) {
      lines.push(output.texts.plainFiles.failed(plain.failed));
      for (const { blob, reason } of plain.failures) lines.push(`  blob ${blob}: ${reason}`);
      if (stop === undefined) session.setExitReason("failed");
    }
    output.result(plain, lines);
  });
}
