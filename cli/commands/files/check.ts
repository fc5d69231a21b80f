/**
 * `deposito check`: compares local files with their stored copies by digest, and checks that the copies are fully
 * replicated.
 */

import type { Command } from "commander";
import { fileLabelKey, remedyKey } from "../../../client/display/state-labels.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { findLocalFiles, searchOptionsFor } from "../../fs/local-files.ts";
import { copyLinksOption } from "../../options/common-options.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { type Remedy, reportRemedies } from "../../stored-files/replica-status.ts";
import { inParallel } from "../../transfer/in-parallel.ts";
import { compareBytes, withRecords } from "../../upload/remote-records.ts";

interface CheckOptions extends CommonOptions {
  readonly name?: string;
  readonly prefix?: string;
  readonly copyLinks: boolean;
  readonly verify?: boolean;
}

const concurrency = 4;

export function addCheck(program: Command): void {
  clusterCommand(
    program
      .command("check <path...>")
      .summary("verify that local files are stored intact and fully replicated")
      .description(
        "Compares local files and folders with the stored files of the names that `put` would use. Only digests are transferred.\n" +
          "Standard input (-) is compared with the file given by --name.\n" +
          "`same` means that the contents match and all requested replicas are on available nodes.\n" +
          "Nodes scrub their replicas periodically. With --verify they reread them now, and only intact replicas count.\n" +
          "Exits with 7 if a file differs, with 3 if a file is not deposited, and with 8 or 6 if a file is not safe.\n" +
          "An encrypted file whose key the node lacks is `not compared`. The exit code is then 6, or 1 for a customer's key.",
      )
      .option("-n, --name <name>", "the name in the cluster, for a single file")
      .option("--prefix <text>", "prepend this to every name, such as photos/")
      .option("--verify", "make each node reread and verify its whole replica")
      .option(...copyLinksOption),
    { "--name": "always", "--prefix": "always", "--verify": "always", "--copy-links": "always" },
  ).run(check);
}

async function check(session: Session, paths: readonly string[], options: CheckOptions): Promise<void> {
  const { output } = session;
  const { texts } = output;
  const files = await findLocalFiles(paths, options, searchOptionsFor(session, options));
  const counts = { same: 0, different: 0, "not-deposited": 0, "not-compared": 0, unsafe: 0 };
  const remedies = new Set<Remedy>();
  const missingKeys = new Set<"cluster" | "customer">();
  await inParallel(withRecords(session, files), concurrency, (entry) =>
    session.attempt(entry.file.path, async () => {
      const { file } = entry;
      const { record, finding: compared } = await compareBytes(session, entry, options);
      if (compared === "not-compared") missingKeys.add(record?.encryption === "sse-c" ? "customer" : "cluster");
      const isUnsafe = compared === "same" && record !== undefined && record.state !== "safe";
      const finding = isUnsafe ? record.state : compared;
      const remedy = isUnsafe ? record.remedy : undefined;
      counts[isUnsafe ? "unsafe" : compared] += 1;
      if (isUnsafe && remedy !== undefined) remedies.add(remedyKey(record) ?? remedy);
      const text = isUnsafe ? texts.fileStates[fileLabelKey(record)] : texts.findings[compared];
      const styledText = output.styled(finding === "same" ? "dim" : "red", text);
      output.result({ path: file.path, name: file.name, finding, remedy }, `${styledText}  ${file.path}`);
    }),
  );
  output.note(
    texts.checkSummary(counts.same, counts.different, counts["not-deposited"], counts.unsafe, counts["not-compared"]),
  );
  if (counts.different > 0) session.setExitReason("different");
  if (counts["not-deposited"] > 0) session.setExitReason("notFound");
  reportRemedies(session, remedies);
  for (const key of missingKeys) output.note(`${texts.labels.hint} ${texts.notComparedWithout[key]}`);
  if (missingKeys.size > 0) session.setExitReason(missingKeys.has("customer") ? "failed" : "unavailable");
}
