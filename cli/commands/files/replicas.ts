/** `deposito replicas`: changes the replica count of a file or of every file in a folder, or previews the change. */

import type { Command } from "commander";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { sizeText } from "../../../client/display/sizes.ts";
import type { EditPlanJson, FileRecordJson } from "../../../client/index.ts";
import { clusterCommand } from "../../cluster-command.ts";
import { integerParser, type WaitOptions, waitMsOf, withWait } from "../../options/common-options.ts";
import { silentProgress } from "../../output/progress.ts";
import type { CommonOptions, Session } from "../../session.ts";
import { warnIfCold } from "../../stored-files/cold-warning.ts";
import { listPrefix, scanPrefix } from "../../stored-files/list-prefix.ts";
import { replicasText, requireAllReplicas, waitForReplicas } from "../../stored-files/replica-status.ts";
import { withResolvedName } from "../../stored-files/resolve-name.ts";
import { AdaptiveConcurrency, batchConcurrency } from "../../transfer/adaptive-concurrency.ts";
import { inParallel } from "../../transfer/in-parallel.ts";

interface ReplicasOptions extends CommonOptions, WaitOptions {
  readonly dryRun?: boolean;
}

export function addReplicas(program: Command): void {
  clusterCommand(
    withWait(
      program
        .command("replicas")
        .argument("<name>", "a file, or a folder ending with /")
        .argument("<count>", "the new number of replicas", integerParser(1))
        .summary("change the replica count of a file or a folder")
        .description(
          "Changes the replica count of a file, or of every file in a folder.\n" +
            "New replicas are created before any old one is deleted.",
        ),
      "wait until all replicas are stored",
    ).option("--dry-run", "only show what would be copied and freed, and where"),
    { "--dry-run": "always" },
  ).run(async (session, name: string, count: number, options: ReplicasOptions) => {
    const isFolder = name.endsWith("/");
    await warnIfCold(session, count, [name]);
    if (options.dryRun === true) return (isFolder ? planFolder : plan)(session, name, count);
    return (isFolder ? changeFolder : change)(session, name, count, options);
  });
}

const folderHint = (folder: string): string => {
  return `deposito replicas ${shellQuote(folder)} COUNT changes the replica count of every file in the folder`;
};

/** Prints how much data will be copied and freed, then changes the replica count of every file in the folder. */
async function changeFolder(session: Session, folder: string, count: number, options: ReplicasOptions): Promise<void> {
  const client = session.batch();
  const { output } = session;
  const size = (byteCount: number) => sizeText(byteCount, output.texts.locale);
  const changed = { files: 0, bytesToCopy: 0, bytesToFree: 0 };
  const { files, bytes } = await scanPrefix(session, folder, (record) => {
    changed.files += record.replicas === count ? 0 : 1;
    changed.bytesToCopy += record.size * Math.max(0, count - record.replicas);
    changed.bytesToFree += record.size * Math.max(0, record.replicas - count);
  });
  if (changed.files > 0)
    output.note(output.texts.replicaChangeSummary(changed.files, size(changed.bytesToCopy), size(changed.bytesToFree)));
  const progress = await session.output.openProgress(files, bytes);
  await inParallel(listPrefix(session, folder), batchConcurrency, async ({ name }) => {
    const transfer = progress.start(name);
    await session.attempt(name, async () => {
      const record = await client.edit(name, { replicas: count });
      printResult(session, await waitForReplicas(session, record, transfer, waitMsOf(options)), options);
    });
    transfer.end();
  });
}

/** Prints the total that changing every file in the folder would copy and free. */
async function planFolder(session: Session, folder: string, count: number): Promise<void> {
  const { output, signal } = session;
  const copyTo = new Map<string, EditPlanJson["copyTo"][number]>();
  const freeOn = new Map<string, EditPlanJson["freeOn"][number]>();
  let [bytesToCopy, bytesToFree] = [0, 0];
  await scanPrefix(session, folder);
  await inParallel(listPrefix(session, folder), new AdaptiveConcurrency(), async ({ name }) => {
    await session.attempt(name, async () => {
      const planned = await session.client().planEdit(name, { replicas: count }, { signal });
      for (const target of planned.copyTo) copyTo.set(target.node, target);
      for (const target of planned.freeOn) freeOn.set(target.node, target);
      bytesToCopy += planned.bytesToCopy;
      bytesToFree += planned.bytesToFree;
    });
  });
  const nodes = { copyTo: [...copyTo.values()], freeOn: [...freeOn.values()] };
  const result = { replicas: count, bytesToCopy, bytesToFree, ...nodes };
  output.result({ name: folder, ...result }, describePlan(session, result));
}

function printResult(session: Session, record: FileRecordJson, options: ReplicasOptions): void {
  const { output } = session;
  const nodes = record.placement.map(({ node }) => node).join(", ");
  output.result(record, `${record.name}  ${replicasText(record, output.texts)}  ${nodes}`);
  requireAllReplicas(session, record, options);
}

async function change(session: Session, name: string, count: number, options: ReplicasOptions): Promise<void> {
  const { output, signal } = session;
  const record = await withResolvedName(
    session,
    name,
    (resolvedName) => session.client().edit(resolvedName, { replicas: count }, { signal }),
    folderHint,
  );
  const progress = options.wait === true ? await output.openProgress(1, record.size) : silentProgress;
  printResult(session, await waitForReplicas(session, record, progress.start(name), waitMsOf(options)), options);
}

async function plan(session: Session, name: string, count: number): Promise<void> {
  const { output, signal } = session;
  const result = await withResolvedName(
    session,
    name,
    (resolvedName) => session.client().planEdit(resolvedName, { replicas: count }, { signal }),
    folderHint,
  );
  output.result({ name, ...result }, describePlan(session, result));
}

function describePlan({ output }: Session, { copyTo, freeOn, bytesToCopy, bytesToFree }: EditPlanJson): string[] {
  const { texts } = output;
  const size = (bytes: number) => sizeText(bytes, texts.locale);
  const ids = (nodes: EditPlanJson["copyTo"]) => nodes.map(({ node }) => node).join(", ");
  const lines: string[] = [];
  if (copyTo.length > 0) lines.push(texts.wouldCopy(size(bytesToCopy), ids(copyTo)));
  if (freeOn.length > 0) lines.push(texts.wouldFree(size(bytesToFree), ids(freeOn)));
  return lines.length === 0 ? [texts.wouldChangeNothing] : lines;
}
