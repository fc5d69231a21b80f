/** `deposito replicas`: changes the replica count of a file or of every file in a folder, or previews the change. */

import { type Command, InvalidArgumentError } from "commander";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { FileRecordJson } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { integerParser, type WaitOptions, waitMsOf, withWait } from "../../options/common-options.ts";
import { silentProgress } from "../../output/progress.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { warnIfCold } from "../../stored-files/cold-warning.ts";
import { listPrefix, scanPrefix } from "../../stored-files/list-prefix.ts";
import { PlanTotal } from "../../stored-files/plan-total.ts";
import {
  replicasText,
  requireAllReplicas,
  waitForReplicas,
  waitTimeoutError,
} from "../../stored-files/replica-status.ts";
import { withResolvedName } from "../../stored-files/resolve-name.ts";
import { waitForFolder } from "../../stored-files/wait-for-folder.ts";
import { AdaptiveConcurrency, batchConcurrency } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";

interface ReplicasOptions extends CommonOptions, WaitOptions {
  readonly dryRun?: boolean;
}

/** `auto` drops a file's explicit count. */
type Count = number | "auto";

function parseCount(text: string): Count {
  if (text === "auto") return text;
  if (/^0*[1-9]\d*$/.test(text)) return integerParser(1)(text);
  throw new InvalidArgumentError("It must be a whole number from 1, or auto.");
}

export function addReplicas(program: Command): void {
  clusterCommand(
    withWait(
      program
        .command("replicas")
        .argument("<name>", "a file, or a folder ending with /")
        .argument("<count>", "the new number of replicas, or auto to follow the folder's rule again", parseCount)
        .summary("change the replica count of a file or a folder")
        .description(
          "Changes the replica count of a file, or of every file in a folder.\n" +
            "New replicas are created before any old one is deleted.",
        ),
      "wait until all replicas are stored",
    ).option("--dry-run", "only show what would be copied and freed, and where"),
    { "--dry-run": "always" },
  ).run(async (session, name: string, count: Count, options: ReplicasOptions) => {
    session.useHints({ "invalid-query": session.output.texts.find.needsNewServer });
    const isFolder = name.endsWith("/");
    if (count !== "auto") await warnIfCold(session, count, [name]);
    if (options.dryRun === true) return (isFolder ? planFolder : plan)(session, name, count);
    return (isFolder ? changeFolder : change)(session, name, count, options);
  });
}

const folderHint = (folder: string): string => {
  return `deposito replicas ${shellQuote(folder)} COUNT changes the replica count of every file in the folder`;
};

/**
 * Prints how much data will be copied and freed, then changes the replica count of every file in the folder. The wait
 * starts after the last change, so that its limit leaves no file with the old count.
 */
async function changeFolder(session: Session, folder: string, count: Count, options: ReplicasOptions): Promise<void> {
  const deadlineMs = performance.now() + waitMsOf(options);
  const client = session.batch();
  const { output } = session;
  const size = (byteCount: number) => sizeText(byteCount, output.texts.locale);
  const changed = { files: 0, bytesToCopy: 0, bytesToFree: 0 };
  const { files } = await scanPrefix(session, folder, (record) => {
    if (count === "auto") return;
    changed.files += record.replicas === count ? 0 : 1;
    changed.bytesToCopy += record.size * Math.max(0, count - record.replicas);
    changed.bytesToFree += record.size * Math.max(0, record.replicas - count);
  });
  if (changed.files > 0)
    output.note(output.texts.replicaChangeSummary(changed.files, size(changed.bytesToCopy), size(changed.bytesToFree)));
  const progress = await output.openProgress(files, undefined);
  const failed = new Set<string>();
  await inParallel(listPrefix(session, folder), batchConcurrency, async ({ name }) => {
    const transfer = progress.start(name);
    transfer.phase(output.texts.progress.changingCounts);
    failed.add(name);
    await session.attempt(name, async () => {
      const record = await client.edit(name, { replicas: count });
      failed.delete(name);
      if (options.wait !== true) printResult(session, record);
    });
    transfer.end();
  });
  output.closeProgress();
  if (options.wait !== true || failed.size === files) return;
  const lacking = await waitForFolder(session, folder, deadlineMs);
  for await (const record of listPrefix(session, folder)) if (!failed.has(record.name)) printResult(session, record);
  if (lacking > 0) throw waitTimeoutError(session, output.texts.filesLackReplicas(folder, lacking), options);
}

/** Prints the total that changing every file in the folder would copy and free. */
async function planFolder(session: Session, folder: string, count: Count): Promise<void> {
  const { output, signal } = session;
  const total = new PlanTotal();
  await scanPrefix(session, folder);
  await inParallel(listPrefix(session, folder), new AdaptiveConcurrency(), async ({ name }) => {
    await session.attempt(name, async () => {
      total.add(await session.client().planEdit(name, { replicas: count }, { signal }));
    });
  });
  output.result({ name: folder, replicas: count, ...total.json }, total.describe(output.texts));
}

function printResult(session: Session, record: FileRecordJson): void {
  const { output } = session;
  const nodes = record.placement.map(({ node }) => node).join(", ");
  output.result(record, `${record.name}  ${replicasText(record, output.texts)}  ${nodes}`);
}

async function change(session: Session, name: string, count: Count, options: ReplicasOptions): Promise<void> {
  const { output, signal } = session;
  const record = await withResolvedName(
    session,
    name,
    (resolvedName) => session.client().edit(resolvedName, { replicas: count }, { signal }),
    folderHint,
  );
  const progress = options.wait === true ? await output.openProgress(1, record.size) : silentProgress;
  const latest = await waitForReplicas(session, record, progress.start(name), waitMsOf(options));
  printResult(session, latest);
  requireAllReplicas(session, latest, options);
}

async function plan(session: Session, name: string, count: Count): Promise<void> {
  const { output, signal } = session;
  const result = await withResolvedName(
    session,
    name,
    (resolvedName) => session.client().planEdit(resolvedName, { replicas: count }, { signal }),
    folderHint,
  );
  output.result({ name, ...result }, new PlanTotal().add(result).describe(output.texts));
}
