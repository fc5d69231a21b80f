import type { Command } from "commander";
import { findLocalFiles, searchOptionsFor } from "../../fs/local-files.ts";
import { copyLinksOption, withCommonOptions } from "../../options/common-options.ts";
import { type Remedy, reportRemedies } from "../../remote/replica-status.ts";
import { type CommonOptions, inSession, type Session } from "../../session.ts";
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
  withCommonOptions(
    program
      .command("check <path...>")
      .summary("compare files here with what is deposited, and see that it is safe there")
      .description(
        "Compares files and folders here, byte for byte, with what `put` would have made of them; nothing but digests travels.\n" +
          "Standard input (-) is compared with --name.\n" +
          "`same` means that the bytes are the same and as many replicas as are wanted are on nodes that are there.\n" +
          "The nodes read all replicas from time to time; with --verify they do so now, and only what is whole counts.\n" +
          "Ends with 7 if bytes differ, with 3 if something was not deposited, with 8 or 6 if something is not safe.",
      )
      .option("-n, --name <name>", "the name in the cluster, for one file")
      .option("--prefix <text>", "comes before every name, such as photos/")
      .option("--verify", "have each node read its replica again, to the end")
      .option(...copyLinksOption),
    { "--name": "always", "--prefix": "always", "--verify": "always", "--copy-links": "always" },
  ).action((paths: string[], options: CheckOptions) => inSession(options, (session) => check(session, paths, options)));
}

async function check(session: Session, paths: readonly string[], options: CheckOptions): Promise<void> {
  const { output } = session;
  const { texts } = output;
  const files = await findLocalFiles(paths, options, searchOptionsFor(session, options));
  const counts = { same: 0, different: 0, "not-deposited": 0, unsafe: 0 };
  const remedies = new Set<Remedy>();
  await inParallel(withRecords(session, files), concurrency, (entry) =>
    session.attempt(entry.file.path, async () => {
      const { file } = entry;
      const { record, isSame } = await compareBytes(session, entry, options);
      const compared = record === undefined ? "not-deposited" : isSame ? "same" : "different";
      const isUnsafe = compared === "same" && record !== undefined && record.state !== "safe";
      const finding = isUnsafe ? record.state : compared;
      const remedy = isUnsafe ? record.remedy : undefined;
      counts[isUnsafe ? "unsafe" : compared] += 1;
      if (remedy !== undefined) remedies.add(remedy);
      const text = isUnsafe ? texts.fileStates[record.state] : texts.findings[compared];
      const styledText = output.styled(finding === "same" ? "dim" : "red", text);
      output.result({ path: file.path, name: file.name, finding, remedy }, `${styledText}  ${file.path}`);
    }),
  );
  output.note(texts.checkSummary(counts.same, counts.different, counts["not-deposited"], counts.unsafe));
  if (counts.different > 0) session.setExitReason("different");
  if (counts["not-deposited"] > 0) session.setExitReason("notFound");
  reportRemedies(session, remedies);
}
