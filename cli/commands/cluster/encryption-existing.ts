/** `deposito encryption existing`: counts the files that are still plain, and starts or stops encrypting them. */

import { type Command, Option } from "commander";
import { earlierBackupLines } from "../../../client/display/encryption-keys.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { plainFilesLines } from "../../output/plain-files.ts";

interface Flags {
  readonly start?: true;
  readonly stop?: true;
}

export function addExistingFiles(encryption: Command): void {
  clusterCommand(
    encryption
      .command("existing")
      .summary("count or encrypt the files that are still plain")
      .description(
        "Counts the files and earlier versions that are plain where a rule or the cluster's setting encrypts new ones. " +
          "It exits with 1 if the job could not encrypt some of them.",
      )
      .option("--start", "encrypt them in the background; they keep their ids, times, ETags and locks")
      .option("-f, --force", "skip the confirmation that earlier backups lose these files")
      .addOption(new Option("--stop", "stop that; what is encrypted stays so").conflicts("start")),
    { "--start": "always", "--stop": "always", "--force": { needs: ["--start"] } },
  ).run(async (session, { start, stop }: Flags) => {
    const { output, signal } = session;
    const operator = session.operator();
    const texts = output.texts.plainFiles;
    if ((start ?? stop) !== undefined) await operator.encryptPlainFiles(start === true, { signal });
    const plain = await operator.plainFiles({ signal });
    const lines = plainFilesLines(plain, output.texts);
    if (plain.failed > 0 && plain.files + plain.versions > 0) {
      lines.push(texts.failed(plain.failed));
      for (const { blob, reason } of plain.failures) lines.push(`  blob ${blob}: ${reason}`);
      if (stop === undefined) session.setExitReason("failed");
    }
    if (!output.isJson && !plain.encrypting) {
      const state = await operator.encryptionKeys({ signal });
      lines.push(...earlierBackupLines(state, "plain-files", output.texts.encryptionKeys));
    }
    output.result(plain, lines);
    if (stop) output.note(texts.backUpAfterStop);
  });
}
